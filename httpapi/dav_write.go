package httpapi

import (
	"bytes"
	"context"
	"errors"
	"mime"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/propose"
	"todod/httpapi/api"
	"todod/httpapi/caldav"
	"todod/httpapi/format"
	"todod/httpapi/internal/wire"
	"todod/server"
)

var errNoFile = fail(api.CodeNotFound, "there is no to-do with this file name")

// putDAV stores a to-do. It checks the preconditions against the view from which it builds the command. Apply refuses the command
// if the to-do has changed since, so only one of two concurrent clients wins.
func putDAV(d *dav) error {
	if d.file == "" {
		return fail(api.CodeMethod, "a to-do needs an address below that of its list")
	}
	body, err := d.calendar()
	if err != nil {
		return err
	}
	object, err := format.ReadObject(body)
	switch err {
	case nil:
	case format.ErrNoCalendar:
		return fail(api.CodeInvalid, "%s", err)
	case format.ErrTooLarge:
		return errObjectSize
	case format.ErrNoTodo:
		return davFail(http.StatusForbidden, caldav.Cal, "supported-calendar-component")
	default:
		return davFail(http.StatusForbidden, caldav.Cal, "valid-calendar-object-resource")
	}
	put := davPut{dav: d, object: object, body: body}
	res, err := d.proposeDAV(put.work)
	if inv, ok := errors.AsType[*todo.Invalid](err); ok && (inv.Field == "x" || strings.HasSuffix(inv.Field, ".x")) {
		return errObjectSize
	}
	if err != nil {
		return err
	}
	if put.tag != "" {
		d.header("Etag", put.tag)
	}
	if put.made && res.Code == todo.OK {
		return d.sendStatus(http.StatusCreated)
	}
	return d.sendStatus(http.StatusNoContent)
}

var errObjectSize = davFail(http.StatusForbidden, caldav.Cal, "max-resource-size")

// calendar reads the body of a PUT.
func (d *dav) calendar() ([]byte, error) {
	if err := d.isPlain(); err != nil {
		return nil, err
	}
	if given := d.r.Header.Get("Content-Type"); given != "" {
		if kind, _, err := mime.ParseMediaType(given); err != nil || kind != "text/calendar" {
			return nil, fail(api.CodeMediaType, "the body must be iCalendar: send it with Content-Type: text/calendar")
		}
	}
	if d.r.ContentLength > maxObject {
		return nil, errObjectSize
	}
	var buf bytes.Buffer
	if err := d.body(&buf); err != nil {
		return nil, err
	}
	if buf.Len() > maxObject {
		return nil, errObjectSize
	}
	return buf.Bytes(), nil
}

// proposeDAV builds a command from a linearizable view and proposes it. It retries after a concurrent change.
func (d *dav) proposeDAV(work func(*server.Reading) (todo.Command, error)) (fsm.Result, error) {
	ctx, cancel := context.WithTimeout(d.r.Context(), d.s.cfg.RequestTimeout)
	defer cancel()
	res, err := server.Propose(ctx, d.s.node, server.Proposal{Level: server.Linearizable, Principal: d.principal,
		Work: func(r *server.Reading) (cmd todo.Command, opt server.WriteOptions, err error) {
			opt.Principal = d.principal
			if err := d.checkHome(r); err != nil {
				return cmd, opt, err
			}
			if cmd, err = work(r); err != nil || len(cmd.Ops) == 0 {
				return cmd, opt, err
			}
			cmd.Accounts = d.principal != ""
			if err = propose.Check(&cmd); err == nil {
				err = propose.Repeats(&cmd, r, d.s.cfg.Now(), nil)
			}
			return cmd, opt, err
		},
		Again: func(res *fsm.Result) bool {
			switch res.Code {
			case todo.Outdated, todo.NoEntry, todo.NoList, todo.Moved, todo.UIDTaken, todo.FileTaken, todo.NameTaken, todo.AddressTaken, todo.Precondition:
				return true
			}
			return false
		}})
	if err != nil {
		return res, err
	}
	if res.Code == fsm.Forbidden {
		return res, davFail(http.StatusForbidden, caldav.DAV, "need-privileges")
	}
	if res.Code != todo.OK {
		return res, refused(&res, false)
	}
	d.applied = true
	return res, nil
}

