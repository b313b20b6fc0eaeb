package household_test

import (
	"fmt"
	"slices"
)

// The household has a second list, for shopping. Its few items come back all the time, so waiting changes often meet those of others.

var groceries = []string{"Butter", "Bread", "Jam"}

// item is a to-do of the shopping list as the household means it.
type item struct {
	id            int64 // the list counts from 1
	name          string
	done, deleted bool
	comments      int
	toggledBy     string // who last completed or reopened it
	toggledAt     int64  // a screen that shows an older rev has not seen that; 0 until the node was asked
}

// itemRow is an item on a screen or at the node. One that waits to be added has the negated number of its change as its ID.
type itemRow struct {
	ID, Rev  int64
	Title    string
	Done     bool
	Comments int `json:"comment_count"`
}

// errand is a waiting change of the shopping list that names an item.
type errand struct {
	id       int64
	suggests bool // it reopens the item
}

// basket is what a person has done to the shopping list since the last delivery.
type basket struct {
	errands  []errand        // those that have not arrived yet
	comments []errand        // suggests: it was written while a suggestion of the item waited
	added    map[int64]*item // by the ID on the person's screen
}

var shoppingActions = []func(s *story, p *person, sees screen){
	(*story).putOnList, (*story).putOnList, (*story).putOnList, (*story).putOnList, (*story).putOnList,
	(*story).buy, (*story).buy, (*story).buy, (*story).buy, (*story).buy, (*story).comment, (*story).deleteDone,
}

func openItems(rows []itemRow) []itemRow {
	return slices.DeleteFunc(slices.Clone(rows), func(r itemRow) bool { return r.Done })
}

// item returns the item that an ID on a person's screen means by now.
func (s *story) item(p *person, id int64) *item {
	if it := p.basket.added[id]; it != nil {
		return it
	}
	return s.items[id-1]
}

// firstTrip begins every story, because chance alone may miss it. Eve shops without a signal, while Ann buys the same at home.
func (s *story) firstTrip() {
	ann, eve := s.people[0], s.people[1]
	put := func(p *person, name string) { s.putTitle(p, s.do(p, "look", nil), name); s.settle(p) }
	buy := func(p *person, name string) {
		rows := openItems(s.do(p, "look", nil).Items)
		s.buyRow(p, rows[slices.IndexFunc(rows, func(r itemRow) bool { return r.Title == name })])
		s.settle(p)
	}
	link := func(online bool) {
		eve.online = online
		s.note("eve: online %v", online)
		s.wake()
		s.settle(eve)
	}
	for _, name := range groceries {
		put(ann, name)
	}
	buy(ann, "Bread")
	link(false)
	buy(eve, "Butter")
	buy(eve, "Jam")
	put(eve, "Bread")
	buy(ann, "Butter")
	put(ann, "Butter")
	buy(ann, "Jam")
	s.deleteDone(ann, screen{})
	link(true)
}

func (s *story) putOnList(p *person, sees screen) { s.putTitle(p, sees, pick(s, groceries)) }

// putTitle types an item that the screen lacks. The page reopens an earlier one, or adds a new one.
func (s *story) putTitle(p *person, sees screen, name string) {
	if slices.ContainsFunc(openItems(sees.Items), func(r itemRow) bool { return r.Title == name }) {
		return
	}
	var id int64
	var reopens bool
	after := s.make(p, "putOnList", object{"name": name}, func(a *answer) {
		p.basket.errands = p.basket.errands[1:]
		if !reopens || s.item(p, id).deleted {
			s.addItem(p, a, name, id)
		} else if it := s.item(p, id); it.done {
			it.done, it.toggledBy, it.toggledAt = false, p.name, 0
		}
	})
	at := slices.IndexFunc(after.Items, func(r itemRow) bool { return r.Title == name && !r.Done })
	if at < 0 || after.Items[at].Comments > 0 {
		s.fail("%s has typed %s, and sees %+v", p.name, name, after.Items)
	}
	id = after.Items[at].ID
	reopens = slices.ContainsFunc(sees.Items, func(r itemRow) bool { return r.ID == id })
	p.basket.errands = append(p.basket.errands, errand{id, reopens})
}

