package httpapi

import (
	"context"
	"fmt"
	"slices"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/propose"
	"todod/httpapi/api"
	"todod/httpapi/internal/dav"
	"todod/httpapi/internal/ical"
	"todod/httpapi/internal/problem"
	"todod/server"
)

// edits is a command that may need a plan: the next dates of the repeats that it completes, and the changes to the calendar data
// of the to-dos that it edits. Only the request has the client's time zone for that.
//
// Most edits need none. So the node guesses that from its own copy, and Apply refuses a wrong guess. A plan is always made from a
// linearizable read, because it also depends on the list's zone, which Apply cannot check. Apply cannot check the edits
// without a plan in such a command either, so the command names the rev of each repeat that it edits.
type edits struct {
	req    *request
	asked  todo.Command
	opt    server.WriteOptions
	reader *time.Location // the client's zone; nil for none
	scope  ical.Scope

	last    todo.Command // of the last attempt
	refusal *fsm.Result  // of the last attempt, if it had a plan
}

// guessVersion is the cluster version from which Apply refuses a wrong guess.
const guessVersion = 6

// errNeedsPlan ends a guess. server.Propose then asks again with a linearizable read.
var errNeedsPlan = problem.New(api.CodeBehind, "this node may lack the latest changes: try again, or ask another node")

// mayNeedPlan reports whether the stored to-dos can matter for the command.
func (e *edits) mayNeedPlan() bool {
	for i := range e.asked.Ops {
		op := &e.asked.Ops[i]
		putWithScope := e.scope != "" && op.Kind == todo.Put // a scope must be refused below version 2
		if op.MayNeedPlan() || putWithScope {
			return true
		}
	}
	return e.isBulk()
}

// isTextPut reports whether the command only puts a text or a value under a key. That needs a plan only for a series whose
// occurrences have texts of their own, so the node guesses without a read. Op.Create needs guessVersion in any case.
func (e *edits) isTextPut() bool {
	ops := e.asked.Ops
	return len(ops) == 1 && ops[0].Create && ops[0].Fields.Set == textFields && e.scope == ""
}

// isBulk reports whether the node chooses the operations.
func (e *edits) isBulk() bool { return e.req.choose != nil }

// propose plans the command, submits it, and notes in the answer how its series go on.
func (e *edits) propose(ctx context.Context) (fsm.Result, error) {
	req := e.req
	e.asked.Accounts = req.principal != ""
	if err := propose.Check(&e.asked); err != nil { // normalises list names to NFC for lookups
		return fsm.Result{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, req.s.cfg.RequestTimeout)
	defer cancel()

	level := e.firstLevel()
	mayGuess := level == server.Stale
	work := func(r *server.Reading) (todo.Command, server.WriteOptions, error) {
		guesses := mayGuess && r.Level == server.Stale
		mayGuess = false // a cluster that was replaced calls even its confirmed reads stale

		err := e.plan(ctx, r, guesses)
		if err == nil && guesses {
			err = e.guess(r)
		}
		return e.last, e.opt, err
	}
	proposal := server.Proposal{Level: level, Principal: req.principal, Work: work, Again: e.again}
	res, err := server.Propose(ctx, req.s.node, proposal)
	if err == nil && res.Code == todo.OK {
		e.noteSeries(res.Items)
	}
	return res, err
}

// firstLevel returns the level of the first read. A bulk change makes no guess, or it could miss acknowledged to-dos. Nor does a
// scope, which is meant for a repeat.
func (e *edits) firstLevel() server.Level {
	if e.isBulk() || e.scope != "" {
		return server.Linearizable
	}
	return server.Stale
}

// plan computes the next attempt from a view.
func (e *edits) plan(ctx context.Context, r *server.Reading, guesses bool) error {
	if e.scope != "" && r.Version() < scopeVersion {
		return problem.New(api.CodeVersion, "scope needs cluster version 2: upgrade all nodes first")
	}
	cmd := e.asked
	cmd.Ops = slices.Clone(cmd.Ops)
	if e.isBulk() {
		if err := e.req.choose(ctx, r, &cmd); err != nil {
			return err
		}
	}

	const onlyNextOccurrence = false // calendar data follows every edit
	opt := propose.Options{
		Now:        e.req.s.cfg.Now(),
		Reader:     e.reader,
		Derive:     dav.Editor(r, onlyNextOccurrence, e.scope),
		Series:     e.movesSeries(),
		PinRepeats: !guesses,
	}
	if err := propose.Plan(&cmd, r, opt); err != nil {
		return err
	}

	if err := e.checkProgress(&cmd); err != nil {
		return err
	}
	e.last = cmd
	return nil
}

// movesSeries reports whether repeat rules follow new dates. A bulk change keeps the rules, because nobody has looked at them.
func (e *edits) movesSeries() bool {
	return e.scope == ical.Series && (!e.isBulk() || e.req.byID)
}

// guess marks an attempt that was computed from a stale view as Unplanned. It fails if that view calls for a plan, or if Apply
// could not tell that the guess was wrong.
func (e *edits) guess(r *server.Reading) error {
	if r.Version() < guessVersion || slices.ContainsFunc(e.last.Ops, isPlanned) {
		return errNeedsPlan
	}
	e.last.Unplanned = true
	return nil
}

func isPlanned(op todo.Op) bool { return op.At != 0 || op.Next != nil || op.Derived != nil }

// again reports whether a refused attempt needs a new plan.
func (e *edits) again(res *fsm.Result) bool {
	if !e.last.Unplanned {
		e.refusal = res
	}
	return res.Code == todo.Outdated
}

// checkProgress refuses a batch whose new plan would be refused like the last one. No other request has caused that refusal: the
// planner cannot foresee what the earlier commands of the batch do to the to-do.
func (e *edits) checkProgress(next *todo.Command) error {
	res := e.refusal
	if res == nil || e.isBulk() || len(next.Ops) == 1 {
		return nil
	}
	was := &e.last.Ops[res.At]
	is := &next.Ops[res.At]
	if was.At != is.At || isPlanned(*was) != isPlanned(*is) {
		return nil
	}
	changedByBatch := len(res.Items) > 0 && res.Items[0].Entry.Rev > res.Rev
	if is.At == 0 && !changedByBatch {
		return nil
	}

	field := "id"
	if is.Key != "" {
		field = "key"
	}
	return &todo.Invalid{
		Field:  fmt.Sprintf("commands[%d].%s", res.At, field),
		Reason: "names a repeating to-do that an earlier command adds or moves: use id_of, or send this command in a later request",
	}
}

// noteSeries says in the Todod-Note header how the series that the command has changed go on.
func (e *edits) noteSeries(items []todo.Item) {
	if propose.MayComplete(&e.last) {
		e.req.noteEndedSeries(items)
	}
	if len(e.last.Ops) == len(items) {
		e.req.noteRules(e.last.Ops, items, e.scope, e.reader)
	}
}
