package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/show"
	"todod/httpapi/api"
)

// noTodos is the message for an empty result. It goes to stderr so that scripts see empty output.
const noTodos = "no to-dos"

// views are the layouts of 'todo ls'.
var views = []string{"date", "tree", "table", "sections"}

// levels are the values of --consistency.
var levels = []string{"linearizable", "auto", "stale"}

// lsCommand returns 'todo ls', which prints the to-dos of one list or of all lists.
func (a *app) lsCommand() *cobra.Command {
	var sel selection
	var opt api.ReadOptions
	var allLists bool
	var view string
	cmd := &cobra.Command{
		Use: "ls [LIST]", Short: "show the to-dos of a list",
		Long: `Shows the to-dos of a list. At a terminal they are grouped by day: overdue, today, tomorrow, this week, later.
A list with sections is grouped by those instead, and --sort sorts the whole list without groups.
Done to-dos are only counted, unless a flag such as --done
or --tag selects them. Elsewhere all are a table in the order of the list; its columns stay the same in later
versions. At a terminal, 'todo ls' without a default list shows all lists, also if you pipe its output.
There, words such as today, done or +shop may follow the list, or stand in its place if no list has that name.`,
		Example: `  todo ls                                # the default list, or else all lists
  todo ls bob
  todo ls --all --overdue                # all lists
  todo ls bob --view tree
  todo ls bob --date 2018-12-19
  todo ls bob --tag home --sort -priority,due
  todo ls bob --from today --done=false --output json
  todo ls bob --consistency stale        # works without a leader`,
		Args: cobra.ArbitraryArgs, ValidArgsFunction: a.listNames,
	}

	f := cmd.Flags()
	a.selectFlags(cmd, &sel)
	f.StringVarP(&sel.query.Filter, "filter", "f", "", "that match `FILTER`, see 'todo filter --help'")
	f.BoolVarP(&allLists, "all", "a", false, "all lists")
	viewFlag(cmd, &view)

	return a.readCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		if err := a.completeQuery(cmd, &sel); err != nil {
			return err
		}
		if err := oneOf(views...)(cmp.Or(view, "date")); err != nil {
			return cli.UsageError("--view %w", err)
		}

		if !allLists && sel.query.Filter == "" { // the arguments may include filter words, as in 'todo ls today'
			if list, filter, ok := a.parseListAndFilter(ctx, c, cmd, args); ok {
				sel.query.Filter = filter
				return a.showList(ctx, c, cmd, list, sel, opt, view)
			}
		}
		if err := oneListArg(cmd, args); err != nil {
			return err
		}

		// Without a named or default list, a person sees all lists. A script must ask for that with --all.
		if !allLists && len(args) == 0 && a.list == "" {
			if !interactive(cmd) {
				return cli.UsageError(noListOrAll)
			}
			allLists = true
		}

		list, err := a.listOrAll(args, allLists)
		if err != nil {
			return err
		}
		return a.showList(ctx, c, cmd, a.fullListName(ctx, c, list), sel, opt, view)
	})
}

// parseListAndFilter parses the arguments of ls, list and show as an optional list and then filter words: "home +shop"
// gives the list home and the filter "#shop". list is "" for all lists. ok is false for a script, and unless the
// arguments have that form with at least one filter word.
func (a *app) parseListAndFilter(
	ctx context.Context, c *api.Client, cmd *cobra.Command, args []string,
) (list, filter string, ok bool) {
	if !a.mayGuessAndAsk || len(args) == 0 {
		return "", "", false
	}
	words := slices.Clone(args)
	for i, word := range words {
		if word == "done" { // filterOf knows this filter only as "completed", because "done" is a command
			words[i] = "completed"
		}
	}
	if _, _, ok := filterOf(words); !ok && len(args) == 1 { // a plain list name, so save the request below
		return "", "", false
	}

	list = a.namedList(cmd)
	if first := a.fullListName(ctx, c, args[0]); isList(ctx, c, first) {
		list = first
		words = words[1:]
	}
	project, filter, ok := filterOf(words) // project is the list of a word such as "project:work"
	return a.fullListName(ctx, c, cmp.Or(project, list)), filter, ok && len(words) > 0
}

// showView prints what parseListAndFilter found.
func (a *app) showView(ctx context.Context, c *api.Client, cmd *cobra.Command, list, filter string, opt api.ReadOptions) error {
	return a.showList(ctx, c, cmd, list, selection{query: api.EntriesQuery{Filter: filter, TZ: zoneName(a.now())}}, opt, "")
}

func viewFlag(cmd *cobra.Command, view *string) {
	cmd.Flags().StringVar(view, "view", "", "`VIEW`: date, tree, table or sections")
	_ = cmd.RegisterFlagCompletionFunc("view", cobra.FixedCompletions(views, cobra.ShellCompDirectiveNoFileComp))
}

// listOrAll returns "" for all lists if all is set. Otherwise it returns the list named in args, or the default list.
func (a *app) listOrAll(args []string, all bool) (string, error) {
	switch {
	case all && len(args) > 0:
		return "", cli.UsageError("--all cannot be combined with a list name")
	case all:
		return "", nil
	}
	return a.listOrDefault(args)
}

// listOrDefault returns the list named in args, or the default list.
func (a *app) listOrDefault(args []string) (string, error) {
	switch {
	case len(args) == 1 && args[0] == "":
		return "", cli.UsageError("the name of a list must not be empty")
	case len(args) == 1:
		return args[0], nil
	case a.list == "":
		return "", cli.UsageError(noList)
	}
	return a.list, nil
}

