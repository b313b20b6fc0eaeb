package deliver

import (
	"context"
	"fmt"
	"mime"
	"net/http"
	"strings"
	"time"

	"todod/fsm"
)

// texts formats a message as a human-readable title and body.
func texts(m *fsm.Message) (title, body string) {
	switch n := uint64(len(m.Reminders)) + m.More; n {
	case 0:
		return "Reminders from todod", "Reminders of your to-dos come here from now on."
	case 1:
		r := &m.Reminders[0]
		return r.Title, about(r)
	default:
		lines := make([]string, 0, n+1)
		for i := range m.Reminders {
			lines = append(lines, m.Reminders[i].Title+" ("+about(&m.Reminders[i])+")")
		}
		if m.More > 0 {
			lines = append(lines, fmt.Sprintf("and %d more", m.More))
		}
		return fmt.Sprintf("%d reminders", n), strings.Join(lines, "\n")
	}
}

// about formats a to-do's due time and list.
func about(r *fsm.Reminder) string {
	parts := make([]string, 0, 4)
	if day, err := time.Parse(time.DateOnly, r.Date); err == nil {
		parts = append(parts, day.Format("Mon 2 Jan"))
	}
	for _, part := range []string{r.Time, r.TZ} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	return strings.TrimPrefix(strings.Join(parts, " ")+", "+r.List, ", ")
}

// ntfy publishes a message. The secret is an access token, "" for a topic that everybody may write to.
func (c *Client) ntfy(ctx context.Context, t *fsm.Target, m *fsm.Message) error {
	title, body := texts(m)
	header := http.Header{
		"Content-Type":  {"text/plain; charset=utf-8"},
		"Title":         {mime.BEncoding.Encode("utf-8", title)},
		"Tags":          {"bell"},
		"X-Sequence-Id": {m.ID}, // a second attempt replaces the notification of the first
	}
	if t.Secret != "" {
		header.Set("Authorization", "Bearer "+t.Secret)
	}
	return c.post(ctx, t.Address, header, []byte(body))
}
