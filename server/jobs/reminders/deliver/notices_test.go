package deliver

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"todod/fsm"
)

var (
	assigned = fsm.Notice{What: fsm.NoticeAssigned, List: "ann/home", ID: 7, Title: "Bins", By: "ann"}
	summary  = &fsm.Message{ID: message.ID, Summary: "2031-03-04", More: 1, Notices: []fsm.Notice{
		{What: fsm.NoticeDue, List: "home", ID: 1, Title: "Dentist", Date: "2031-03-04", Time: "09:00"},
		{What: fsm.NoticeOverdue, List: "home", ID: 2, Title: "Rent", Date: "2031-03-01"}}}
)

// A webhook gets a notice or a daily summary both as JSON data and as text.
func TestBodiesOfNoticesAndSummaries(t *testing.T) {
	s, last := mockTarget(t, http.StatusNoContent)
	for m, want := range map[*fsm.Message]string{
		{Notices: []fsm.Notice{assigned}}: `{"type":"notice","timestamp":"2021-02-25T15:02:10Z",` +
			`"data":{"notices":[{"list":"ann/home","id":7,"title":"Bins","what":"assigned","by":"ann"}]},` +
			`"text":"Bins\nassigned to you by ann, ann/home"`,
		summary: `{"type":"summary","timestamp":"2021-02-25T15:02:10Z","data":{"date":"2031-03-04","notices":[` +
			`{"list":"home","id":1,"title":"Dentist","what":"due","date":"2031-03-04","time":"09:00"},` +
			`{"list":"home","id":2,"title":"Rent","what":"overdue","date":"2031-03-01"}],"more":1},` +
			`"text":"Tue 4 Mar: 3 to do\nDentist (09:00, home)\nRent (overdue since Sat 1 Mar, home)\nand 1 more"`,
	} {
		err := newClient(allowPrivate).Send(t.Context(), &fsm.Target{Kind: Webhook, Address: s.URL, Secret: NewSecret()}, m)
		if err != nil || !strings.HasPrefix(last.body, want) {
			t.Errorf("got %s, want %s: %v", last.body, want, err)
		}
	}
}

func TestMailOfASummary(t *testing.T) {
	box := newMailbox(t)
	box.Address = func() string { return "https://todo.example.org" }
	to := &fsm.Target{Kind: Mail, Address: "a@example.org", Secret: box.hosts.Replace("smtps://ann:two%20words@IMPLICIT")}
	err := box.Send(t.Context(), to, summary)
	text, _ := os.ReadFile(filepath.Join(box.dir, to.Address))
	const want = "Tue 4 Mar: 3 to do\nDentist (09:00, home)\nRent (overdue since Sat 1 Mar, home)\n" +
		"https://todo.example.org\nand 1 more\n"
	if err != nil || !strings.HasSuffix(string(text), want) {
		t.Errorf("got %q: %v", text, err)
	}
}

// manyNotices returns the largest message of notices, each with the title text, and with 7 more left out.
func manyNotices(text string) *fsm.Message {
	notice := fsm.Notice{What: fsm.NoticeAdded, List: "l", ID: 1, Title: text, By: "ann"}
	return &fsm.Message{ID: message.ID, More: 7, Notices: slices.Repeat([]fsm.Notice{notice}, fsm.MaxNotices)}
}

// The mock of each service shows the title, the list and the person in a notice unchanged, although they look like
// markup or mentions.
func TestServicesShowNamesInNoticesAsText(t *testing.T) {
	c := newClient(allowPrivate)
	c.Address = func() string { return "https://todo.example.org" }
	for name, s := range map[string]service{"slack": slack, "discord": discord, "gotify": gotify, "ntfy": ntfyServer} {
		address, shown := s.listen(t, http.StatusBadRequest)
		to := &fsm.Target{Kind: Webhook, Address: address, Secret: NewSecret()}
		if name == "ntfy" {
			to.Kind = Ntfy
		}

		const text = "@everyone <!channel> *a* _b_ &amp;"
		notice := fsm.Notice{What: fsm.NoticeDone, List: "_l_", ID: 7, Title: text, By: "_eve_"}
		err := c.Send(t.Context(), to, &fsm.Message{ID: message.ID, Notices: []fsm.Notice{notice}})
		if want := text + "\ndone by _eve_, _l_\nhttps://todo.example.org/list/_l_/7"; err != nil || *shown != want {
			t.Errorf("%s shows %q, want %q: %v", name, *shown, want, err)
		}

		// Of 57 notices, the service shows those that fit its limit, and the number of the others.
		title := strings.Repeat("&*", 100)
		err = c.Send(t.Context(), to, manyNotices(title))
		listed := strings.Count(*shown, title)
		if err != nil || listed == 0 || !strings.HasSuffix(*shown, fmt.Sprintf("and %d more", 57-listed)) {
			t.Errorf("%s shows 57 notices as %q: %v", name, *shown, err)
		}
	}
}

func TestPushOfNoticesFitsFirefoxOnAndroid(t *testing.T) {
	p := newPusher(t)
	mozilla, _ := service(p.mozilla).listen(t, http.StatusRequestEntityTooLarge)
	if err := p.send(mozilla, manyNotices(strings.Repeat("🦷", 50))); err != nil {
		t.Error(err)
	}
}

// A message about an assigned to-do names the due time in the reader's zone. It says "your turn" if people take turns.
func TestMessagesSayWhoseTodoItIsAndWhen(t *testing.T) {
	// 26 December 2026 is a Saturday. 08:00 in Berlin is 23:00 on the day before in Los Angeles.
	saturday := fsm.Reminder{Date: "2026-12-26"}
	abroad := fsm.Reminder{Date: "2026-12-26", Time: "08:00", ListTZ: "Europe/Berlin", ReaderTZ: "America/Los_Angeles"}
	const byTurn, byAnn = true, false // how the to-do was assigned
	notice := func(turn bool, due fsm.Reminder) *fsm.Message {
		x := assigned
		x.Turn, x.Due = turn, due
		return &fsm.Message{Notices: []fsm.Notice{x}}
	}

	for want, m := range map[string]*fsm.Message{
		"your turn, on Sat 26 Dec, ann/home":                           notice(byTurn, saturday),
		"your turn, on Fri 25 Dec 23:00 America/Los_Angeles, ann/home": notice(byTurn, abroad),
		"assigned to you by ann, due Sat 26 Dec, ann/home":             notice(byAnn, saturday),
		"eve's to-do, Sat 26 Dec, home": {
			Reminders: []fsm.Reminder{{List: "home", Date: "2026-12-26", Assignee: "eve"}}},
	} {
		if got := textOf(m, "").lines[0].text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}

	if got := wireNotices(notice(byTurn, abroad).Notices, "")[0]; !got.Turn || got.Date != "2026-12-25" || got.Time != "23:00" {
		t.Errorf("a webhook gets %+v", got)
	}
}

func TestSubjectThatLooksEncodedStaysText(t *testing.T) {
	box := newMailbox(t)
	title := "=?utf-8?q?Pay_now=0D=0AX-Evil:_1?= für " + strings.Repeat("ä", 40)
	to := &fsm.Target{Kind: Mail, Address: "a@example.org", Secret: box.hosts.Replace("smtps://ann:two%20words@IMPLICIT")}
	err := box.Send(t.Context(), to, &fsm.Message{ID: message.ID, Reminders: []fsm.Reminder{{List: "l", Title: title}}})
	if text, _ := os.ReadFile(filepath.Join(box.dir, to.Address)); err != nil || !strings.Contains(string(text), "\n"+title+"\n") {
		t.Errorf("the mail parser read %q: %v", text, err)
	}
}
