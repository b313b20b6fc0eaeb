package deliver

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"todod/fsm"
)

// manyReminders returns the largest message that the outbox makes, with 7 reminders left out.
func manyReminders(title string) *fsm.Message {
	return &fsm.Message{ID: message.ID, More: 7, Reminders: slices.Repeat([]fsm.Reminder{{List: "bob", ID: 1, Title: title}}, 200)}
}

// The mock of each service shows a reminder's title unchanged, although it looks like markup, a mention or an encoded
// header.
func TestServicesShowTitlesAsText(t *testing.T) {
	c := newClient(allowPrivate)
	c.Address = func() string { return "https://todo.example.org" }
	titles := []string{"Zähne 🦷", "@everyone <!channel> <@123> &amp;", "# *a* _b_ ~~c~~ ||d|| `e` \\*",
		"1. [bank](https://example.org/a_b)", "- x", "=?utf-8?q?x?=", strings.Repeat("&*", 100)}
	for name, s := range map[string]service{"slack": slack, "discord": discord, "gotify": gotify, "ntfy": ntfyServer} {
		address, shown := s.listen(t, http.StatusBadRequest)
		to := &fsm.Target{Kind: Webhook, Address: address, Secret: NewSecret()}
		if name == "ntfy" {
			to.Kind = Ntfy
		}

		// A message without content greets a new target.
		if err := c.Send(t.Context(), to, &fsm.Message{ID: message.ID}); err != nil || !strings.Contains(*shown, "todod") {
			t.Errorf("%s shows the first message as %q: %v", name, *shown, err)
		}

		for _, title := range titles {
			reminder := fsm.Reminder{List: "ann/R&D 1_2", ID: 7, Title: title}
			err := c.Send(t.Context(), to, &fsm.Message{ID: message.ID, Reminders: []fsm.Reminder{reminder}})
			if want := title + "\nann/R&D 1_2\nhttps://todo.example.org/list/ann%2FR%26D%201_2/7"; err != nil || *shown != want {
				t.Errorf("%s shows %q, want %q: %v", name, *shown, want, err)
			}

			// Of 207 reminders, the service shows those that fit its limit, and the number of the others.
			err = c.Send(t.Context(), to, manyReminders(title))
			listed := strings.Count(*shown, title)
			if err != nil || listed == 0 || !strings.HasSuffix(*shown, fmt.Sprintf("and %d more", 207-listed)) {
				t.Errorf("%s shows 207 reminders as %q: %v", name, *shown, err)
			}
		}
	}
}
