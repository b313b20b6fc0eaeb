package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// keysLast is how long a cluster remembers an idempotency key. After that only the uid prevents a second to-do, and it
// cannot if the first was moved or removed.
const keysLast = 24 * time.Hour

// sendWaiting sends the kept lines before a person's command. It fails only if no node can be reached, because the
// command would then wait as long again.
func (a *app) sendWaiting(ctx context.Context, c *api.Client, cmd *cobra.Command) error {
	if !a.looseNames || cmd.CommandPath() == "todo login" || cmd.CommandPath() == "todo kept send" {
		return nil
	}
	err := a.sendKept(ctx, c, cmd, false)
	if e := api.AsError(err); errors.Is(err, api.CodeUnreachable) && e.Outcome == api.NotApplied {
		return err
	}
	if err != nil {
		printHint(cmd, "todo: the kept lines still wait: %v", err)
	}
	return nil
}

// sendKept sends the lines that were kept for this cluster and person, oldest first. With retry it includes the refused
// ones. It stops at the first failure that is no refusal of a line.
func (a *app) sendKept(ctx context.Context, c *api.Client, cmd *cobra.Command, retry bool) error {
	lines, err := a.readKept()
	lines = slices.DeleteFunc(lines, func(l keptLine) bool { return l.Refused != "" && !retry })
	if err != nil || len(lines) == 0 {
		return err
	}
	who, err := identify(ctx, c)
	if err != nil {
		return err
	}
	a.remember(c, who)

	for _, line := range lines {
		if !line.For.matches(who) {
			continue
		}
		err := a.sendLine(ctx, c, cmd, line)
		if err != nil && !isRefusal(err) {
			return err
		}
		if err != nil {
			printHint(cmd, "todo: the kept line %q stays, see 'todo kept': %v", line.text(), err)
			if _, _, err := a.changeKept(line.ID, func(l *keptLine) { l.Refused = err.Error() }); err != nil {
				return err
			}
		}
	}
	return nil
}

// isRefusal reports whether err is about the line, so that another attempt would fail too.
func isRefusal(err error) bool {
	if e := api.AsError(err); e != nil {
		return !e.Retryable() && e.Outcome != api.Unknown && !errors.Is(err, api.CodeSignedOut)
	}
	_, own := errors.AsType[*cli.Error](err)
	return own
}

// sendLine sends one line, and removes it once it has arrived. Another terminal may do the same at the same time.
// Both then send the request that was saved first, with the same idempotency key.
func (a *app) sendLine(ctx context.Context, c *api.Client, cmd *cobra.Command, line keptLine) error {
	if line.Unanswered > 0 && a.now().Sub(line.FirstSent) > keysLast {
		printHint(cmd, "The kept line %q was sent on %s, but no answer came. It may have arrived.", line.text(), a.local(line.FirstSent))
		if confirm(cmd, false, "Send it again?") != nil {
			return &cli.Error{Code: cli.Failed, Err: errors.New("it may have arrived, and you chose not to send it again")}
		}
	}
	request := line.Request
	if request == nil {
		made, err := a.asWhenTyped(line).requestFor(ctx, c, cmd, line)
		if err != nil {
			return err
		}
		request = &made
	}

	line, waits, err := a.changeKept(line.ID, func(l *keptLine) { l.beginAttempt(request, a.now()) })
	if err != nil || !waits {
		return err
	}
	added, _, err := line.Request.send(ctx, c, api.WriteOptions{Key: fmt.Sprintf("%s-%d", line.ID, line.Round)})
	e := api.AsError(err)
	// A uid that is in use shows that the line has arrived, unless the user chose it and this is the only attempt.
	uidTaken := e != nil && e.Reason == "uid_taken"
	uidIsOurs := line.Flags.UID == nil || line.Unanswered > 1
	isDuplicate := uidTaken && uidIsOurs
	arrivedEarlier := isDuplicate || errors.Is(err, api.CodeAnswerLost)
	if err != nil && !arrivedEarlier {
		if e != nil && e.Outcome != api.Unknown {
			// This attempt got an answer. If the count cannot be lowered, the user only gets a needless question later.
			_, _, _ = a.changeKept(line.ID, func(l *keptLine) { l.Unanswered-- })
		}
		return err
	}

	removed, err := a.removeKept(func(l keptLine) bool { return l.ID == line.ID })
	switch {
	case len(removed) == 0: // another terminal has removed the line, and reports it
	case arrivedEarlier:
		printHint(cmd, "the kept line %q had arrived already", line.text())
	default:
		fmt.Fprintln(cmd.ErrOrStderr(), "sent a kept line: added "+a.describe(added))
	}
	return err
}

