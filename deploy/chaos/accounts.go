package main

import (
	"context"
	"crypto/rand"
	"fmt"
	mathrand "math/rand/v2"
	"net/http"
	"strings"
	"time"
)

// greedy is the account that asks for more than its share. The checks of the other accounts must hold beside it.
const greedy = "max"

// listOwners are the accounts that have books and reminders.
var listOwners = []string{owner, "kim", "lee"}

// listOf returns a name for a list of a person. Requests to that list are sent as that person.
func listOf(person, name string) string { return "of-" + person + "-" + name }

// ownerIn returns the owner of the list that a name, path or title mentions.
func ownerIn(text string) string {
	_, rest, named := strings.Cut(text, "of-")
	if person, _, _ := strings.Cut(rest, "-"); named {
		return person
	}
	return owner
}

const (
	// greedyPause keeps the greedy account's changes small enough to stay in the shared window for some minutes.
	greedyPause = 250 * time.Millisecond
	// greedyStreams is how many streams it opens at once.
	greedyStreams = 30
	// largestPage is more than the API allows a page.
	largestPage = 3 << 20
)

func (l *load) greedyList() string { return listOf(greedy, fmt.Sprint(l.part)) }

func batchOf(first, other string, others int) string {
	return `{"commands":[` + first + strings.Repeat(","+other, others) + `]}`
}

// beGreedy sends expensive and oversized requests until the load ends.
func (l *load) beGreedy() {
	random, list := mathrand.New(mathrand.NewPCG(l.r.opt.seed, 1<<36+uint64(l.part))), l.greedyList()
	anyNode := func() string {
		members := l.r.members()
		return members[random.IntN(len(members))].HTTP
	}

	send := func(addr, method, path, body string, header ...string) (ok bool) {
		l.hushed.RLock()
		defer l.hushed.RUnlock()
		ctx, cancel := context.WithTimeout(context.Background(), tryTimeout)
		defer cancel()

		a, _ := l.web.do(ctx, addr, method, path, body, append(header, "Authorization", l.r.authorization(greedy), "Prefer", "wait=1")...)
		if a.status == http.StatusBadRequest ||
			a.status == http.StatusInternalServerError ||
			len(a.body) > largestPage && strings.Contains(path, "limit=") {
			l.r.violation("%s %.100s by %s: %d with %d bytes: %.200s", method, path, greedy, a.status, len(a.body), a.body)
		}

		if a.status/100 != 2 {
			l.r.count("greedy requests refused", 1)
			return false
		}
		l.r.count("greedy requests served", 1)
		return true
	}

	notes, words := strings.Repeat("слово ", 1400), "y"
	for i := range 50 {
		words += fmt.Sprint("%7C%D1%81", i)
	}
	add, duplicate := `{"op":"add","list":"`+list+`","title":"x"`, `{"op":"copy","list":"`+list+`","id":1,"to":"`+list+`"}`
	wordy := add + `,"notes":"` + notes + `"}`

	// To-do 1 gets 999 subtasks, and 250 others get long notes.
	for i, body := 0, batchOf(add+"}", add+`,"parent_of":0}`, 999); i < 6; i, body = i+1, batchOf(wordy, wordy, 49) {
		for key := rand.Text(); l.ctx.Err() == nil && !send(anyNode(), "POST", "/v1/batch", body, "Idempotency-Key", key); {
			l.r.sleep(greedyPause)
		}
	}

	for ; l.ctx.Err() == nil; l.r.sleep(greedyPause) {
		switch addr := anyNode(); random.IntN(6) {
		case 0:
			if send(addr, "POST", "/v1/batch", batchOf(duplicate, duplicate, 999)) {
				l.r.violation("%s copied a million to-dos in one batch", greedy)
			}
		case 1:
			send(addr, "POST", "/v1/lists/"+list+"/bulk", `{"op":"patch","filter":"id>1240","notes":"`+rand.Text()+notes+`"}`,
				"Idempotency-Key", rand.Text())
		case 2:
			send(addr, "GET", "/v1/entries?filter="+words+"&sort=title", "")
		case 3:
			send(addr, "GET", entriesPath(list)+"?has=notes&limit=1000", "")
		case 4:
			send(addr, "GET", "/v1/lists/"+list+"/export?format=json", "")
		case 5:
			for range greedyStreams {
				l.done.Go(func() { send(addr, "GET", "/v1/events", "") })
			}
		}
	}
}
