package fsm

// An account with the role Program belongs to a program. It has no password, one-time link, subject or session, and it is
// never an admin or an assignee. Only Root makes its tokens. No person ever gets the role, so Root cannot make a token
// that acts as a person.

// programsAt is the cluster version that the role Program needs.
const programsAt = 9

func (r rows) isProgram(id string) bool {
	p, _ := r.person(id)
	return p.Role == Program
}

// hasPrograms reports whether any account has the role Program.
func (r rows) hasPrograms() (found bool) {
	r.Scan(string(tabPerson), prefixEnd(string(tabPerson)), func(key string, payload []byte) bool {
		found = decodePerson(key, payload).Role == Program
		return !found
	})
	return found
}

// letsProgramSignIn reports whether an update would give a program's account a way to sign in, or the role of a person.
func letsProgramSignIn(account, update *Person) bool {
	if account.Role != Program {
		return false
	}
	return update.Password != "" || update.Link != "" || update.Role == Plain || update.Role == Admin
}

// mayGiveProgram reports whether the actor may give a credential to a program.
func (a *actor) mayGiveProgram(cred *Credential) bool {
	return a.id == Root && cred.Token && cred.Purpose == ForLists
}
