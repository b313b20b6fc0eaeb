package main

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/zones"
	"todod/fsm/todo"
	"todod/fsm/todo/quick"
	"todod/httpapi/api"
)

func ifMatchFlag(cmd *cobra.Command, opt *api.WriteOptions) {
	cmd.Flags().StringVar(&opt.IfMatch, "if-match", "", "change it only if it still has this `ETAG`")
	_ = cmd.RegisterFlagCompletionFunc("if-match", cobra.NoFileCompletions)
}

func (a *app) addCommand() *cobra.Command {
	var literal, yes bool
	var opt api.WriteOptions
	cmd := &cobra.Command{
		Use: "add [LIST] TITLE...", Short: "add a to-do",
		Long: `Adds a to-do. With a default list ('todo config list NAME') all words are the title, and -l names another
list. Without one the first word is the list. A list is created with its first to-do.

todo understands dates, times, repeats, tags and priorities in the title, and prints what it understood:

  tomorrow, friday, next friday, 19 Dec, 2018-12-19, in 3 days, end of month
  9am, 21:00, at 9, noon
  every day, every 2 weeks, every monday and friday, every 15th, every last day of the month,
  until 31 Jan, 10 times; "every! 3 days" counts from the day you did it
  #tag  p1 (highest) to p9
  due:friday  due:3d  recur:weekly  priority:H  +tag, as in Taskwarrior

Put double quotes around words to keep them in the title, or use -- or --literal to keep all of them.`,
		Example: `  todo add bob "Dentist tomorrow 9am #health p1 every 6 months"
  todo add bob call the bank
  todo add Milk today                       # to the default list
  todo add -l shopping Oat milk
  todo add bob 'Read "USA Today" on friday'
  todo add bob Dentist --date 2018-12-19 --notes 'Bring the x-rays'`,
		Args: cobra.MinimumNArgs(1),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			if tag, ok := strings.CutPrefix(prefix, "#"); ok {
				return a.completeTags(cmd, a.listOf(cmd, args), tag, "#"), cobra.ShellCompDirectiveNoFileComp
			}
			return a.listNames(cmd, args, prefix)
		},
	}
	a.fieldFlags(cmd, "in addition to those in the title")
	f := cmd.Flags()
	f.BoolVar(&literal, "literal", false, "store the title as typed")
	f.Bool("done", false, "add it as done")
	yesFlag(cmd, &yes)
	return a.writeCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		named := a.list == "" || cli.Given(cmd.Flag("list")) // the default list is created without confirmation
		list, line, rest, err := a.splitAddArgs(cmd, args, literal)
		if err != nil {
			return err
		}
		list = a.resolveShared(ctx, c, list)
		p, err := a.patch(cmd)
		if err == nil {
			err = checkVersion(ctx, c, &p)
		}
		if err != nil {
			return err
		}
		beginRotation(&p, "")
		if named && !yes && interactive(cmd) {
			if _, err := a.confirmCreate(ctx, c, cmd, list, yes); err != nil {
				return err
			}
		}
		said := a.readLine(ctx, c, line, apply(api.NewEntry{}, p).Date) // for the remarks
		if repeat := cmd.Flag("repeat"); repeat.Changed {
			if err := a.setRepeatFor(&p, repeat.Value.String(), said.Date); err != nil {
				return err
			}
		}
		added, meta, err := a.store(ctx, c, list, line, rest, said, p, opt)
		if err != nil {
			return err
		}
		a.recordRev(cmd, list, meta.Rev, "add "+added.Title)
		a.printCreated(cmd, added.ID == 1, added.List)
		if added.ID == 1 && (len(args) > 2 || !strings.Contains(line+rest, " ")) && a.list == "" { // perhaps all words were meant as the title
			fmt.Fprintln(cmd.ErrOrStderr(), "the first word names the list; with a default list ('todo config list NAME') all words are the title")
		}
		for _, remark := range said.Remarks {
			fmt.Fprintln(cmd.ErrOrStderr(), cli.Safe(remark))
		}
		a.warnAboutReminders(ctx, c, cmd, &added)
		return a.printEntry(cmd, "added", added)
	})
}

// typedLine is a parsed line, with the language in which it was read.
type typedLine struct {
	quick.Result
	lang string
}

// readLine parses a line as the cluster will, for a to-do that may have a date. Spanish and French count from cluster version 4.
func (a *app) readLine(ctx context.Context, c *api.Client, line, date string) typedLine {
	o := a.quickOptions()
	o.Date = date
	if o.Lang != "" && o.Lang != "de" && !cli.AtVersion(ctx, c, 4) {
		o.Lang = ""
	}
	return typedLine{quick.Parse(line, o), o.Lang}
}

// store adds a to-do. The node parses the line, so a retry with the same key is the same request even after midnight.
func (a *app) store(ctx context.Context, c *api.Client, list, line, rest string, said typedLine, p api.EntryPatch, opt api.WriteOptions) (api.Entry, api.Meta, error) {
	opt.TZ, opt.DefaultReminder = zone(a.now()), p.Remind == nil
	// The API does not accept both a quick-add line and a title, and older nodes read no German.
	if rest != "" || said.lang == "de" && !cli.AtVersion(ctx, c, 2) {
		e := entryOf(said.Result)
		if rest != "" {
			e.Title = strings.TrimLeft(said.Title+" "+rest, " ")
		}
		if e = apply(e, p); e.Time != "" && e.TZ == "" && opt.TZ != "" {
			l, err := readZone(ctx, c, list)
			if err != nil {
				return api.Entry{}, api.Meta{}, err
			}
			e.TZ = zones.ForTime(&l, opt.TZ)
		}
		return c.AddEntry(ctx, list, e, opt)
	}
	in := api.AddEntry{NewEntry: apply(api.NewEntry{}, p), Quick: line, Typed: api.Typed{DateOrder: a.quickOptions().Order, At: a.at, Lang: said.lang}}
	return c.AddQuick(ctx, list, in, opt)
}

// splitAddArgs splits args into the list, the quick-add line to parse, and the literal rest of the title.
func (a *app) splitAddArgs(cmd *cobra.Command, args []string, literal bool) (list, line, rest string, err error) {
	words := len(args)
	if dash := cmd.ArgsLenAtDash(); dash >= 0 {
		words = dash
	}
	if list = a.list; list == "" {
		if len(args) == 1 || words == 0 {
			return "", "", "", cli.UsageError(noList)
		}
		list, args, words = args[0], args[1:], words-1
	}
	if literal {
		words = 0
	}
	return list, strings.Join(args[:words], " "), strings.Join(args[words:], " "), nil
}

func entryOf(said quick.Result) api.NewEntry {
	return api.NewEntry{Title: said.Title, Date: said.Date, More: api.More{
		Time: said.Time, Priority: said.Priority, Tags: said.Tags, Repeat: said.Repeat, RepeatFrom: said.RepeatFrom,
	}}
}

// readText reads notes and rejects them if they exceed todo.MaxNotes.
func readText(r io.Reader) (string, error) {
	text, err := io.ReadAll(io.LimitReader(r, todo.MaxNotes+2))
	if err != nil {
		return "", fmt.Errorf("read the notes: %w", err)
	}
	if len(text) > todo.MaxNotes+1 { // the last newline does not count
		return "", cli.UsageError("the notes must be at most %d bytes long", todo.MaxNotes)
	}
	return strings.TrimSuffix(string(text), "\n"), nil
}
