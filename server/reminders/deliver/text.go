package deliver

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"math"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"todod/fsm"
	"todod/server/languages"
)

// notice is a message as people read it, whatever the kind of target.
type notice struct {
	title string
	link  string // opens the to-do, or the page if there are several; "" if the cluster's address is unknown
	lines []line
	more  uint64 // reminders that have no line
	words *languages.Text
}

type line struct{ text, link string }

// noticeOf puts a message into words, in the language of its recipient. Alerts are in English. base is the cluster's address.
func noticeOf(m *fsm.Message, base string) notice {
	w := wordsIn(m.Language)
	n := wordMessage(withDisplayNames(m), base, w)
	n.words = w
	return n
}

// withDisplayNames returns a copy of a message for people to read. Programs get the account names.
func withDisplayNames(m *fsm.Message) *fsm.Message {
	named := *m
	named.Reminders, named.Notices = slices.Clone(m.Reminders), slices.Clone(m.Notices)
	for i, x := range named.Reminders {
		named.Reminders[i].Assignee = cmp.Or(m.DisplayNames[x.Assignee], x.Assignee)
	}
	for i, x := range named.Notices {
		named.Notices[i].By = cmp.Or(m.DisplayNames[x.By], x.By)
	}
	return &named
}

func wordsIn(language string) *languages.Text { return languages.In(language).Get("delivery") }

func wordMessage(m *fsm.Message, base string, w *languages.Text) notice {
	switch count := uint64(len(m.Reminders)) + m.More; {
	case m.Alert != nil:
		return notice{title: m.Alert.Title, link: base, lines: []line{{text: m.Alert.Text}}}
	case len(m.Notices) > 0:
		return wordNotices(m, base, w)
	case count == 0:
		return notice{title: w.Say("testTitle"), link: base, lines: []line{{w.Say("test"), base}}}
	case count == 1 && m.More == 0:
		r := &m.Reminders[0]
		return notice{title: r.Title, link: linkTo(r, base), lines: []line{{about(titled(m, *r), w), linkTo(r, base)}}}
	default:
		n := notice{title: w.Say("reminders", "n", int(count)), link: base, more: m.More}
		for i := range m.Reminders {
			r := &m.Reminders[i]
			n.lines = append(n.lines, line{r.Title + " (" + about(titled(m, *r), w) + ")", linkTo(r, base)})
		}
		return n
	}
}

// linkTo returns the URL of a to-do in the web page, or "" without a base.
func linkTo(r *fsm.Reminder, base string) string {
	if base == "" {
		return ""
	}
	return fmt.Sprintf("%s/list/%s/%d", base, strings.ReplaceAll(url.QueryEscape(r.List), "+", "%20"), r.ID)
}

// body returns the lines that fit into most bytes, and counts the rest. escape is applied to all text but the links.
func (n notice) body(most int, escape func(string) string) string {
	var lines []string
	left := most - len(escape(n.words.Say("more", "n", math.MaxInt)))
	for _, l := range n.lines {
		text := strings.TrimSuffix(escape(l.text)+"\n"+l.link, "\n")
		left -= len(text) + 1
		if left < 0 {
			break
		}
		lines = append(lines, text)
	}
	if more := n.more + uint64(len(n.lines)-len(lines)); more > 0 {
		lines = append(lines, escape(n.words.Say("more", "n", int(more))))
	}
	return strings.Join(lines, "\n")
}

// whole returns the title and the body, for services that take a single text.
func (n notice) whole(most int, escape func(string) string) string {
	title := escape(n.title) + "\n"
	return title + n.body(most-len(title), escape)
}

func verbatim(text string) string { return text }

// titled returns a reminder of a message with the title of its list in place of the name. A link needs the name.
func titled(m *fsm.Message, r fsm.Reminder) *fsm.Reminder {
	r.List = titleOf(m, r.List)
	return &r
}

func titleOf(m *fsm.Message, list string) string { return cmp.Or(m.ListTitles[list], list) }

// about formats a to-do's assignee, due time and list.
func about(r *fsm.Reminder, w *languages.Text) string {
	parts := make([]string, 0, 4)
	date, clock, zone := localDue(r)
	if day, err := time.Parse(time.DateOnly, date); err == nil {
		parts = append(parts, dayText(day, w))
	}
	for _, part := range []string{clock, zone} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	when := strings.Join(parts, " ") // may be empty
	text := strings.TrimPrefix(when+", "+r.List, ", ")
	if r.Assignee != "" {
		return w.Say("todoOf", "name", r.Assignee) + ", " + text
	}
	return text
}

// dayText is "Sat 26 Dec".
func dayText(day time.Time, w *languages.Text) string {
	weekday, month := w.Say(fmt.Sprintf("weekdays.%d", day.Weekday())), w.Say(fmt.Sprintf("months.%d", day.Month()-1))
	return w.Say("day", "weekday", weekday, "day", day.Day(), "month", month)
}

// maxNtfy limits the body in bytes. From 4,096 on, ntfy turns it into an attachment or refuses it.
const maxNtfy = 4000

// ntfy publishes a message. The secret is an access token, "" for a topic that everybody may write to.
func (c *Client) ntfy(ctx context.Context, t *fsm.Target, m *fsm.Message) error {
	n := noticeOf(m, c.address())
	header := http.Header{
		"Content-Type":  {"text/plain; charset=utf-8"},
		"Title":         {encodeHeader(n.title)},
		"Tags":          {"bell"},
		"X-Sequence-Id": {m.ID}, // a second attempt replaces the notification of the first
	}
	if n.link != "" {
		header.Set("Click", n.link)
	}
	if t.Secret != "" {
		header.Set("Authorization", "Bearer "+t.Secret)
	}
	return c.post(ctx, t.Address, header, []byte(n.body(maxNtfy, verbatim)))
}

// maxWord is how many bytes go into one encoded word, so that it fits on a line with the name of the header.
const maxWord = 36

// encodeHeader encodes a text as RFC 2047 describes. It also encodes ASCII that the receiver would take for an encoded word.
func encodeHeader(text string) string {
	if !strings.Contains(text, "=?") {
		return mime.BEncoding.Encode("utf-8", text)
	}
	var words []string
	for text != "" {
		end := min(len(text), maxWord)
		for end < len(text) && !utf8.RuneStart(text[end]) {
			end--
		}
		words = append(words, "=?utf-8?b?"+base64.StdEncoding.EncodeToString([]byte(text[:end]))+"?=")
		text = text[end:]
	}
	return strings.Join(words, " ")
}