// showList reads and prints the to-dos of a list, or of all lists if list is "".
func (a *app) showList(
	ctx context.Context, c *api.Client, cmd *cobra.Command, list string, sel selection, opt api.ReadOptions, view string,
) error {
	hintAtFilter(cmd, sel.query.Filter)
	if sel.query.Parent != nil { // --parent may be a key, which only the list can turn into an id
		parent, err := sel.parent.resolve(ctx, c, list)
		if err != nil {
			return err
		}
		sel.query.Parent = &parent
	}

	// The list's settings give its sections and its default order. The date view needs neither.
	var listInfo api.List
	humanOutput := a.Output == "text" || a.Output == "table"
	ofOneList := humanOutput && list != ""
	if ofOneList && view != "date" {
		var err error
		if listInfo, _, err = c.List(ctx, list, opt); err != nil && !errors.Is(err, api.CodeNotFound) {
			return err
		}
	}
	if view == "" && cli.Terminal(cmd.OutOrStdout()) {
		view = terminalView(listInfo, sel)
	}
	if ofOneList && view != "date" && sel.query.Sort == nil {
		sel.query.Sort = []string{cmp.Or(listInfo.Sort, "order")}
	}

	jsonValue, found, err := a.fetchEntries(ctx, c, list, sel, opt)
	page, isListPage := jsonValue.(api.Entries)
	listHasNoRev := isListPage && page.Rev == 0 // a missing list reads as an empty page with rev 0
	if listHasNoRev && len(found) == 0 {        // the name may have been meant as a filter
		hintAtList(cmd, list)
	}
	if err != nil {
		return err
	}

	if len(found) == 0 && tagTerm.MatchString(sel.query.Tag) { // as in --tag +home
		fmt.Fprintf(cmd.ErrOrStderr(), "todo: the sign is not part of a tag: write --tag %s\n", cli.Safe(sel.query.Tag[1:]))
	}
	if len(found) == 0 { // the filter may have taken a word for text to search for
		a.hintAtText(cmd, sel.query.Filter)
	}

	notStarted := 0
	// Hide the to-dos that start later, and print only their count.
	if humanOutput && sel.query.Filter == "" {
		found, notStarted = show.Started(found, a.now())
	}
	err = a.printEntries(cmd, jsonValue, found, func(io.Writer) error {
		if listHasNoRev && len(found) == 0 { // a typing mistake, or the old name of a list
			if _, _, err := c.List(ctx, list, opt); errors.Is(err, api.CodeNotFound) {
				fmt.Fprintln(cmd.ErrOrStderr(), noTodos+": "+cli.Safe(api.AsError(err).Error()))
				a.hintAtLists(ctx, c, cmd)
				return nil
			}
		}
		return a.layOut(cmd, view, found, listInfo.SectionNames(), sel.narrows())
	})

	if notStarted > 0 && err == nil {
		fmt.Fprintln(cmd.ErrOrStderr(), show.StartLater(notStarted))
	}
	return err
}

// terminalView returns the layout at a terminal if --view names none.
func terminalView(list api.List, sel selection) string {
	switch {
	case len(sel.query.Sort) > 0:
		return "flat"
	case list.Sections != nil:
		return "sections"
	}
	return "date"
}

// layOut prints to-dos in one of the views. Without withDone, only the tree and the table list the done ones.
func (a *app) layOut(cmd *cobra.Command, view string, entries []api.Entry, sections []string, withDone bool) error {
	if len(entries) == 0 {
		fmt.Fprintln(cmd.ErrOrStderr(), noTodos)
		return nil
	}
	render := show.Table
	switch view {
	case "date":
		render = show.Days
	case "tree":
		render = show.Tree
	case "flat":
		render = show.Flat
	case "sections":
		render = func(w io.Writer, entries []api.Entry, opt show.Options) error {
			return show.Sections(w, entries, sections, opt)
		}
	}
	opt := a.layout(cmd, entries)
	opt.Done = withDone
	return a.page(cmd, func(w io.Writer) error { return render(w, entries, opt) })
}

// collect returns the rows of all pages. Without an error the slice is never nil, so that it is [] in JSON.
func collect[T any](rows iter.Seq2[T, error]) ([]T, error) {
	all := []T{}
	for row, err := range rows {
		if err != nil {
			return nil, err
		}
		all = append(all, row)
	}
	return all, nil
}

// fetchEntries fetches the selected to-dos of a list page by page, or those of all lists if list is "". jsonValue is
// the result for --output json, with the revision of the first page.
func (a *app) fetchEntries(
	ctx context.Context, c *api.Client, list string, sel selection, opt api.ReadOptions,
) (jsonValue any, entries []api.Entry, err error) {
	a.showsAllLists = list == ""
	entries = []api.Entry{}
	var firstPage api.Entries
	for q := sel.query; ; {
		q.Limit = sel.nextPageSize(len(entries))
		var page api.Entries
		if a.showsAllLists {
			var found api.FoundEntries
			found, _, err = c.FindEntries(ctx, "", q, opt)
			page = api.Entries{Rev: found.Rev, Entries: found.Entries, Next: found.Next}
		} else {
			page, _, err = c.Entries(ctx, list, q, opt)
		}
		if err != nil {
			return nil, nil, err
		}

		if q.Cursor == "" {
			firstPage = page
		}
		entries = append(entries, page.Entries...)
		q.Cursor = page.Next
		if q.Cursor == "" || sel.nextPageSize(len(entries)) == 0 {
			break
		}
	}

	if a.showsAllLists {
		return api.FoundEntries{Rev: firstPage.Rev, Entries: entries}, entries, nil
	}
	return api.Entries{List: firstPage.List, Rev: firstPage.Rev, Entries: entries}, entries, nil
}
