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

// idempotencyKeyLifetime is how long a cluster remembers an idempotency key. After that only the uid prevents a second
// to-do, and it cannot if the first was moved or removed.
const idempotencyKeyLifetime = 24 * time.Hour

// sendWaiting sends the lines that were queued offline, before a command at a terminal runs. It fails only if no node
// can be reached, because the command would then wait as long again.
func (a *app) sendWaiting(ctx context.Context, c *api.Client, cmd *cobra.Command) error {
	if !a.mayGuessAndAsk || cmd.CommandPath() == "todo login" || cmd.CommandPath() == "todo kept send" {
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

// sendKept sends the 'todo add' lines that were queued offline for this cluster and person, oldest first. A line that
// is refused stays in the queue with the reason. Any other failure stops the sending.
func (a *app) sendKept(ctx context.Context, c *api.Client, cmd *cobra.Command, includeRefused bool) error {
	lines, err := a.readKept()
	lines = slices.DeleteFunc(lines, func(l keptLine) bool { return l.Refused != "" && !includeRefused })
	if err != nil || len(lines) == 0 {
		return err
	}
	current, err := identify(ctx, c)
	if err != nil {
		return err
	}
	a.saveIdentity(c, current)

	for _, line := range lines {
		if !line.For.matches(current) {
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

// sendLine sends one 'todo add' line that was queued offline, and removes it from the queue once it has arrived.
// Another terminal may do the same at the same time. Both then send the request that was saved first, with the same
// idempotency key.
func (a *app) sendLine(ctx context.Context, c *api.Client, cmd *cobra.Command, line keptLine) error {
	// Once the cluster has forgotten the idempotency key, a retry could add a second to-do.
	if line.Unanswered > 0 && a.now().Sub(line.FirstSent) > idempotencyKeyLifetime {
		printHint(cmd, "The kept line %q was sent on %s, but no answer came. It may have arrived.",
			line.text(), a.formatTime(line.FirstSent))
		if askToConfirm(cmd, "Send it again?") != nil {
			return &cli.Error{Code: cli.Failed, Err: errors.New("it may have arrived, and you chose not to send it again")}
		}
	}
	request := line.Request
	if request == nil { // the first attempt
		made, err := a.asWhenTyped(line).requestFor(ctx, c, cmd, line)
		if err != nil {
			return err
		}
		request = &made
	}

	// Save the request and count the attempt in Unanswered before sending, in case this process dies.
	line, stillQueued, err := a.changeKept(line.ID, func(l *keptLine) { l.beginAttempt(request, a.now()) })
	if err != nil || !stillQueued {
		return err
	}
	// Round counts the retries after a refusal, each of which needs a new idempotency key.
	added, _, err := line.Request.send(ctx, c, api.WriteOptions{Key: fmt.Sprintf("%s-%d", line.ID, line.Round)})
	apiErr := api.AsError(err)
	// The to-do's uid is the line's random ID, so a uid that is in use shows that the line has arrived. A uid from --uid
	// may be another to-do's, and shows that only after an earlier attempt without an answer.
	uidTaken := apiErr != nil && apiErr.Reason == "uid_taken"
	uidIsOurs := line.Flags.UID == nil || line.Unanswered > 1
	isDuplicate := uidTaken && uidIsOurs
	arrivedEarlier := isDuplicate || errors.Is(err, api.CodeAnswerLost)
	if err != nil && !arrivedEarlier {
		if apiErr != nil && apiErr.Outcome != api.Unknown {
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
	then.fixedNow = line.At
	if location, err := time.LoadLocation(line.Zone); err == nil {
		then.fixedNow = line.At.In(location)
	}
	then.now = func() time.Time { return then.fixedNow }
	then.env = func(name string) string {
		return map[string]string{"TODO_DATE_ORDER": line.DateOrder, "TODO_LANG": line.Lang}[name]
	}
	return &then
}

// requestFor builds the request for a line that was queued offline. It chooses the list, and parses the line as 'todo
// add' does.
func (a *app) requestFor(ctx context.Context, c *api.Client, cmd *cobra.Command, line keptLine) (addRequest, error) {
	dest, err := a.whereToSend(ctx, c, cmd, line)
	if err != nil {
		return addRequest{}, err
	}

	flags := line.Flags
	flags.UID = cmp.Or(flags.UID, &line.ID) // a fixed uid keeps a late retry from adding a second to-do
	if err := cli.NeedFields(ctx, c, &line.Flags); err != nil {
		return addRequest{}, err
	}

	if isKey(line.Parent) {
		parent, err := findKey(ctx, c, dest.list, line.Parent)
		if err != nil {
			return addRequest{}, err
		}
		flags.Parent = &parent
	}

	parsed := a.parseLine(ctx, c, dest.line, withPatch(api.NewEntry{}, flags).Date)
	if line.Repeat != nil { // the rule of --repeat depends on the date in the line
		if err := a.setRepeatFor(&flags, *line.Repeat, parsed.Date); err != nil {
			return addRequest{}, cli.UsageError("--repeat: %w", err)
		}
	}

	printRemarks(cmd, parsed.Remarks)
	return a.newAddRequest(ctx, c, dest, parsed, flags)
}

// whereToSend splits a line that was queued offline into its list and its title. Without a list from --list or the
// settings, the first word is the list if there is one of that name. Otherwise all words go to homeList. It asks before
// a list from --list is created.
func (a *app) whereToSend(ctx context.Context, c *api.Client, cmd *cobra.Command, line keptLine) (addition, error) {
	dest := splitTitle(line.Words, 0, line.Parsed) // the title begins at word 0, and is literal from word line.Parsed on
	if line.List == "" && len(line.Words) > 1 {
		list := a.fullListName(ctx, c, line.Words[0])
		_, _, err := c.List(ctx, list, api.ReadOptions{})
		if err == nil || list == homeList { // homeList counts as a list even before it exists
			dest = splitTitle(line.Words, 1, line.Parsed)
			line.List = list
		} else if !isBadReference(err) { // the lookup itself failed
			return dest, err
		}
	}
	dest.list = a.fullListName(ctx, c, cmp.Or(line.List, homeList))

	// The saved request never changes, so it must not rest on a lookup that failed.
	_, _, err := c.List(ctx, dest.list, api.ReadOptions{})
	if !errors.Is(err, api.CodeNotFound) {
		return dest, err
	}
	question := cli.Safe(fmt.Sprintf(" Create it for the kept line %q?", line.text()))
	if line.ListGiven && askToConfirm(cmd, noSuchList(ctx, c, dest.list)+question) != nil {
		return dest, notFound("there is no list %s", dest.list)
	}
	return dest, nil
}

// sendAtContact remembers who is signed in, and sends their kept lines. A failure is only reported.
func (a *app) sendAtContact(ctx context.Context, c *api.Client, cmd *cobra.Command) {
	a.noteContact(ctx, c)
	if !a.mayGuessAndAsk {
		return
	}
	a.listZones = newListZones(ctx, c, cmd)
	if err := a.sendKept(ctx, c, cmd, false); err != nil {
		printHint(cmd, "todo: the kept lines still wait: %v", err)
	}
}

// sendKeptBeforeWatching sends the lines that were queued offline before a long-running command, such as 'todo watch'.
// Such a command also starts without a node, so this waits for one only briefly.
func (a *app) sendKeptBeforeWatching(cmd *cobra.Command) {
	sender := *a // the command sets up a client of its own
	sender.mayGuessAndAsk = a.allowsGuessing(cmd)
	c, err := sender.Client()
	if err != nil || !sender.mayGuessAndAsk { // the command reports the error
		return
	}
	// With nothing to send, only save the user's identity, and do not delay the command.
	if lines, _ := sender.readKept(); len(lines) == 0 {
		go func() {
			defer c.Close()
			sender.noteContact(cmd.Context(), c)
		}()
		return
	}

	defer c.Close()
	ctx, cancel := context.WithTimeout(cmd.Context(), contactTimeout)
	defer cancel()
	if _, err := identify(ctx, c); err == nil {
		sender.sendAtContact(cmd.Context(), c, cmd)
	}
}
