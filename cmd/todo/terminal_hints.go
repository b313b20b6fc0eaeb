package main

import (
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/format"
)

// The hints in this file appear only at a terminal. They are advice, so a hint whose request fails is left out.

// maxHints limits how many to-dos or lists a hint names.
const maxHints = 10

// atTerminal reports whether a person types the input and reads all the output.
func (a *app) atTerminal(cmd *cobra.Command) bool {
	return interactive(cmd) && a.onScreen(cmd)
}

// onScreen reports whether a person reads all the output. The input may be a pipe.
func (a *app) onScreen(cmd *cobra.Command) bool {
	return cli.Terminal(cmd.OutOrStdout()) && cli.Terminal(cmd.ErrOrStderr()) && a.Output == "text"
}

// printHint prints one line to standard error, with control characters escaped. The commands in layout get
// the user's --server.
func printHint(cmd *cobra.Command, layout string, args ...any) {
	fmt.Fprintln(cmd.ErrOrStderr(), cli.Safe(cli.Hintf(cmd, layout, args...)))
}

// shellWord quotes a name if a shell needs that.
func shellWord(name string) string {
	if strings.ContainsAny(name, " '\"`\\$&|;<>()[]{}*?!#~") {
		return quoted(name)
	}
	return name
}

// hintAtLists names the user's lists, after a name that is none of them.
func (a *app) hintAtLists(ctx context.Context, c *api.Client, cmd *cobra.Command) {
	if !a.atTerminal(cmd) {
		return
	}
	page, _, err := c.Lists(ctx, "", maxHints, "", staleRead)
	if err != nil || len(page.Lists) == 0 {
		return
	}
	var names []string
	for _, l := range page.Lists {
		names = append(names, l.Name)
	}
	if page.Next != "" {
		names = append(names, cli.Hint(cmd, "and more in 'todo lists'"))
	}
	printHint(cmd, "your lists: %s", strings.Join(names, ", "))
}

// hintAtFirstWord says so if a title that went to the default list begins with the name of a list.
func (a *app) hintAtFirstWord(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) {
	// The hint is for a person whose line could be LIST TITLE, and who has not chosen the list with --list.
	if !a.atTerminal(cmd) || a.list == "" || cli.Given(cmd.Flag("list")) || len(args) < 2 {
		return
	}
	page, _, err := c.Lists(ctx, "", todo.MaxPage, "", staleRead)
	if err != nil {
		return
	}
	for _, l := range page.Lists {
		// The word may be a shared list's name without OWNER/, a full name, or a name in lower case.
		if path.Base(l.Name) == args[0] || l.Name == args[0] || strings.ToLower(l.Name) == args[0] {
			printHint(cmd, "%q stays in the title; if you meant the list, run 'todo undo' and add it with -l %s",
				args[0], shellWord(l.Name))
			return
		}
	}
}

// hintAtLine names the words of a quick-add line that did not do what many people expect.
func (a *app) hintAtLine(cmd *cobra.Command, line string, added *api.Entry) {
	if !a.onScreen(cmd) {
		return
	}
	list := shellWord(added.List)
	if line == "-" {
		printHint(cmd, `"-" became the title; to add each line of the input, run 'todo undo' and use: todo import %s - --format todotxt`,
			list)
	}

	words := strings.Fields(strings.ToLower(line))
	if added.Date == "" && slices.Contains(words, "yesterday") {
		printHint(cmd, `"yesterday" stays in the title; to make it the date: todo edit %s %d --date yesterday`, list, added.ID)
	}
	for _, tag := range added.Tags {
		name := strings.ToLower(tag)
		if added.Assignee == "" && slices.Contains(words, "@"+name) {
			printHint(cmd, "@%s became a tag; if you meant a person: todo edit %s %d --assignee %s --remove-tag %s",
				tag, list, added.ID, shellWord(name), shellWord(tag))
			return
		}
	}
}

// plainWords matches a filter that has only words.
var plainWords = regexp.MustCompile(`^\pL+( \pL+)*$`)

// hintAtText says so if a filter that found nothing took words for text, as it does with "this week".
func (a *app) hintAtText(cmd *cobra.Command, filter string) {
	if !a.onScreen(cmd) || !plainWords.MatchString(filter) {
		return
	}
	text := slices.DeleteFunc(strings.Fields(filter), func(word string) bool {
		return slices.Contains([]string{"open", "done", "overdue", "today", "tomorrow", "yesterday"}, strings.ToLower(word))
	})
	if len(text) > 0 {
		printHint(cmd, "todo: the filter searched for the text %q; 'todo filter --help' lists its other terms", strings.Join(text, " "))
	}
}

// readForDisplay reads the first to-dos of ids, so that their titles can be shown after they are removed.
func (a *app) readForDisplay(ctx context.Context, c *api.Client, cmd *cobra.Command, list string, ids []uint64) map[uint64]*api.Entry {
	if !a.atTerminal(cmd) {
		return nil
	}
	known := map[uint64]*api.Entry{}
	for _, id := range ids[:min(len(ids), maxLines+1)] {
		e, _, err := c.Entry(ctx, list, id, staleRead)
		if err != nil {
			break
		}
		known[id] = &e
	}
	return known
}

// replacedTags returns the tags of a to-do that a patch would remove. It returns none unless a person is there to be told.
func (a *app) replacedTags(ctx context.Context, c *api.Client, cmd *cobra.Command, list string, id uint64, p api.EntryPatch) []string {
	if !a.atTerminal(cmd) || !cmd.Flag("tag").Changed || p.Tags == nil || len(*p.Tags) == 0 {
		return nil
	}
	e, _, err := c.Entry(ctx, list, id, staleRead)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(e.Tags, func(old string) bool {
		return slices.ContainsFunc(*p.Tags, func(tag string) bool { return strings.EqualFold(tag, old) })
	})
}

// hintAtSuffix says so if an export is JSON only because the suffix of its file is unknown.
func (a *app) hintAtSuffix(cmd *cobra.Command, file, written string) {
	suffix := strings.ToLower(filepath.Ext(file))
	if !a.atTerminal(cmd) || cmd.Flag("format").Changed || written != format.JSON || suffix == "" || suffix == ".json" {
		return
	}
	printHint(cmd, "the file holds JSON, because todo cannot write %s: use .csv for a spreadsheet, or 'todo ls LIST > FILE' to print",
		suffix)
}

// flagWording turns the advice of a node, which names parameters of the API, into advice about flags.
var flagWording = strings.NewReplacer(
	"map=COLUMN=title (todo import --map)", "--map 'COLUMN=title'",
	"date_order=dmy or date_order=mdy (todo import --date-order)", "--date-order dmy or --date-order mdy",
	"must hold durations like -PT15M or instants like", "must be 0, 15m, 2h, 1d or 1w before the to-do is due, or a timestamp like",
)

// firstColumn finds the first heading in the refusal of a table without a known heading for the titles.
var firstColumn = regexp.MustCompile(`holds the titles: name one of "([^"\\]+)"`)

// withFlagWording applies flagWording to an error, and keeps its exit code.
func (a *app) withFlagWording(cmd *cobra.Command, err error) error {
	text := flagWording.Replace(err.Error())
	if !a.atTerminal(cmd) || text == err.Error() {
		return err
	}
	if m := firstColumn.FindStringSubmatch(text); m != nil {
		text += ", such as --map " + quoted(m[1]+"=title")
	}
	return &cli.Error{Code: cli.Code(err), Err: errors.New(text)}
}