// davPut builds the command for a PUT.
type davPut struct {
	*dav
	object *format.Object
	body   []byte
	made   bool
	tag    string // the ETag, set only if the stored object equals the body
}

func (p *davPut) work(r *server.Reading) (cmd todo.Command, err error) {
	l, ok := r.Address(p.address)
	if !ok {
		return cmd, fail(api.CodeConflict, "there is no list at this address: create it first")
	}
	old, there := r.File(l.Name, p.file)
	if none := p.r.Header.Get("If-None-Match"); none != "" && there && matchesETag(none, davETag(&l, &old)) {
		return cmd, errDAVCondition
	}
	stale := false
	if match := p.r.Header.Get("If-Match"); match != "" {
		stale = !there || !matchesETag(match, davETag(&l, &old))
	}
	if stale && !there {
		return cmd, errDAVCondition
	}
	if other, taken := r.UID(l.Name, p.object.UID); there && l.UID(&old) != p.object.UID || taken && (!there || other.ID != old.ID) {
		if !taken {
			other = old
		}
		return cmd, p.uidConflict(p.address, &l, &other)
	}
	cmd = p.command(r, &l, &old, there)
	if there && len(cmd.Ops) == 0 && (!stale || isTag.MatchString(p.r.Header.Get("If-Match"))) {
		if text := davObject(r, &l, &old); bytes.Equal(text, p.body) {
			p.tag = davETag(&l, &old)
		}
		return cmd, nil // even with a stale tag: the first response may have been lost (RFC 9110, section 13.1.1)
	}
	if stale {
		return cmd, errDAVCondition
	}
	return cmd, nil
}

// uidConflict is the error for two to-dos with one UID, or for another UID under the same address (RFC 4791, section 5.3.2.1).
func (d *dav) uidConflict(address string, l *todo.List, other *todo.Entry) error {
	return &davFailure{status: http.StatusConflict, condition: davName(caldav.Cal, "no-uid-conflict"),
		inner: caldav.Href(d.home + caldav.Segment(address) + "/" + caldav.Segment(l.File(other)))}
}

// isTag matches the ETags that davETag makes.
var isTag = regexp.MustCompile(`"[0-9a-f]{20}"`)

var errDAVCondition = fail(api.CodePrecondition, "somebody else changed the to-do: fetch it again")

// command builds the command that stores the object. It has no operations if nothing changes.
func (p *davPut) command(r *server.Reading, l *todo.List, old *todo.Entry, there bool) (cmd todo.Command) {
	p.made = !there
	op := todo.Op{Kind: todo.Add, List: l.Name}
	var was *format.Entry
	if there {
		op.Kind, op.ID, op.At = todo.Patch, old.ID, old.Rev
		was = davEntry(r, l, old)
	}
	e := p.object.Entry(was)
	op.Fields = p.fields(e, old, there)
	done := todo.Fields{Set: todo.FieldDone | todo.FieldCompleted, Done: true}
	switch {
	case p.object.Done:
		done.More = (&todo.More{Completed: max(0, p.object.At.UnixMilli())}).Normalized()
	case e.Done && e.Repeat != "" && !there: // add it as open, because only a patch advances it to its next date
		done.More, op.Fields.Done = op.Fields.More, false
	default:
		done.Set = 0
	}
	cmd.Ops = []todo.Op{op}
	switch {
	case done.Set == 0:
		if there && unchanged(&op, old) {
			cmd.Ops = nil
		}
	case there:
		cmd.Batch = true
		cmd.Ops = append(cmd.Ops, todo.Op{Kind: todo.Patch, List: l.Name, ID: old.ID, Fields: done})
	default:
		cmd.Batch = true
		cmd.Ops = append(cmd.Ops, todo.Op{Kind: todo.Patch, List: l.Name, IDOf: 1, Fields: done})
	}
	return cmd
}

