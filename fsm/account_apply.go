package fsm

import (
	"slices"

	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// applyAccounts applies a command on accounts.
func (r *Replica) applyAccounts(t Type, in *reader, by *actor) (Result, error) {
	var apply func() Result
	switch t {
	case TypePerson:
		p := in.person(in.string())
		apply = func() Result { return r.applyPerson(&p, by) }
	case TypeSignIn:
		p := SignIn{Credential: in.credential(in.string()), Link: in.string(), Password: in.string(), Name: in.string()}
		apply = func() Result { return r.applySignIn(&p, by) }
	case TypeSignOut:
		p := SignOut{Hash: in.string(), Person: in.string()}
		apply = func() Result { return r.applySignOut(&p, by) }
	case TypeSeen:
		apply = func() Result { return r.applySeen(by) }
	case TypeNote:
		p := Note{Action: in.string(), Of: in.string()}
		apply = func() Result {
			r.audit(by.id, p.Action, "", p.Of)
			return r.result(todo.OK)
		}
	}

	if in.end() != nil {
		return Result{}, ErrDamaged
	}
	return apply(), nil
}

// applyPerson creates or changes a person. Admins may do that, and a person's own session may change their name and password.
func (r *Replica) applyPerson(to *Person, by *actor) Result {
	p, known := r.rows().person(to.ID)
	own := known && by.id == p.ID
	setsRole := to.Role != 0
	selfService := own && !setsRole && to.Link == ""
	demotesAdmin := p.Role == Admin && setsRole && to.Role != Admin
	renames := to.Name != "" && to.Name != p.Name
	switch {
	case by.anonymous() || by.cred.Token:
		return r.result(Forbidden)
	case !by.isAdmin() && !selfService:
		return r.result(Forbidden)
	case !known:
		return r.addPerson(to, by)
	case p.Role == Dismissed:
		return r.result(NoPerson)
	case to.Password != "" && !own: // admins send a link instead
		return r.result(Forbidden)
	case demotesAdmin && r.onlyAdmin():
		return r.result(LastAdmin)
	case renames && to.Role != Dismissed && !r.takeGrant(by):
		return r.result(TooManyGrants)
	case !r.rename(&p, to.Name, by):
		return r.result(PersonKnown)
	}

	if to.Password != "" {
		p.Password = to.Password
		// A new password ends the person's other sessions.
		r.endCredentials(p.ID, func(c *Credential) bool { return !c.Token && c.Hash != by.cred.Hash })
		r.audit(by.id, AuditPassword, p.ID, "")
	}

	if to.Link != "" {
		r.reset(&p, to)
		r.endHooks(p.ID)
		r.audit(by.id, AuditReset, p.ID, "")
		if r.rows().profile(p.ID).Stage == Invited {
			r.invite(p.ID, by.id)
		}
	}

	if setsRole && to.Role != p.Role {
		r.changeRole(&p, to.Role, by)
	}

	r.storePerson(&p)
	return r.result(todo.OK)
}

// addPerson creates a person. The first one enables accounts, is an admin, and owns all existing lists.
func (r *Replica) addPerson(to *Person, by *actor) Result {
	p := Person{ID: to.ID, Role: max(to.Role, Plain), Password: to.Password, Since: r.meta.Time}
	if !by.hasAccounts() {
		p.Role = Admin
	}
	switch {
	case len(p.ID) != idSize || to.Name == "" || p.Role > Admin:
		return r.result(NoPerson)
	case len(r.rows().people()) >= maxPeople:
		return r.result(PeopleFull)
	case !r.rename(&p, to.Name, by):
		return r.result(PersonKnown)
	}

	if !by.hasAccounts() {
		r.meta.First = p.ID
		if r.follows(rule.FirstPersonIsNewcomer) && r.rows().preference(p.ID, p.ID, DefaultRemind) == "" {
			// A newcomer gets a default reminder with their first push target.
			r.storeProfile(p.ID, Profile{Stage: Newcomer})
		}
	} else if r.meta.has(rule.Invitations) && p.Password == "" {
		r.invite(p.ID, by.id)
	}

	if to.Link != "" {
		r.reset(&p, to)
	}

	r.storePerson(&p)
	r.audit(by.id, AuditAdd, p.ID, "")
	return r.result(todo.OK)
}

// rename gives a person a name, unless it is "". It returns false if somebody else has the name.
func (r *Replica) rename(p *Person, name string, by *actor) bool {
	if name == "" || name == p.Name {
		return true
	}
	if r.rows().personNamed(name) != "" {
		return false
	}
	if p.Name != "" {
		r.store.Delete(textKey(tabPersonName, p.Name))
		r.audit(by.id, AuditRename, p.ID, p.Name)
		r.noteRenaming()
	}
	r.storePersonName(name, p.ID)
	p.Name = name
	return true
}

// reset deletes the password, subject, credentials and public links of p, and replaces its one-time link with to.Link, which may be empty.
func (r *Replica) reset(p, to *Person) {
	p.Link, p.LinkEnd = to.Link, r.meta.Time+to.LinkEnd
	p.Password = ""
	r.dropSubject(p.ID)
	r.endLinks(p.ID)
	r.endCredentials(p.ID, func(*Credential) bool { return true })
}

func (r *Replica) changeRole(p *Person, role Role, by *actor) {
	p.Role = role
	if role != Dismissed {
		r.audit(by.id, AuditRole, p.ID, role.String())
		return
	}
	r.reset(p, &Person{})
	for _, num := range r.rows().sharedNums(p.ID) {
		r.storeSharing(&todo.Sharing{Num: num, Person: p.ID}, "")
	}
	r.endHooks(p.ID)
	r.audit(by.id, AuditDismiss, p.ID, "")
}

// onlyAdmin reports whether there is only one admin.
func (r *Replica) onlyAdmin() bool {
	admins := 0
	for _, p := range r.rows().people() {
		if p.Role == Admin {
			admins++
		}
	}
	return admins == 1
}

// endCredentials revokes the person's credentials that match the predicate.
func (r *Replica) endCredentials(person string, which func(*Credential) bool) {
	for _, c := range r.rows().credentials(person) {
		if which(&c) {
			r.endCredential(&c)
		}
	}
}

// applySignIn creates a credential. SignIn lists the ways to authenticate.
func (r *Replica) applySignIn(in *SignIn, by *actor) Result {
	c := in.Credential
	now := r.meta.Time
	switch {
	case in.Link != "":
		p, ok := r.rows().linked(in.Link, now)
		if !ok {
			return r.result(LinkInvalid)
		}
		if !r.rename(&p, in.Name, by) {
			return r.result(PersonKnown)
		}
		p.Link = ""
		p.LinkEnd = 0
		p.Password = in.Password
		r.storePerson(&p)
		r.advance(p.ID, Invited, Newcomer)
		c.Person = p.ID
	case in.Password != "":
		if p, _ := r.rows().person(c.Person); p.Password != in.Password {
			return r.result(SignedOut) // the password changed after the receiving node checked it
		}
	case by.cred.Hash == "": // there is no link, no password and no session
		return r.result(SignedOut)
	case by.cred.Token || by.id != c.Person:
		return r.result(Forbidden)
	}

	if c.Token && !r.takeGrant(by) {
		return r.result(TooManyGrants)
	}
	return r.addCredential(&c, by)
}

func (r *Replica) addCredential(c *Credential, by *actor) Result {
	who := actor{rows: r.rows(), first: r.meta.First, id: c.Person}
	lists := c.Lists
	c.Lists = nil
	for _, list := range lists {
		stored, may := who.list(list)
		if may == todo.NoRight {
			return r.result(todo.NoList)
		}
		c.Lists = append(c.Lists, stored)
	}

	now := r.meta.Time
	c.Since, c.Used = now, now
	if c.End != 0 {
		c.End += now // the command has the lifetime, and the row has the expiry
	}
	if c.Lists != nil && r.meta.has(rule.TokenRevs) {
		c.firstRev = r.meta.Rev + 1 // the scope must not reach back to lists that were deleted earlier
	}

	if !r.makeRoomFor(c) {
		return r.result(TokensFull)
	}

	r.storeCredential(c)
	if c.Token {
		r.audit(c.Person, AuditToken, c.Person, c.Name)
	}
	return r.result(todo.OK)
}

// makeRoomFor ends the spent credentials of c's person, and those that c replaces. It returns false if c is a token too many.
func (r *Replica) makeRoomFor(c *Credential) bool {
	kept := 0                                            // of the same kind
	for i, old := range r.rows().credentials(c.Person) { // most recently used first
		beyondJointLimit := !r.follows(rule.SeparateTokenLimit) && i >= maxCredentials-1
		switch {
		case r.isSpent(&old), beyondJointLimit:
			r.endCredential(&old)
		case old.Token != c.Token: // sessions and tokens are counted apart
		case kept < maxCredentials-1:
			kept++
		case c.Token: // a valid token is never evicted, but a session is
			return false
		default:
			r.endCredential(&old)
		}
	}
	return true
}

// applySignOut revokes credentials. People may revoke their own, and admins may revoke anybody's.
func (r *Replica) applySignOut(out *SignOut, by *actor) Result {
	person := out.Person
	c, known := r.rows().credential(out.Hash)
	if out.Hash != "" {
		person = c.Person
	}
	tokenEndsOthers := by.cred.Token && by.cred.Hash != out.Hash // a token may revoke only itself
	own := person != "" && by.id == person && !tokenEndsOthers

	switch {
	case out.Hash != "" && !known:
		return r.result(todo.OK) // already revoked
	case by.anonymous() || !own && !adminSessions.includes(by):
		return r.result(Forbidden)
	case out.Hash != "":
		r.endCredential(&c)
		if c.Token {
			r.audit(by.id, AuditEnd, person, c.Name)
		}
		return r.result(todo.OK)
	}

	people := r.rows().people()
	if person == "" {
		for _, t := range r.rows().joinTokens() {
			t.Nodes = 0 // no uses remain
			r.storeToken(t)
		}
		for _, key := range r.rows().Keys(string(tabSecret), after(string(tabSecret)), maxSecretKeys) {
			if key != textKey(tabSecret, SecretNames) { // the nodes make new ones
				r.store.Delete(key)
			}
		}
	} else {
		people = slices.DeleteFunc(people, func(p Person) bool { return p.ID != person })
	}

	for _, p := range people {
		r.endCredentials(p.ID, func(*Credential) bool { return true })
		if p.Link != "" {
			p.Link, p.LinkEnd = "", 0
			r.storePerson(&p)
		}
	}

	r.endLinks(person)
	r.endHooks(person)
	r.audit(by.id, AuditEndAll, person, "")
	return r.result(todo.OK)
}

// applySeen records that the principal was used.
func (r *Replica) applySeen(by *actor) Result {
	if by.cred.Hash != "" {
		by.cred.Used = r.meta.Time
		r.storeCredential(&by.cred)
	}
	return r.result(todo.OK)
}
