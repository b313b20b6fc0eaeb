// Package write takes a command from a handler to the node, and its result into the response. Begin with [Command].
// The planner in plan.go adds what Apply cannot compute, such as the next date of a repeat.
package write

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io"
	"net/http"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/ical"
	"todod/httpapi/internal/web"
	"todod/server"
)

// Command writes a command as the caller, with the request's idempotency key, and waits for the result. It reports the
// resulting rev in the response headers, and returns a refusal as an error.
func Command(req *web.Request, cmd todo.Command) (fsm.Result, error) {
	return With(req, cmd, Options{})
}

// Options are for the few writes that are more than their command.
type Options struct {
	// ChooseOps sets the operations of a bulk change.
	ChooseOps func(context.Context, *server.Reading, *todo.Command) error
	ByID      bool        // the filter of the bulk change is id=N, so it moves a series as a patch does
	Upload    io.ReaderAt // the file of an attachment
}

// With is Command with options.
func With(req *web.Request, cmd todo.Command, options Options) (res fsm.Result, err error) {
	opt := server.WriteOptions{Principal: req.Principal}
	if opt.Key, err = web.IdempotencyKey(req.HTTP.Header); err != nil {
		return res, err
	}
	if err := refuseBatchConditions(req, &options); err != nil {
		return res, err
	}
	// The header Todod-Lists has the IDs of the lists that the client means. Apply refuses to change any other list.
	if cmd.Lists, err = req.ExpectedLists(); err != nil {
		return res, err
	}

	ctx := req.HTTP.Context()
	if req.HTTP.Header["Prefer"] != nil { // it may shorten the time limit, which the node otherwise applies itself
		bounded, cancel := req.TimeoutContext()
		defer cancel()
		ctx = bounded
	}
	if options.Upload != nil { // an attachment takes several steps, each with the whole time limit
		if err := req.CheckAbandoned(); err != nil {
			return res, err
		}
		res, err = req.Server.Uploads.Attach(req.HTTP.Context(), cmd, opt, options.Upload, req.TimeLimit())
	} else {
		write := pending{Options: options, req: req, requested: cmd, opt: opt}
		res, err = write.send(ctx)
	}
	if err != nil {
		return res, err
	}

	if res.Code != fsm.SignedOut { // a caller who is not signed in must not learn the rev
		setResultHeaders(req, &res)
	}
	if res.Code != todo.OK {
		err = explainRefusal(req, &cmd, &res)
		return res, err
	}
	noteEndedLifetimes(req, &cmd, &res)
	req.Applied = true // a later error of this request must say that the write took effect
	return res, nil
}

// refuseBatchConditions refuses the conditions in Prefer that only a batch obeys, for any other request that may delete.
func refuseBatchConditions(req *web.Request, options *Options) error {
	mayDelete := req.HTTP.Method == http.MethodDelete || options.ChooseOps != nil
	for _, name := range []string{"trash-todos", "subtasks-as-of"} {
		if mayDelete && req.Prefers(name) {
			return &todo.Invalid{Field: "Prefer", Reason: "must not have " + name + " here: send the delete to POST /v1/batch"}
		}
	}
	return nil
}

// pending is a command on its way from a handler to the node.
type pending struct {
	Options
	req        *web.Request
	requested  todo.Command
	opt        server.WriteOptions
	clientZone *time.Location // nil for none
	scope      ical.Scope     // whether an edit of a repeat is meant for one occurrence or for the series
}

// send gives the command to the node. If the stored to-dos can matter for it, a planner reads them first.
func (p *pending) send(ctx context.Context) (fsm.Result, error) {
	if err := p.readQuery(); err != nil {
		return fsm.Result{}, err
	}
	if p.isPlainPut() {
		cmd := p.requested
		cmd.Unplanned = true // Apply answers Outdated if a key names a to-do that has calendar data
		res, err := p.submit(ctx, cmd)
		if err != nil || res.Code != todo.Outdated {
			return res, err
		}
	}
	if p.mayNeedPlan() {
		planner := &planner{pending: *p}
		return planner.planAndSubmit(ctx)
	}
	return p.submit(ctx, p.requested)
}

// submit writes a command as it is.
func (p *pending) submit(ctx context.Context, cmd todo.Command) (fsm.Result, error) {
	inResult := cmd.Ops
	if cmd.Minimal {
		inResult = nil
	}
	if err := p.req.CheckSignedIn(ctx, inResult); err != nil {
		return fsm.Result{}, err
	}
	return p.req.ReservingNode().Write(ctx, cmd, p.opt)
}

// readQuery takes the zone, the time and the scope from the query. A change made offline names the first two.
func (p *pending) readQuery() error {
	query := &p.req.Query
	p.clientZone = query.Zone()
	madeAt := query.MadeAt()
	p.scope = ical.Scope(query.OneOf("scope", "must be occurrence or series", api.ScopeOccurrence, api.ScopeSeries))

	for i := range p.requested.Ops {
		p.requested.Ops[i].Made = madeAt
	}
	if p.clientZone != nil {
		p.requested.Zone = p.clientZone.String()
	}
	return query.Err
}

// isPlainPut reports whether the command has only plain puts, perhaps with deletes and checks. It is then sent without a read.
func (p *pending) isPlainPut() bool {
	puts := 0
	for i := range p.requested.Ops {
		switch op := &p.requested.Ops[i]; {
		case putsPlainly(op):
			puts++
		case op.Kind != todo.Delete && op.Kind != todo.Check:
			return false
		}
	}
	return puts > 0 && p.scope == ""
}

// putsPlainly reports whether an operation puts a text, a value, or a to-do without a repeat and without x.
func putsPlainly(op *todo.Op) bool {
	if op.Kind == todo.Put {
		return !op.MayNeedPlan()
	}
	return op.Create && op.Fields.Set&^(todo.FieldBytes|todo.FieldTTL) == textFields
}

// mayNeedPlan reports whether the stored to-dos can matter for the command.
func (p *pending) mayNeedPlan() bool {
	for i := range p.requested.Ops {
		if op := &p.requested.Ops[i]; op.Kind == todo.Put || op.MayNeedPlan() {
			return true
		}
	}
	return p.isBulk()
}

// isBulk reports whether the node chooses the operations.
func (p *pending) isBulk() bool { return p.ChooseOps != nil }

// Fingerprint identifies a request whose operations may differ the next time it is sent.
func Fingerprint(parts ...any) (string, error) {
	asked, err := json.Marshal(parts)
	sum := sha256.Sum256(asked)
	return hex.EncodeToString(sum[:16]), err
}