// beginAttempt notes that the line is about to be sent. The note stays if the process dies.
func (l *keptLine) beginAttempt(request *addRequest, now time.Time) {
	l.Request = cmp.Or(l.Request, request)
	if l.Refused != "" {
		l.Refused = ""
		l.Round++
	}
	if l.Unanswered == 0 {
		l.FirstSent = now
	}
	l.Unanswered++
}

// asWhenTyped returns a copy of the app with the clock, the time zone and the language with which a line was typed.
func (a *app) asWhenTyped(line keptLine) *app {
	then := *a
	then.at = line.At
	if location, err := time.LoadLocation(line.Zone); err == nil {
		then.at = line.At.In(location)
	}
	then.now = func() time.Time { return then.at }
	then.env = func(name string) string {
		return map[string]string{"TODO_DATE_ORDER": line.DateOrder, "TODO_LANG": line.Lang}[name]
	}
	return &then
}

// requestFor chooses the list of a kept line, and reads the line as 'todo add' does.
func (a *app) requestFor(ctx context.Context, c *api.Client, cmd *cobra.Command, line keptLine) (addRequest, error) {
	to, err := a.whereToSend(ctx, c, cmd, line)
	if err != nil {
		return addRequest{}, err
	}

	p := line.Flags
	p.UID = cmp.Or(p.UID, &line.ID)
	if err := cli.NeedFields(ctx, c, &line.Flags); err != nil {
		return addRequest{}, err
	}

	if isKey(line.Parent) {
		parent, err := findKey(ctx, c, to.list, line.Parent)
		if err != nil {
			return addRequest{}, err
		}
		p.Parent = &parent
	}

	said := a.readLine(ctx, c, to.line, apply(api.NewEntry{}, p).Date)
	if line.Repeat != nil {
		if err := a.setRepeatFor(&p, *line.Repeat, said.Date); err != nil {
			return addRequest{}, cli.UsageError("--repeat: %w", err)
		}
	}

	printRemarks(cmd, said.Remarks)
	return a.newAddRequest(ctx, c, to, said, p)
}

// whereToSend splits a kept line into its list and its text. Without a list from --list or the settings, the first word
// is the list if there is one of that name. Otherwise all words go to homeList.
func (a *app) whereToSend(ctx context.Context, c *api.Client, cmd *cobra.Command, line keptLine) (addition, error) {
	to := splitTitle(line.Words, 0, line.Parsed)
	if line.List == "" && len(line.Words) > 1 {
		list := a.resolveShared(ctx, c, line.Words[0])
		_, _, err := c.List(ctx, list, api.ReadOptions{})
		if err == nil || list == homeList {
			to = splitTitle(line.Words, 1, line.Parsed)
			line.List = list
		} else if !isUnclear(err) {
			return to, err
		}
	}
	to.list = a.resolveShared(ctx, c, cmp.Or(line.List, homeList))

	// The saved request never changes, so it must not rest on a lookup that failed.
	_, _, err := c.List(ctx, to.list, api.ReadOptions{})
	if !errors.Is(err, api.CodeNotFound) {
		return to, err
	}
	question := cli.Safe(fmt.Sprintf(" Create it for the kept line %q?", line.text()))
	if line.ListGiven && confirm(cmd, false, noSuchList(ctx, c, to.list)+question) != nil {
		return to, notFound("there is no list %s", to.list)
	}
	return to, nil
}

// sendAtContact remembers who is signed in, and sends their kept lines. A failure is only reported.
func (a *app) sendAtContact(ctx context.Context, c *api.Client, cmd *cobra.Command) {
	a.noteContact(ctx, c)
	if !a.looseNames {
		return
	}
	a.listZones = newListZones(ctx, c, cmd)
	if err := a.sendKept(ctx, c, cmd, false); err != nil {
		printHint(cmd, "todo: the kept lines still wait: %v", err)
	}
}

// sendBeforeFollowing sends the kept lines before a command that keeps running. Such a command also starts without a
// node, so this waits for one only briefly.
func (a *app) sendBeforeFollowing(cmd *cobra.Command) {
	own := *a // the command sets up a client of its own
	own.looseNames = a.allowsLooseNames(cmd)
	c, err := own.Client()
	if err != nil || !own.looseNames { // the command reports the error
		return
	}
	if lines, _ := own.readKept(); len(lines) == 0 {
		go func() {
			defer c.Close()
			own.noteContact(cmd.Context(), c)
		}()
		return
	}

	defer c.Close()
	ctx, cancel := context.WithTimeout(cmd.Context(), contactTimeout)
	defer cancel()
	if _, err := identify(ctx, c); err == nil {
		own.sendAtContact(cmd.Context(), c, cmd)
	}
}