// addItem adds an item, unless the list has its twin and nothing else of the person waits for it.
func (s *story) addItem(p *person, a *answer, name string, id int64) {
	isNeeded := slices.ContainsFunc(p.basket.errands, func(e errand) bool { return e.id == id }) ||
		slices.ContainsFunc(p.basket.comments, func(e errand) bool { return e.id == id && (e.suggests || id < 0) })
	isTwin := func(it *item) bool { return it.name == name && !it.done && !it.deleted && it.comments == 0 }
	if isNeeded || !slices.ContainsFunc(s.items, isTwin) {
		p.basket.added[id] = &item{id: int64(len(s.items) + 1), name: name}
		s.items = append(s.items, p.basket.added[id])
		return
	}
	if a.told == "" {
		s.fail("%s was on the list already, and %s was not told", name, p.name)
	}
	s.note("%s: %s is on the list already", p.name, name)
	a.told = ""
}

func (s *story) buy(p *person, sees screen) {
	if rows := openItems(sees.Items); len(rows) > 0 {
		s.buyRow(p, pick(s, rows))
	}
}

// buyRow ticks an item. The tick does not count if somebody else has put the item on the list again since the screen showed it.
func (s *story) buyRow(p *person, saw itemRow) {
	p.basket.errands = append(p.basket.errands, errand{id: saw.ID})
	s.make(p, "buy", object{"id": saw.ID}, func(a *answer) {
		p.basket.errands = p.basket.errands[1:]
		switch it := s.item(p, saw.ID); {
		case it.done || it.deleted:
		case it.toggledBy == p.name || it.toggledAt <= saw.Rev:
			it.done, it.toggledBy, it.toggledAt = true, p.name, 0
		case a.confirmed:
			s.fail("%s was told that %s is done, but it was put on the list again", p.name, it.name)
		default:
			s.note("%s: the tick of %s is dropped", p.name, it.name)
			a.told = "" // the page may say why
		}
	})
}

func (s *story) comment(p *person, sees screen) {
	if rows := openItems(sees.Items); len(rows) > 0 {
		args := object{"id": pick(s, rows).ID, "value": s.unique("comment ")}
		s.note("%s: comment %v", p.name, args)
		s.do(p, "comment", args)
		id := args["id"].(int64)
		p.basket.comments = append(p.basket.comments, errand{id, slices.Contains(p.basket.errands, errand{id, true})})
	}
}

func (s *story) deleteDone(p *person, _ screen) {
	if !p.online {
		return
	}
	s.note("%s: deleteDone", p.name)
	s.do(p, "deleteDone", nil)
	for _, it := range s.items {
		it.deleted = it.deleted || it.done
	}
}

// deliverComments applies a person's comments, which follow all other changes. Only one on a deleted item needs a question.
func (s *story) deliverComments(p *person, sees screen) {
	needed := 0
	for _, c := range p.basket.comments {
		it := s.item(p, c.id)
		if c.id > 0 && !c.suggests {
			it = s.items[c.id-1] // it was not about the item that a later suggestion has added
		}
		if it.deleted {
			needed++
		} else {
			it.comments++
		}
	}
	if sees.StuckComments != needed {
		s.fail("%s was asked about %d comments, want %d", p.name, sees.StuckComments, needed)
	}
	s.do(p, "discardComments", nil)
	p.basket = basket{added: map[int64]*item{}}
}

// checkShopping compares the node's shopping list with the model, and returns it.
func (s *story) checkShopping() []itemRow {
	var stored struct{ Entries []itemRow }
	s.call(s.people[0], "GET", "/v1/lists/shop/entries?sort=order&limit=1000", nil, &stored)
	var got, want []string
	for _, r := range stored.Entries {
		got = append(got, fmt.Sprintf("%d %s (done %v, %d comments)", r.ID, r.Title, r.Done, r.Comments))
		if int(r.ID) <= len(s.items) && s.items[r.ID-1].toggledBy != "" && s.items[r.ID-1].toggledAt == 0 {
			s.items[r.ID-1].toggledAt = r.Rev
		}
	}
	for _, it := range s.items {
		if !it.deleted {
			want = append(want, fmt.Sprintf("%d %s (done %v, %d comments)", it.id, it.name, it.done, it.comments))
		}
	}
	if !slices.Equal(got, want) {
		s.fail("the shopping list has %q, want %q", got, want)
	}
	return stored.Entries
}
