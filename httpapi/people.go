package httpapi

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/signin"
	"todod/server"
	"todod/server/dial"
)

// The lifetimes of one-time links. An invitation may stay unread for days.
const (
	inviteFor = 7 * 24 * time.Hour
	resetFor  = time.Hour
)

func wirePerson(p *fsm.Person) *api.Person {
	return &api.Person{Name: p.Name, Role: p.Role.String(), Since: time.UnixMilli(p.Since).UTC()}
}

var getPeople = view(func(req *request, r *server.Reading) (api.People, error) {
	me, by := r.Who()
	out := api.People{People: []api.Person{}}
	for _, p := range r.People() {
		person := *wirePerson(&p)
		if req.admin || p.ID == me.ID && by.Lists == nil {
			person.UsedBytes = r.StorageUsed(p.ID)
		}
		out.People = append(out.People, person)
	}
	return out, nil
})

// postPerson creates an account. The first account turns on authentication for the cluster, so its link must not be lost.
func postPerson(req *request, in *api.NewPerson) (out api.Link, err error) {
	name, err := todo.PersonName(in.Name)
	if err != nil {
		return out, &todo.Invalid{Field: "name", Reason: err.(*todo.Invalid).Reason}
	}
	p := fsm.Person{ID: fsm.NewID(), Name: name, Role: fsm.Plain}
	if in.Admin {
		p.Role = fsm.Admin
	}
	switch _, err := req.caller(); err {
	case nil:
		return req.sendLink(p, inviteFor)
	case errNoAccounts: // the creator of the first account uses the link at once
		if a := req.s.guard.arrival(req.r); !fromAdminSocket(req.r) && (!a.loopback || a.forwarded) {
			return out, problem.New(api.CodeForbidden, "the first account gets all lists: make it on a machine of the cluster, with 'todod user add'")
		}
		return req.sendLink(p, resetFor)
	default:
		return out, err
	}
}

// resetPerson revokes all credentials of a person and creates a new link.
func resetPerson(req *request, _ *nothing) (out api.Link, err error) {
	p, err := req.personInPath()
	if err != nil {
		return out, err
	}
	return req.sendLink(fsm.Person{ID: p.ID, Name: p.Name}, resetFor)
}

// sendLink stores a person with a new one-time link.
func (req *request) sendLink(p fsm.Person, lasts time.Duration) (out api.Link, err error) {
	code := signin.NewSecret()
	p.Link, p.LinkEnd = fsm.HashSecret(code), lasts.Milliseconds()
	res, err := req.changeAccounts(fsm.SetPerson{Person: p}, req.principal)
	if err != nil {
		return out, err
	}
	link := req.address() + "/welcome#" + code
	if pin := req.s.cfg.Pin(); pin != "" && strings.HasPrefix(link, dial.HTTPS) {
		link += "." + pin // 'todo login' verifies the node with this pin
	}
	return api.Link{Person: p.Name, Link: link, Ends: time.UnixMilli(res.Time).Add(lasts).UTC().Truncate(time.Second)}, nil
}

func patchPerson(req *request, in *api.PersonPatch) (out api.Person, err error) {
	p, err := req.personInPath()
	if err != nil {
		return out, err
	}
	change := fsm.Person{ID: p.ID}
	if in.Name != nil {
		if change.Name, err = todo.PersonName(*in.Name); err != nil {
			return out, &todo.Invalid{Field: "name", Reason: err.(*todo.Invalid).Reason}
		}
		p.Name = change.Name
	}
	if in.Role != nil {
		switch *in.Role {
		case fsm.Plain.String():
			change.Role = fsm.Plain
		case fsm.Admin.String():
			change.Role = fsm.Admin
		default:
			return out, &todo.Invalid{Field: "role", Reason: "must be member or admin"}
		}
		p.Role = change.Role
	}
	_, err = req.changeAccounts(fsm.SetPerson{Person: change}, req.principal)
	return *wirePerson(&p), err
}

func deletePerson(req *request, _ *nothing) (none nothing, err error) {
	p, err := req.personInPath()
	if err == nil {
		_, err = req.changeAccounts(fsm.SetPerson{Person: fsm.Person{ID: p.ID, Role: fsm.Dismissed}}, req.principal)
	}
	return none, err
}

// personInPath returns the person whom the path names.
func (req *request) personInPath() (p fsm.Person, err error) {
	name, err := req.nameInPath()
	if err != nil {
		return p, err
	}
	if p, err = req.personNamed(name); err == nil && p.ID == "" {
		err = problem.Refusal(fsm.NoPerson)
	}
	return p, err
}

func (req *request) nameInPath() (string, error) {
	name, err := url.PathUnescape(req.vars.id)
	if err != nil {
		return "", &todo.Invalid{Field: "person", Reason: "must be escaped as in a URL"}
	}
	return todo.PersonName(name)
}

// getAudit sends a page of audit records, newest first.
var getAudit = paged(
	func(*request) []string { return []string{"audit"} },
	func(_ *request, r *server.Reading, limit int, at cursor) (page api.Audit, err error) {
		records, more := r.Audit(at.id, limit)
		page.Records = make([]api.AuditRecord, len(records))
		for i, a := range records {
			page.Records[i] = api.AuditRecord{ID: a.Seq, Time: time.UnixMilli(a.Time).UTC(), Who: a.Who, Action: a.Action, Person: a.Person, Of: a.Of}
		}
		if more {
			page.Next = cursor{epoch: r.Epoch(), query: at.query, id: records[limit-1].Seq}.String()
		}
		return page, nil
	})

var rightNames = map[todo.Right]string{todo.Read: "read", todo.Write: "write", todo.Own: "own"}

var getShares = view(func(req *request, r *server.Reading) (api.Shares, error) {
	if _, ok := r.List(req.list); !ok {
		return api.Shares{}, problem.NoList(r.View, req.list)
	}
	out := api.Shares{Shares: []api.Share{}}
	for _, s := range r.Shares(req.list) {
		out.Shares = append(out.Shares, api.Share{Person: s.Person, May: rightNames[s.May]})
	}
	return out, nil
})

func putShare(req *request) error {
	var in api.May
	if err := decode(req, &in); err != nil {
		return err
	}
	for may, name := range rightNames {
		if name == in.May && may != todo.Own {
			return req.share(may)
		}
	}
	return &todo.Invalid{Field: "may", Reason: "must be read or write"}
}

func deleteShare(req *request) error { return req.share(todo.NoRight) }

func (req *request) share(may todo.Right) error {
	name, err := req.nameInPath()
	if err != nil {
		return err
	}
	if _, err := req.writeHere(todo.Op{Kind: todo.Share, To: name, May: may}); err != nil {
		return err
	}
	return req.sendStatus(http.StatusNoContent)
}
