package fsm

import (
	"slices"

	"todod/fsm/internal/rule"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// applyAccounts decodes and applies a command on accounts. A malformed payload fails with ErrDamaged before anything
// changes.
func (r *Replica) applyAccounts(kind machine.Type, in *reader, sender *actor) (Result, error) {
	var apply func() Result
	switch kind {
	case TypePerson:
		p := in.person(in.string())
		keep := r.keptGrants(in)
		apply = func() Result { return r.applyPerson(&p, keep, sender) }
	case TypeSignIn:
		p := SignIn{Credential: in.credential(in.string()), Link: in.string(), Password: in.string(), Name: in.string()}
		p.Purpose = in.purpose()
		apply = func() Result { return r.applySignIn(&p, sender) }
	case TypeSignOut:
		p := SignOut{Hash: in.string(), Person: in.string()}
		apply = func() Result { return r.applySignOut(&p, sender) }
	case TypeSeen:
		apply = func() Result { return r.applySeen(sender) }
	case TypeNote:
		p := Note{Action: in.string(), Of: in.string()}
		apply = func() Result {
			r.audit(sender.id, p.Action, "", p.Of)
			return r.result(todo.OK)
		}
	}

	if in.end() != nil {
		return Result{}, machine.ErrDamaged
	}
	return apply(), nil
}

// applyPerson creates a person, or applies the non-empty fields of update. Admins may do that, and a person's own session
// may change their name and password. A new one-time link revokes all other access of the person. Result.Value then has the
// number of their unconfirmed targets. keep is SetPassword.Keep.
func (r *Replica) applyPerson(update *Person, keep []string, sender *actor) Result {
	person, known := r.rows().person(update.ID)
	isSelf := known && sender.id == person.ID
	setsRole := update.Role != 0
	selfService := isSelf && !setsRole && update.Link == ""
	demotesAdmin := person.Role == Admin && setsRole && update.Role != Admin
	renames := update.Name != "" && update.Name != person.Name
	switch {
	case sender.anonymous() || sender.cred.Token:
		return r.result(Forbidden)
	case !sender.isAdmin() && !selfService:
		return r.result(Forbidden)
	case !known:
		return r.addPerson(update, sender)
	case person.Role == Dismissed:
		return r.result(NoPerson)
	case letsProgramSignIn(&person, update):
		return r.result(IsProgram)
	case update.Role == Program && person.Role != Program:
		return r.result(Forbidden)
	case update.Password != "" && !isSelf: // admins send a link instead
		return r.result(Forbidden)
	case demotesAdmin && r.hasOneAdmin():
		return r.result(LastAdmin)
	// Renames are rate-limited, but a dismissal is never refused for that.
	case renames && update.Role != Dismissed && !r.allowGrant(sender):
		return r.result(TooManyGrants)
	case !r.renamePerson(&person, update.Name, sender):
		return r.result(PersonKnown)
	}

	if update.Password != "" {
		r.endOldAccess(&person, keep, sender)
		person.Password = update.Password
		r.audit(sender.id, AuditPassword, person.ID, "")
	}

	var unconfirmed uint64
	if update.Link != "" {
		r.resetAccess(&person, update)
		r.endHooks(person.ID)
		unconfirmed = r.unconfirmTargets(person.ID)
		r.audit(sender.id, AuditReset, person.ID, "")
		if r.rows().profile(person.ID).Stage == Invited {
			r.invite(person.ID, sender.id) // the maker of the new link becomes the inviter
		}
	}

	if setsRole && update.Role != person.Role {
		r.changeRole(&person, update.Role, sender)
	}

	r.storePerson(&person)
	res := r.result(todo.OK)
	res.Value = unconfirmed
	return res
}

// addPerson creates a person. The first one enables accounts, is an admin, and owns all existing lists.
func (r *Replica) addPerson(request *Person, sender *actor) Result {
	person := Person{ID: request.ID, Role: max(request.Role, Plain), Password: request.Password, Since: r.meta.Time}
	if !sender.hasAccounts() {
		person.Role = Admin
	}
	switch {
	case len(person.ID) != idSize || request.Name == "" || person.Role == Dismissed:
		return r.result(NoPerson)
	case request.Role == Program && !sender.hasAccounts():
		return r.result(FirstIsProgram)
	case letsProgramSignIn(&person, request):
		return r.result(IsProgram)
	case len(r.rows().people()) >= maxPeople:
		return r.result(PeopleFull)
	case !r.renamePerson(&person, request.Name, sender):
		return r.result(PersonKnown)
	}

	if !sender.hasAccounts() {
		r.meta.First = person.ID
		// From version 4 the first person is a newcomer, unless a default reminder was chosen before the accounts.
		if r.follows(rule.FirstPersonIsNewcomer) && r.rows().preference(person.ID, person.ID, DefaultRemind) == "" {
			// A newcomer gets a default reminder with their first push target.
			r.storeProfile(person.ID, Profile{Stage: Newcomer})
		}
	} else if r.meta.has(rule.Invitations) && person.Password == "" && person.Role != Program {
		r.invite(person.ID, sender.id) // without a password, the person has yet to sign in through a link
	}

	if request.Link != "" {
		r.resetAccess(&person, request) // sets the one-time link
	}

	r.storePerson(&person)
	r.audit(sender.id, AuditAdd, person.ID, "")
	return r.result(todo.OK)
}

// renamePerson gives a person a name, unless it is "". It returns false if somebody else has the name.
func (r *Replica) renamePerson(p *Person, name string, sender *actor) bool {
	if name == "" || name == p.Name {
		return true
	}
	if r.rows().personNamed(name) != "" {
		return false
	}
	if p.Name != "" { // a new person has no old name to give up
		r.store.Delete(textKey(tabPersonName, p.Name))
		r.audit(sender.id, AuditRename, p.ID, p.Name)
		r.noteRenaming() // entity tags must change, although a renaming takes no rev
	}
	r.storePersonName(name, p.ID)
	p.Name = name
	return true
}

// resetAccess deletes the password, subject, credentials and public links of p. It replaces the one-time link with
// update.Link, which may be empty.
func (r *Replica) resetAccess(p, update *Person) {
	p.Link, p.LinkEnd = update.Link, r.meta.Time+update.LinkEnd
	p.Password = ""
	r.dropSubject(p.ID)
	r.endLinks(p.ID)
	r.endCredentials(p.ID, func(*Credential) bool { return true })
}

// changeRole gives a person a role, and audits that. A dismissed person loses all access, shares and change hooks.
func (r *Replica) changeRole(p *Person, role Role, sender *actor) {
	p.Role = role
	if role != Dismissed {
		r.audit(sender.id, AuditRole, p.ID, role.String())
		return
	}
	r.resetAccess(p, &Person{})
	for _, listNum := range r.rows().sharedNums(p.ID) {
		r.storeSharing(&todo.Sharing{Num: listNum, Person: p.ID}, "")
	}
	r.endHooks(p.ID)
	r.audit(sender.id, AuditDismiss, p.ID, "")
}

// hasOneAdmin reports whether there is only one admin.
func (r *Replica) hasOneAdmin() bool {
	admins := 0
	for _, p := range r.rows().people() {
		if p.Role == Admin {
			admins++
		}
	}
	return admins == 1
}

// endCredentials revokes the person's credentials that match the predicate.
func (r *Replica) endCredentials(person string, matches func(*Credential) bool) {
	for _, c := range r.rows().credentials(person) {
		if matches(&c) {
			r.endCredential(&c)
		}
	}
}

// applySignIn creates a session or token. The person authenticates with a one-time link, which is consumed, with a password
// hash that the receiving node has checked, or with another session of their own.
func (r *Replica) applySignIn(request *SignIn, sender *actor) Result {
	cred := request.Credential
	now := r.meta.Time
	switch {
	case request.Link != "":
		p, ok := r.rows().personWithLink(request.Link, now)
		if !ok {
			return r.result(LinkInvalid)
		}
		if !r.renamePerson(&p, request.Name, sender) {
			return r.result(PersonKnown)
		}
		p.Link = ""
		p.LinkEnd = 0
		p.Password = request.Password
		r.storePerson(&p)
		r.advanceStage(p.ID, Invited, Newcomer)
		cred.Person = p.ID
	case request.Password != "":
		if p, _ := r.rows().person(cred.Person); p.Password != request.Password {
			return r.result(SignedOut) // the password changed after the receiving node checked it
		}
	case r.rows().isProgram(cred.Person): // addCredential checks the sender
	case sender.cred.Hash == "": // there is no link, no password and no session
		return r.result(SignedOut)
	case sender.cred.Token || sender.id != cred.Person:
		return r.result(Forbidden)
	}

	if cred.Purpose != ForLists && !sender.isAdmin() {
		return r.result(Forbidden)
	}
	if cred.Token && !r.allowGrant(sender) {
		return r.result(TooManyGrants)
	}
	return r.addCredential(&cred, sender)
}

// addCredential stores a new session or token. It replaces the list names in the scope of a token by stored names, and
// refuses a list that the token's holder may not read.
func (r *Replica) addCredential(cred *Credential, sender *actor) Result {
	maker := cred.Person
	if r.rows().isProgram(cred.Person) {
		if !sender.mayGiveProgram(cred) {
			return r.result(IsProgram)
		}
		maker = Root
	}

	holder := actor{rows: r.rows(), firstPerson: r.meta.First, id: cred.Person}
	scope := cred.Lists
	cred.Lists = nil
	for _, list := range scope {
		storedName, right := holder.resolveList(list)
		if right == todo.NoRight {
			return r.result(todo.NoList)
		}
		cred.Lists = append(cred.Lists, storedName)
	}

	now := r.meta.Time
	cred.Since, cred.Used = now, now
	if cred.End != 0 {
		cred.End += now // the command has the lifetime, and the row has the expiry
	}
	if cred.Lists != nil && r.meta.has(rule.TokenRevs) {
		cred.firstRev = r.meta.Rev + 1 // the scope must not reach back to lists that were deleted earlier
	}

	if !r.makeRoomFor(cred) {
		return r.result(TokensFull)
	}

	r.storeCredential(cred)
	if cred.Token {
		r.audit(maker, AuditToken, cred.Person, cred.Name)
	}
	return r.result(todo.OK)
}

// makeRoomFor keeps a person within maxCredentials when a credential is added. It deletes expired credentials and the least
// recently used sessions. It returns false for a token beyond the limit. In version 1 both kinds share one limit.
func (r *Replica) makeRoomFor(added *Credential) bool {
	kept := 0                                                // of the same kind
	for i, old := range r.rows().credentials(added.Person) { // most recently used first
		beyondJointLimit := !r.follows(rule.SeparateTokenLimit) && i >= maxCredentials-1
		switch {
		case r.isSpent(&old), beyondJointLimit:
			r.endCredential(&old)
		case old.Token != added.Token: // sessions and tokens are counted apart
		case kept < maxCredentials-1: // one place stays free for the added credential
			kept++
		case added.Token: // a valid token is never evicted, but a session is
			return false
		default:
			r.endCredential(&old)
		}
	}
	return true
}

// applySignOut revokes one credential (Hash), all credentials and links of one person (Person), or with neither field those
// of everybody, together with the cluster's join tokens and secrets. People may revoke their own, and admins anybody's.
func (r *Replica) applySignOut(request *SignOut, sender *actor) Result {
	person := request.Person
	cred, known := r.rows().credential(request.Hash)
	if request.Hash != "" {
		person = cred.Person
	}
	tokenEndsOthers := sender.cred.Token && sender.cred.Hash != request.Hash // a token may revoke only itself
	own := person != "" && sender.id == person && !tokenEndsOthers

	switch {
	case request.Hash != "" && !known:
		return r.result(todo.OK) // already revoked
	case sender.anonymous() || !own && !adminSessions.includes(sender):
		return r.result(Forbidden)
	case request.Hash != "":
		r.endCredential(&cred)
		if cred.Token {
			r.audit(sender.id, AuditEnd, person, cred.Name)
		}
		return r.result(todo.OK)
	}

	people := r.rows().people()
	if person == "" {
		for _, t := range r.rows().joinTokens() {
			t.Nodes = 0 // no uses remain
			r.storeToken(t)
		}
		for _, key := range r.rows().Keys(string(tabSecret), prefixEnd(string(tabSecret)), maxSecretKeys) {
			// The nodes make new secrets. SecretNames holds the cluster's host names, which are not secret and stay.
			if key != textKey(tabSecret, SecretNames) {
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
	r.audit(sender.id, AuditEndAll, person, "")
	return r.result(todo.OK)
}

// applySeen records that the principal was used.
func (r *Replica) applySeen(sender *actor) Result {
	if sender.cred.Hash != "" {
		sender.cred.Used = r.meta.Time
		r.storeCredential(&sender.cred)
	}
	return r.result(todo.OK)
}
