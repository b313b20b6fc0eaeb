package main

import (
	"context"
	"fmt"
	"reflect"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/fsm/todo"
	"todod/fsm/todo/filter"
	"todod/fsm/todo/quick"
	"todod/httpapi/api"
)

// selection holds the flags that select to-dos.
type selection struct {
	query   api.EntriesQuery
	done    bool
	overdue bool
	parent  idFlag
	limit   int
}

// selectFlags adds the flags that select and sort to-dos, with their completions, and binds them to sel.
func (a *app) selectFlags(cmd *cobra.Command, sel *selection) {
	f := cmd.Flags()
	f.StringVar(&sel.query.Date, "date", "", "due on this `DATE`, like 2018-12-19 or \"next friday\"")
	f.StringVar(&sel.query.From, "from", "", "due on this `DATE` or later")
	f.StringVar(&sel.query.To, "to", "", "due on this `DATE` or earlier")
	f.StringVar(&sel.query.Due, "due", "", "due on `DAY` in your time zone, or \"<=today+7\"")
	f.BoolVar(&sel.overdue, "overdue", false, "overdue; --overdue=false: not overdue")
	f.BoolVar(&sel.done, "done", false, "done; --done=false: still open")
	f.StringVar(&sel.query.Tag, "tag", "", "with this `TAG`")
	f.StringVar(&sel.query.Priority, "priority", "", "of priority `N`, or \"<=3\"; 1 is the highest")
	f.StringSliceVar(&sel.query.Has, "has", nil, "that have `FIELD[,FIELD...]`: notes, date, repeat, sub ...")
	f.Var(&sel.parent, "parent", "subtasks of `ID`; 0: those that are not subtasks")
	f.StringSliceVar(&sel.query.Sort, "sort", nil, "sort by `FIELD[,FIELD...]`: due, priority, title, order, created ...; -due reverses")
	f.IntVar(&sel.limit, "limit", 0, "show at most `N`; 0 for all")
	for _, name := range []string{"date", "from", "to", "due", "priority", "parent", "limit"} {
		_ = cmd.RegisterFlagCompletionFunc(name, cobra.NoFileCompletions)
	}
	a.tagNames(cmd, "tag")
	_ = cmd.RegisterFlagCompletionFunc("has", cobra.FixedCompletions(filter.HasNames(), cobra.ShellCompDirectiveNoFileComp))
	_ = cmd.RegisterFlagCompletionFunc("sort",
		cobra.FixedCompletions(append(filter.SortNames(), "-due"), cobra.ShellCompDirectiveNoFileComp))
}

// completeQuery completes the API query of sel from the parsed flags. It converts typed dates, tags and priorities.
func (a *app) completeQuery(cmd *cobra.Command, sel *selection) error {
	if sel.limit < 0 {
		return cli.UsageError("--limit must not be negative")
	}
	given := func(name string) bool { return cmd.Flags().Changed(name) }
	if given("done") {
		sel.query.Done = &sel.done
	}
	if given("overdue") {
		sel.query.Overdue = &sel.overdue
	}
	if given("parent") {
		sel.query.Parent = &sel.parent.id // showList finds a key, once the list is known
	}
	sel.query.Tag = strings.TrimPrefix(sel.query.Tag, "#")
	if n, ok := priorityNamed(sel.query.Priority); ok {
		sel.query.Priority = fmt.Sprint(n)
	}
	sel.query.Date = a.parsePastDay(sel.query.Date)
	sel.query.From = a.parsePastDay(sel.query.From)
	sel.query.To = a.parseLastDay(sel.query.To, sel.query.From)
	sel.query.TZ = zoneName(a.now())
	return nil
}

// parseLastDay is parsePastDay for the end of a range. A day that has just passed is the coming one if it would precede first.
func (a *app) parseLastDay(text, first string) string {
	last := a.parsePastDay(text)
	typed := a.quickOptions()
	typed.Past = true
	if coming, _, ok := quick.ParseDate(text, typed); ok && last < first {
		return coming
	}
	return last
}

// narrows reports whether the user asked for certain to-dos instead of a whole list.
func (sel *selection) narrows() bool {
	conditions := sel.query
	conditions.TZ = ""
	conditions.Sort = nil
	return sel.limit > 0 || !reflect.ValueOf(conditions).IsZero()
}

// nextPageSize returns the size of the next page, or 0 if the limit is reached.
func (sel *selection) nextPageSize(have int) int {
	if sel.limit == 0 {
		return todo.MaxPage
	}
	return min(todo.MaxPage, sel.limit-have)
}

// labelHelp returns a line of the filter's help for each label.
func labelHelp() (lines string) {
	for _, f := range todo.Labels() {
		lines += fmt.Sprintf("  %-38s in that %s; in none\n", f.Name+":NAME  no:"+f.Name, f.Name)
	}
	return lines
}

// filterCommand returns 'todo filter', which prints the to-dos that match a filter expression.
func (a *app) filterCommand() *cobra.Command {
	var sel selection
	var opt api.ReadOptions
	var layout string
	cmd := &cobra.Command{
		Use: "filter FILTER...", Short: "show the to-dos of all lists that match a filter",
		Long: `Shows the to-dos of all lists, or of --list, that match a filter. Terms are joined with ! (not), & or a
space (and) and | (or), in this order of precedence; parentheses group. The terms:

  done  open  overdue                    overdue: open and due before now
  due<today+7  date>=2026-11-28          also <= = != >; a day is a date, today,
                                         tomorrow, yesterday or the next monday ...
                                         sunday, plus or minus days (7) or weeks (1w)
  created>=monday  updated  completed    here a weekday is the last one, unless you
                                         subtract from it: monday-7 is last Monday too
  today  tomorrow  yesterday             due on that day
  p1 ... p9  p0  p<=3  priority>5        1 is the highest; p0 has none
  #home  #"next week"  tag:home          a tag
  has:notes  no:date                     a field is set; is not set
  assignee:me  assignee:eve              assigned to you; to somebody else
  key:gh-12  key:gh-*                    that key; keys that begin with gh-
` + labelHelp() + `  parent:7  parent:0  id<=20             subtasks of 7; top-level to-dos; ids
  milk  "oat milk"                       text in title, notes or tags
  title:milk  notes:milk                 text in one of them

Fields to compare with a day: ` + strings.Join(filter.DayNames(), ", ") + `.

Fields for has: and no: are ` + strings.Join(filter.HasNames(), ", ") + `.

Case and accents do not matter. For terms of Taskwarrior, such as +home or due.before:friday, todo prints the
filter that means the same.`,
		Example: `  todo filter 'due<today+7 & #home & !done | p1'
  todo filter open no:date --sort -priority
  todo filter -l bob 'overdue | today'`,
		Args: cobra.MinimumNArgs(1), ValidArgsFunction: cobra.NoFileCompletions,
	}
	a.selectFlags(cmd, &sel)
	viewFlag(cmd, &layout)
	return a.readCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		if err := a.completeQuery(cmd, &sel); err != nil {
			return err
		}
		sel.query.Filter = strings.Join(args, " ")
		return a.showList(ctx, c, cmd, a.fullListName(ctx, c, a.namedList(cmd)), sel, opt, layout)
	})
}
