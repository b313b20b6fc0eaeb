package deliver

import (
	"math"
	"net/http"
	"strings"
	"testing"
	"time"

	"todod/fsm"
)

// Each kind of message is worded in the recipient's language, or in English if this release lacks that language. 26
// December 2026 is a Saturday.
func TestMessagesInThePersonsLanguage(t *testing.T) {
	saturday := fsm.Reminder{List: "home", Title: "Bins", Date: "2026-12-26", Assignee: "eve"}
	turn := fsm.Notice{What: fsm.NoticeAssigned, List: "home", Title: "Bins", Turn: true, Due: fsm.Reminder{Date: "2026-12-26"}}
	done := fsm.Notice{What: fsm.NoticeDone, List: "home", Title: "Milk"}
	late := fsm.Notice{What: fsm.NoticeOverdue, List: "home", Title: "Tax", Date: "2026-03-01"}
	for want, m := range map[string]fsm.Message{
		// A message without content greets a new target.
		"Erinnerungen von todod\nErinnerungen an deine Aufgaben kommen ab jetzt hierher.": {Language: "de"},
		"Bins\nAufgabe von eve, Sa. 26. Dez., home": {
			Language: "de", Reminders: []fsm.Reminder{saturday}},
		"3 Erinnerungen\nBins (Aufgabe von eve, Sa. 26. Dez., home)\nund 2 weitere": {
			Language: "de", Reminders: []fsm.Reminder{saturday}, More: 2},
		"2 Änderungen in deinen Listen\nBins (du bist dran, am Sa. 26. Dez., home)\nMilk (erledigt von einem Admin, home)": {
			Language: "de", Notices: []fsm.Notice{turn, done}},
		"Sa. 26. Dez.: 1 zu tun\nTax (überfällig seit So. 1. März, home)": {
			Language: "de", Notices: []fsm.Notice{late}, Summary: "2026-12-26"},
		"Bins\neve's to-do, Sat 26 Dec, home": {
			Language: "tlh", Reminders: []fsm.Reminder{saturday}}, // of a later release
	} {
		if got := textOf(&m, "").whole(math.MaxInt, verbatim); got != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
}

// The text of a message shows a person's display name, if there is one, escaped for a chat. The JSON fields for
// programs keep the account's name.
func TestPeopleReadDisplayNames(t *testing.T) {
	names := map[string]string{"ann-m": "Ann <!here>"}
	added := func(by string) fsm.Notice {
		return fsm.Notice{What: fsm.NoticeAdded, List: "home", Title: "Milk", By: by}
	}
	notices := &fsm.Message{DisplayNames: names, Notices: []fsm.Notice{added("ann-m"), added("eve")}}
	reminder := &fsm.Message{DisplayNames: names, Reminders: []fsm.Reminder{{List: "home", Title: "Bins", Assignee: "ann-m"}}}
	for want, got := range map[string]string{
		"by Ann <!here>, home":      textOf(notices, "").whole(math.MaxInt, verbatim),
		"by eve, home":              textOf(notices, "").whole(math.MaxInt, verbatim),
		"Ann &lt;!here&gt;'s to-do": chatFieldsOf(textOf(reminder, "")).Text,
		`"by":"ann-m"`:              string(bodyOf(notices, time.Time{}, "", chatFieldsOf(textOf(notices, "")))),
		`"assignee":"ann-m"`:        string(bodyOf(reminder, time.Time{}, "", chatFieldsOf(textOf(reminder, "")))),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

// The texts for ntfy and for chats show a list's title. Links, and a webhook's fields "message" and "list", keep the
// list's name.
func TestPeopleReadListTitles(t *testing.T) {
	s, last := mockTarget(t, http.StatusNoContent)
	c := newClient(allowPrivate)
	titles := map[string]string{"ann/home": "Home & garden"}
	c.Address = func() string { return "https://todo.example.org" }

	for prefix, m := range map[string]*fsm.Message{
		"assigned to you by ann, ": {ListTitles: titles, Notices: []fsm.Notice{assigned}},
		"Sat 26 Dec, ": {ListTitles: titles,
			Reminders: []fsm.Reminder{{List: "ann/home", ID: 7, Title: "Bins", Date: "2026-12-26"}}},
	} {
		for kind, parts := range map[string][]string{
			Ntfy: {prefix + "Home & garden\nhttps://todo.example.org/list/ann%2Fhome/7"},
			Webhook: {`"text":"Bins\n` + prefix + "Home &amp; garden", `"content":"Bins\n` + prefix + "Home & garden",
				`"message":"` + prefix + "ann/home", `"list":"ann/home"`},
		} {
			err := c.Send(t.Context(), &fsm.Target{Kind: kind, Address: s.URL, Secret: NewSecret()}, m)
			for _, want := range parts {
				if err != nil || !strings.Contains(last.body, want) {
					t.Errorf("%s: %s lacks %s: %v", kind, last.body, want, err)
				}
			}
		}
	}
}
