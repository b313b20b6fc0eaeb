package fsm

import (
	"slices"

	"todod/fsm/boltstore"
	"todod/fsm/internal/rule"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// MakeLink is the payload of TypeMakeLink. The receiving node limits the texts and the number of lists.
type MakeLink struct {
	Hash, Name, Filter string
	Feed, Notes        bool
	Lasts              int64    // ms; 0 for ever
	Lists              []string // as the sender calls them; exactly one unless it is a feed
}

// Command implements AccountCommand.
func (p MakeLink) Command(principal string) machine.Command {
	b := appendBool(appendBool(appendBytes(appendBytes(appendBytes(nil, p.Hash), p.Name), p.Filter), p.Feed), p.Notes)
	b = appendUvarints(b, uint64(p.Lasts), uint64(len(p.Lists)))
	for _, list := range p.Lists {
		b = appendBytes(b, list)
	}
	return machine.Command{Type: TypeMakeLink, Version: 2, Principal: principal, Payload: b}
}

func (r *reader) makeLink() MakeLink {
	p := MakeLink{Hash: r.string(), Name: r.string(), Filter: r.string(), Feed: r.bool(), Notes: r.bool(), Lasts: r.int()}
	p.Lists = make([]string, r.count(1))
	for i := range p.Lists {
		p.Lists[i] = r.string()
	}
	return p
}

// EndLink is the payload of TypeEndLink. It revokes a link of a list, or a feed if List is "".
type EndLink struct{ List, ID string }

// Command implements AccountCommand.
func (p EndLink) Command(principal string) machine.Command {
	payload := appendBytes(nil, p.List)
	payload = appendBytes(payload, p.ID)
	return machine.Command{Type: TypeEndLink, Version: 2, Principal: principal, Payload: payload}
}

// checkSession returns todo.OK unless the actor is signed out or has only a token.
func (a *actor) checkSession() todo.Code {
	if a.cred.Token {
		return Forbidden
	}
	return a.checkWriter()
}

// authorizeExistingList returns a list that exists and to which the actor has a right, under its stored name.
func (a *actor) authorizeExistingList(listName string, needs todo.Right) (todo.List, todo.Code) {
	stored, code := a.authorizeList(listName, needs)
	l := a.rows.list(stored)
	if code == todo.OK && l.Num == noList {
		code = todo.NoList
	}
	return l, code
}

// applyMakeLink creates a public link to one list, which the sender must own, or a calendar feed of lists that the sender
// may read. It needs a session, not a token.
func (r *Replica) applyMakeLink(request MakeLink, sender *actor) Result {
	if code := sender.checkSession(); code != todo.OK {
		return r.result(code)
	}
	if !request.Feed && len(request.Lists) != 1 { // a public page shows exactly one list
		return r.result(todo.NoList)
	}

	link := PublicLink{
		Hash:   request.Hash,
		Person: sender.personID(),
		Feed:   request.Feed,
		Name:   request.Name,
		Notes:  request.Notes,
		Filter: request.Filter,
		Made:   r.meta.Time,
	}
	if request.Lasts != 0 {
		link.End = link.Made + request.Lasts
	}

	needs := todo.Own
	if link.Feed {
		needs = todo.Read
	}
	for _, listName := range request.Lists {
		l, code := sender.authorizeExistingList(listName, needs)
		if code != todo.OK {
			return r.result(code)
		}
		if ref := (listRef{l.Identity, l.Name}); !slices.Contains(link.lists, ref) {
			link.lists = append(link.lists, ref)
		}
	}

	if !r.allowGrant(sender) {
		return r.result(TooManyGrants)
	}
	if code := r.makeRoomForLink(&link); code != todo.OK {
		return r.result(code)
	}

	r.storeLink(&link)
	r.store.Put(ownLinkKey(link.Person, link.Hash), boltstore.NewRow(0))
	if link.Feed {
		r.audit(sender.id, AuditFeed, "", link.Name)
	} else {
		r.audit(sender.id, AuditLink, "", link.lists[0].name)
	}
	return r.result(todo.OK)
}

// makeRoomForLink deletes the expired links of the person who adds a link or feed. It returns a refusal if the person or
// the list is at a limit. At the person's limit it first deletes links whose lists no longer exist.
func (r *Replica) makeRoomForLink(added *PublicLink) todo.Code {
	var links []PublicLink
	feeds := 0
	linksToList := 0
	for _, old := range r.rows().publicLinks(added.Person) {
		switch {
		case old.expired(r.meta.ageTime(r.meta.Time)) && r.meta.hasOutlived(old.Made, old.End-old.Made):
			r.dropLink(&old)
		case old.Feed:
			feeds++
		default:
			links = append(links, old)
			if !added.Feed && old.lists[0].identity == added.lists[0].identity {
				linksToList++
			}
		}
	}

	// From version 3 a list's limit covers the links of all makers, such as other admins, so count again.
	if r.follows(rule.LinksBelongToLists) && !added.Feed {
		others := r.sender.linksTo([]todo.List{r.rows().list(added.lists[0].name)})
		linksToList = len(slices.DeleteFunc(others, func(old PublicLink) bool { return old.expired(r.meta.Time) }))
	}

	switch {
	case added.Feed && feeds >= MaxFeeds:
		return FeedsFull
	case added.Feed:
		return todo.OK
	case linksToList >= MaxListLinks:
		return LinksFull
	case len(links) >= maxOwnLinks && !r.dropOrphans(links):
		return LinksFull
	}
	return todo.OK
}

// dropOrphans deletes the links whose lists were deleted permanently. It reports whether there were any.
func (r *Replica) dropOrphans(links []PublicLink) (dropped bool) {
	refs := make([]listRef, len(links))
	for i := range links {
		refs[i] = links[i].lists[0]
	}
	found := r.rows().locateLists(refs)
	for i := range links {
		if found[refs[i].identity] == "" {
			r.dropLink(&links[i])
			dropped = true
		}
	}
	return dropped
}

// applyEndLink revokes a public link to a list that the sender owns, or one of the sender's feeds if the request names
// no list.
func (r *Replica) applyEndLink(request EndLink, sender *actor) Result {
	code := sender.checkSession()
	storedName := ""
	if code == todo.OK && request.List != "" {
		storedName, code = sender.authorizeList(request.List, todo.Own)
	}
	if code != todo.OK {
		return r.result(code)
	}

	links := sender.feeds()
	lists := sender.managedLists(storedName) // the live list and, from version 3, deleted lists of that name
	if request.List != "" {
		links = sender.linksTo(lists)
		if len(lists) == 0 {
			return r.result(todo.NoList)
		}
	}

	i := slices.IndexFunc(links, func(p PublicLink) bool { return p.ID() == request.ID })
	switch {
	case i < 0:
		return r.result(NoLink)
	case links[i].Feed:
		r.audit(sender.id, AuditEndFeed, "", links[i].Name)
	default:
		r.audit(sender.id, AuditEndLink, "", storedName)
	}

	r.dropLink(&links[i])
	return r.result(todo.OK)
}
