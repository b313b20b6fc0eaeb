package fsm

import (
	"cmp"
	"runtime/debug"
	"slices"

	"todod/fsm/internal/rule"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// A grant is a token, a feed or a public link. Any session can make one, a stolen one too. So a new password ends the person's
// grants, except those that the person chooses to keep. The last use of each helps with that choice.

// SetPassword is a payload of TypePerson. It changes the password of the sender, and ends their other sessions and their grants.
type SetPassword struct {
	Person   string   // ID
	Password string   // as in Person
	Keep     []string // the hashes of the grants that stay
}

// Command implements AccountCommand.
func (p SetPassword) Command(principal string) machine.Command {
	c := SetPerson{Person{ID: p.Person, Password: p.Password}}.Command(principal)
	for _, hash := range p.Keep {
		c.Version = uint8(rule.PasswordEndsGrants)
		c.Payload = appendBytes(c.Payload, hash)
	}
	return c
}

// keptGrants reads SetPassword.Keep, which is the rest of a payload.
func (r *Replica) keptGrants(in *reader) (hashes []string) {
	for r.follows(rule.PasswordEndsGrants) && len(in.unread) > 0 && !in.malformed {
		hashes = append(hashes, in.string())
	}
	return hashes
}

// endOldAccess ends what somebody may have got with the password that the sender is about to replace. keep has the hashes of the
// grants that stay.
func (r *Replica) endOldAccess(person *Person, keep []string, sender *actor) {
	endsGrants := r.follows(rule.PasswordEndsGrants)
	if endsGrants && person.Password == "" { // a first password replaces none
		return
	}

	ends := func(hash string) bool { return endsGrants && !slices.Contains(keep, hash) }
	r.endCredentials(person.ID, func(c *Credential) bool {
		if c.Token {
			return ends(c.Hash)
		}
		return c.Hash != sender.cred.Hash
	})
	for _, link := range r.rows().publicLinks(person.ID) {
		if ends(link.Hash) {
			r.dropLink(&link)
		}
	}
	r.askToReviewTargets(sender)
}

// PasswordEndsGrants reports whether the cluster's version lets a new password end grants.
func (v *View) PasswordEndsGrants() bool { return v.viewer.follows(rule.PasswordEndsGrants) }

// OwnLinks returns the unexpired feeds and public links that the view's principal has made, oldest first.
func (v *View) OwnLinks() []PublicLink {
	defer v.guard(debug.SetPanicOnFault(true))
	all := v.rows.publicLinks(v.viewer.personID())
	all = slices.DeleteFunc(all, func(p PublicLink) bool { return p.expired(v.now) })
	slices.SortStableFunc(all, func(a, b PublicLink) int { return cmp.Compare(a.Made, b.Made) })
	return all
}

// LinkSeen is the payload of TypeLinkSeen. It records that a feed or public link was used. See View.NeedsLinkSeen.
type LinkSeen struct{ Hash string }

// Command implements AccountCommand.
func (p LinkSeen) Command(principal string) machine.Command {
	c := NewCommand(TypeLinkSeen, appendBytes(nil, p.Hash))
	c.Principal = principal
	return c
}

// NeedsLinkSeen reports whether it is time to send LinkSeen for a link that is being used.
func (v *View) NeedsLinkSeen(p *PublicLink) bool {
	return v.meta.has(rule.RecordedUses) && v.now-p.Used >= seenEvery
}

func applyLinkSeen(r *Replica, in *reader, _ *actor) Result {
	if link, exists := r.rows().publicLink(in.string()); exists {
		link.Used = r.meta.Time
		r.storeLink(&link)
	}
	return r.result(todo.OK)
}
