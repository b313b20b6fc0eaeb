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
	"todod/httpapi/openapi"
	"todod/httpapi/signin"
	"todod/server"
	"todod/server/dial"
)

var (
	ann          = api.Person{Name: "ann", Role: "admin", Since: exampleTime}
	annLink      = api.Link{Person: "eve", Link: "https://todo.example/welcome#mfrggzdfmy2tqnrzgezdgnbvgy", Ends: exampleTime}
	personInPath = openapi.Words{"id": {
		Description: "The name of a person.",
		MinLength:   1,
		MaxLength:   todo.MaxPersonName,
		Examples:    []any{"eve"},
	}}
)

var peopleRoutes = []route{
	{http.MethodGet, "/v1/people", getPeople, readParams, about{
		id: "listPeople", who: person, does: "Read who has an account", how: reads, gives: api.People{People: []api.Person{ann}},
	}},
	{http.MethodPost, "/v1/people", accept(postPerson), nil, about{
		id: "addPerson", who: admin, does: "Make an account",
		more: "The answer has a one-time link, with which that person chooses a password. " +
			"The first account of a cluster turns accounts on: " +
			"that person is an admin and gets all lists, and from then on everybody has to sign in.",
		how: forwarded, body: api.NewPerson{Name: "eve"}, gives: annLink, fails: []api.Code{api.CodeConflict, api.CodeVersion},
	}},
	{http.MethodPatch, "/v1/people/{id}", accept(patchPerson), nil, about{
		id:    "patchPerson",
		who:   admin,
		does:  "Change the name, display name or role of a person",
		how:   forwarded,
		words: personInPath,
		body:  patch{"PersonPatch", api.PersonPatch{}, map[string]any{"role": "admin"}},
		gives: ann,
		fails: []api.Code{api.CodeNotFound, api.CodeConflict, api.CodeVersion},
	}},
	{http.MethodDelete, "/v1/people/{id}", accept(deletePerson), nil, about{
		id:    "dismissPerson",
		who:   admin,
		does:  "End an account",
		more:  "The name stays taken. Admins own the lists of that person from then on.",
		how:   forwarded,
		words: personInPath,
		fails: []api.Code{api.CodeNotFound, api.CodeConflict},
	}},
	{http.MethodPost, "/v1/people/{id}/reset", accept(resetPerson), nil, about{
		id:    "resetPerson",
		who:   admin,
		does:  "Make a new one-time link for a person who lost the password",
		more:  "The old password, all sessions and all tokens of that person end at once.",
		how:   forwarded,
		words: personInPath,
		gives: annLink,
		fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodGet, "/v1/audit", getAudit, pageParams, about{
		id:    "audit",
		who:   admin,
		does:  "Read who changed people, rights and nodes, newest first",
		more:  "The newest 10,000 records are kept.",
		how:   reads,
		gives: api.Audit{Records: []api.AuditRecord{{ID: 7, Time: exampleTime, Who: "ann", Action: "add person", Person: "eve"}}},
	}},
	{http.MethodGet, "/v1/lists/{list}/shares", getShares, readParams, about{
		id:    "listShares",
		who:   reader,
		does:  "Read with whom a list is shared",
		how:   reads,
		gives: api.Shares{Shares: []api.Share{{Person: "eve", May: "read"}}},
		fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodPut, "/v1/lists/{list}/shares/{who}", putShare, nil, about{
		id: "share", who: self, does: "Let a person read or write a list", more: "The list is created if it does not exist.",
		how: writes | checksETag, body: api.May{May: "read"}, fails: []api.Code{api.CodeNotFound, api.CodeConflict},
	}},
	{http.MethodDelete, "/v1/lists/{list}/shares/{who}", deleteShare, nil, about{
		id:    "unshare",
		who:   self,
		does:  "No longer share a list with a person",
		how:   writes | checksETag,
		fails: []api.Code{api.CodeNotFound},
	}},
}

var peopleWords = openapi.Words{
	"used_bytes":  {Description: "The bytes that count towards the storage quota of the person. Only admins and that person get it."},
	"who":         {Description: "The name of a person.", MinLength: 1, MaxLength: todo.MaxPersonName, Examples: []any{"eve"}},
	"Person":      {Description: "Somebody with an account."},
	"Person.name": {Description: "The name with which they sign in."},
	"role": {
		Description: "An admin manages people, settings, nodes and backups. A dismissed person can no longer sign in.",
		Enum:        []any{"member", "admin", "dismissed"},
	},
	"PersonPatch.role": {Description: "The new role.", Enum: []any{"member", "admin"}},
	"PersonPatch.name": {Description: "The new name.", MinLength: 1, MaxLength: todo.MaxPersonName},
	"NewPerson.name":   {Description: "One word without / and :. Case does not matter.", MinLength: 1, MaxLength: todo.MaxPersonName},
	"since":            {Description: "When it was made, in UTC."},
	"people":           {Description: "Everybody with an account, by name."},
	"admin":            {Description: "Whether they may manage people, settings, nodes and backups. The first person always may."},
	"person":           {Description: "The name of a person."},
	"link":             {Description: "The one-time link. It is shown only once."},
	"Link.ends":        {Description: "When the link ends, in UTC."},
	"shares":           {Description: "The people who may use the list beside its owner."},
	"Share.may":        {Description: "What they may do.", Enum: []any{"read", "write"}},
	"May.may":          {Description: "read, or write, which includes reading.", Enum: []any{"read", "write"}},
	"records":          {Description: "Who did what, newest first."},
	"AuditRecord.id":   {Description: "Counts up from 1."},
	"AuditRecord.time": {Description: "When it happened, in UTC.", Format: "date-time"},
	"AuditRecord.who":  {Description: "A person, root for a machine's administrator, or empty for a node."},
	"action":           {Description: "What was done."},
	"of":               {Description: "The list, node, token or role that it was about."},
}

// The lifetimes of one-time links. An invitation may stay unread for days.
const (
	invitationLifetime = 7 * 24 * time.Hour
	resetLifetime      = time.Hour
)

var getPeople = viewHandler(func(req *request, r *server.Reading) (api.People, error) {
	me, by := r.Who()
	out := api.People{People: []api.Person{}}
	d := readDirectory(r.View)
	for _, p := range d.people {
		person := *d.wirePerson(&p)
		person.Newcomer = p.ID == me.ID && d.profiles[p.ID].Stage == fsm.Newcomer
		seesOwnUsage := p.ID == me.ID && by.Lists == nil // not with a token that is limited to some lists
		if req.isAdmin || seesOwnUsage {
			person.UsedBytes = r.StorageUsed(p.ID)
		}
		out.People = append(out.People, person)
	}
	return out, nil
})

// postPerson creates an account and returns its one-time link. The first account turns on authentication for the cluster,
// so its link must not be lost.
func postPerson(req *request, in *api.NewPerson) (out api.Link, err error) {
	name, err := todo.PersonName(in.Name)
	if err != nil {
		return out, &todo.Invalid{Field: "name", Reason: err.(*todo.Invalid).Reason}
	}
	person := fsm.Person{ID: fsm.NewID(), Name: name, Role: fsm.Plain}
	if in.Admin {
		person.Role = fsm.Admin
	}

	switch _, err := req.caller(); err {
	case nil: // the cluster has accounts, so this is an invitation
		return req.addPerson(person, in.DisplayName, invitationLifetime)
	case errNoAccounts: // the creator of the first account uses the link at once
		arrival := req.s.guard.arrival(req.r)
		fromThisMachine := arrival.loopback && !arrival.forwarded
		if !fromAdminSocket(req.r) && !fromThisMachine {
			return out, problem.New(api.CodeForbidden,
				"the first account gets all lists: make it on a machine of the cluster, with 'todod user add'")
		}
		return req.addPerson(person, in.DisplayName, resetLifetime)
	default:
		return out, err
	}
}

// addPerson stores a new person with a one-time link, and then their display name unless it is "".
func (req *request) addPerson(person fsm.Person, displayName string, linkLifetime time.Duration) (out api.Link, err error) {
	dir, err := req.directory()
	if err != nil {
		return out, err
	}
	if err := dir.checkAccountName(person.ID, person.Name); err != nil {
		return out, err
	}
	var setName fsm.SetDisplayName
	if displayName != "" {
		if setName, err = dir.displayNameCommand(person.ID, displayName); err != nil {
			return out, err
		}
	}

	out, err = req.storeWithLink(person, linkLifetime)
	if err != nil || displayName == "" {
		return out, err
	}

	principal := req.principal
	// The first account has just turned authentication on, so the anonymous caller may no longer write.
	if len(dir.people) == 0 {
		principal = fsm.Root
	}
	// A failure is only logged, because an error response would lose the link, which is shown only once.
	if _, err := req.changeAccounts(setName, principal); err != nil {
		req.s.log.Warn("could not store the display name of a new person", "err", err)
	}
	return out, nil
}

// resetPerson revokes all credentials of a person and creates a new link.
func resetPerson(req *request, _ *nothing) (out api.Link, err error) {
	p, err := req.personInPath()
	if err != nil {
		return out, err
	}
	return req.storeWithLink(fsm.Person{ID: p.ID, Name: p.Name}, resetLifetime)
}

// storeWithLink stores a person with the hash of a new one-time code, and returns the link with that code.
func (req *request) storeWithLink(person fsm.Person, lifetime time.Duration) (out api.Link, err error) {
	code := signin.NewSecret()
	person.Link = fsm.HashSecret(code)
	person.LinkEnd = lifetime.Milliseconds()
	res, err := req.changeAccounts(fsm.SetPerson{Person: person}, req.principal)
	if err != nil {
		return out, err
	}
	link := req.address() + "/welcome#" + code
	if pin := req.s.cfg.Pin(); pin != "" && strings.HasPrefix(link, dial.HTTPS) {
		link += "." + pin // 'todo login' verifies the node with this pin
	}
	return api.Link{Person: person.Name, Link: link, Ends: time.UnixMilli(res.Time).Add(lifetime).UTC().Truncate(time.Second)}, nil
}

// patchPerson changes the account name, role or display name of the person in the path. It validates all before it writes.
func patchPerson(req *request, in *api.PersonPatch) (out api.Person, err error) {
	person, err := req.personInPath()
	if err != nil {
		return out, err
	}
	dir, err := req.directory()
	if err != nil {
		return out, err
	}

	change := fsm.Person{ID: person.ID} // has only the fields that change
	if in.Name != nil {
		if change.Name, err = todo.PersonName(*in.Name); err != nil {
			return out, &todo.Invalid{Field: "name", Reason: err.(*todo.Invalid).Reason}
		}
		if err := dir.checkAccountName(person.ID, change.Name); err != nil {
			return out, err
		}
		person.Name = change.Name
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
		person.Role = change.Role
	}

	changes := []fsm.AccountCommand{fsm.SetPerson{Person: change}}
	out = *dir.wirePerson(&person)
	if in.DisplayName != nil {
		setName, err := dir.displayNameCommand(person.ID, *in.DisplayName)
		if err != nil {
			return out, err
		}
		changes = append(changes, setName)
		out.DisplayName = setName.Name
	}

	for _, change := range changes {
		if _, err := req.changeAccounts(change, req.principal); err != nil {
			return out, err
		}
	}
	return out, nil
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
	p, err = req.personNamed(name)
	if err == nil && p.ID == "" {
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
			page.Records[i] = api.AuditRecord{
				ID:     a.Seq,
				Time:   time.UnixMilli(a.Time).UTC(),
				Who:    a.Who,
				Action: a.Action,
				Person: a.Person,
				Of:     a.Of,
			}
		}
		if more {
			page.Next = cursor{epoch: r.Epoch(), queryHash: at.queryHash, id: records[limit-1].Seq}.String()
		}
		return page, nil
	})

var rightNames = map[todo.Right]string{todo.Read: "read", todo.Write: "write", todo.Own: "own"}

var getShares = viewHandler(func(req *request, r *server.Reading) (api.Shares, error) {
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

func (req *request) share(right todo.Right) error {
	name, err := req.nameInPath()
	if err != nil {
		return err
	}
	if right != todo.NoRight && req.lacksAccounts() { // Apply refuses that only from version 4
		return problem.Refusal(fsm.NoAccounts)
	}
	if _, err := req.writeAtPath(todo.Op{Kind: todo.Share, To: name, May: right}); err != nil {
		return err
	}
	return req.sendStatus(http.StatusNoContent)
}

// lacksAccounts reports whether the cluster has no accounts. It asks the leader only if this node knows of none.
func (req *request) lacksAccounts() bool {
	for _, level := range []server.Level{server.Stale, server.Auto} {
		view, err := req.openTimedView(server.ReadOptions{Level: level})
		if err != nil {
			return false // the write reports it
		}
		hasAccounts := view.HasAccounts()
		view.Close()
		if hasAccounts {
			return false
		}
	}
	return true
}