// fields returns the fields of a to-do for a command.
func (p *davPut) fields(e *format.Entry, old *todo.Entry, there bool) todo.Fields {
	in := api.NewEntry{Title: e.Title, Date: e.Date, Done: e.Done, More: e.More}
	in.UID, in.Parent = p.object.UID, 0
	f := wire.FieldsOf(&in)
	more := *f.More.Get()
	more.Above = e.Above
	if e.Done && e.Completed != nil {
		more.Completed = e.Completed.UnixMilli()
	}
	f.Set = todo.AllFields | todo.FieldAbove | todo.FieldCompleted
	if there {
		more.UID, more.File = old.More.Get().UID, old.More.Get().File
	} else if p.file != p.object.UID+".ics" {
		more.File = p.file
	}
	f.More = more.Normalized()
	return f
}

// deleteDAV moves a to-do or a list to the trash. For somebody else's list, it only ends the caller's share.
func deleteDAV(d *dav) error {
	if d.address == "" {
		return fail(api.CodeForbidden, "only lists and to-dos can be deleted")
	}
	_, err := d.proposeDAV(func(r *server.Reading) (cmd todo.Command, err error) {
		l, err := d.pathList(r)
		if err != nil {
			return cmd, err
		}
		if d.file == "" {
			op := todo.Op{Kind: todo.DeleteList, List: l.Name}
			if who, _ := r.Who(); who.Name != "" && r.May(l.Name) < todo.Own {
				op.Kind, op.To = todo.Share, who.Name // with NoRight
			}
			cmd.Ops = []todo.Op{op}
			return cmd, nil
		}
		e, ok := r.File(l.Name, d.file)
		if !ok {
			return cmd, errNoFile
		}
		if match := d.r.Header.Get("If-Match"); match != "" && !matchesETag(match, davETag(&l, &e)) {
			return cmd, errDAVCondition
		}
		cmd.Ops = []todo.Op{{Kind: todo.Delete, List: l.Name, ID: e.ID, At: e.Rev}}
		return cmd, nil
	})
	if err != nil {
		return err
	}
	return d.sendStatus(http.StatusNoContent)
}

// moveDAV moves a to-do to another list of the home.
func moveDAV(d *dav) error {
	to, err := url.Parse(d.r.Header.Get("Destination"))
	at := dav{}
	if err != nil || at.path(to.EscapedPath()) != nil || at.file == "" || d.file == "" || at.address == d.address {
		return fail(api.CodeForbidden, "a to-do can only be moved to another list")
	}
	replaces := false
	_, err = d.proposeDAV(func(r *server.Reading) (cmd todo.Command, err error) {
		l, err := d.pathList(r)
		if err != nil {
			return cmd, err
		}
		e, ok := r.File(l.Name, d.file)
		if !ok {
			return cmd, errNoFile
		}
		target, ok := r.Address(at.address)
		if !ok {
			return cmd, fail(api.CodeConflict, "there is no list at the destination")
		}
		var other todo.Entry
		if other, replaces = r.File(target.Name, at.file); replaces {
			if strings.EqualFold(d.r.Header.Get("Overwrite"), "F") {
				return cmd, errDAVCondition
			}
			if target.UID(&other) != l.UID(&e) {
				return cmd, d.uidConflict(at.address, &target, &other)
			}
			cmd.Ops = append(cmd.Ops, todo.Op{Kind: todo.Delete, List: target.Name, ID: other.ID, At: other.Rev})
		}
		if same, taken := r.UID(target.Name, l.UID(&e)); taken && !replaces {
			return cmd, d.uidConflict(at.address, &target, &same)
		}
		cmd.Batch = true
		cmd.Ops = append(cmd.Ops, todo.Op{Kind: todo.Move, List: l.Name, ID: e.ID, At: e.Rev, To: target.Name})
		if at.file != l.UID(&e)+".ics" {
			cmd.Ops = append(cmd.Ops, todo.Op{Kind: todo.Patch, List: target.Name, IDOf: uint64(len(cmd.Ops)), Fields: todo.Fields{Set: todo.FieldFile, More: &todo.More{File: at.file}}})
		}
		return cmd, nil
	})
	switch {
	case err != nil:
		return err
	case replaces:
		return d.sendStatus(http.StatusNoContent)
	}
	return d.sendStatus(http.StatusCreated)
}
