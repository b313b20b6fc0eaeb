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

// messageText is a message as people read it, whatever the kind of target.
type messageText struct {
	title string
	link  string // opens the to-do, or the page if there are several; "" if the cluster's address is unknown
	lines []line
	more  uint64 // reminders that have no line
	words *languages.Text
}

type line struct{ text, link string }

// textOf puts a message into words, in the language of its recipient. Alerts are in English. base is the cluster's address.
func textOf(m *fsm.Message, base string) messageText {
	w := wordsIn(m.Language)
	n := formatMessage(withDisplayNames(m), base, w)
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

// formatMessage returns the title, link and lines of a message. That is an alert, notices, a test message without any
// content, or one or several reminders. m.More counts the reminders that the message leaves out.
func formatMessage(m *fsm.Message, baseURL string, words *languages.Text) messageText {
	switch count := uint64(len(m.Reminders)) + m.More; {
	case m.Alert != nil:
		return messageText{title: m.Alert.Title, link: baseURL, lines: []line{{text: m.Alert.Text}}}
	case len(m.Notices) > 0:
		return formatNotices(m, baseURL, words)
	case count == 0:
		return messageText{title: words.Say("testTitle"), link: baseURL, lines: []line{{words.Say("test"), baseURL}}}
	case count == 1 && m.More == 0:
		r := &m.Reminders[0]
		details := describeReminder(withListTitle(m, *r), words)
		return messageText{title: r.Title, link: linkTo(r, baseURL), lines: []line{{details, linkTo(r, baseURL)}}}
	default:
		text := messageText{title: words.Say("reminders", "n", int(count)), link: baseURL, more: m.More}
		for i := range m.Reminders {
			r := &m.Reminders[i]
			details := describeReminder(withListTitle(m, *r), words)
			text.lines = append(text.lines, line{r.Title + " (" + details + ")", linkTo(r, baseURL)})
		}
		return text
	}
}

// linkTo returns the URL of a to-do in the web page, or "" without a base.
func linkTo(r *fsm.Reminder, base string) string {
	if base == "" {
		return ""
	}
	return fmt.Sprintf("%s/list/%s/%d", base, strings.ReplaceAll(url.QueryEscape(r.List), "+", "%20"), r.ID)
}

// body returns the lines that fit into maxBytes, and a count of the rest. escape is applied to all text but the links.
func (n messageText) body(maxBytes int, escape func(string) string) string {
	var lines []string
	// Reserve room for the longest possible count of omitted lines.
	budget := maxBytes - len(escape(n.words.Say("more", "n", math.MaxInt)))
	for _, l := range n.lines {
		text := strings.TrimSuffix(escape(l.text)+"\n"+l.link, "\n")
		budget -= len(text) + 1
		if budget < 0 {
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
func (n messageText) whole(maxBytes int, escape func(string) string) string {
	title := escape(n.title) + "\n"
	return title + n.body(maxBytes-len(title), escape)
}

func verbatim(text string) string { return text }

// withListTitle returns a reminder of a message with the title of its list in place of the name. A link needs the name.
func withListTitle(m *fsm.Message, r fsm.Reminder) *fsm.Reminder {
	r.List = listTitle(m, r.List)
	return &r
}

func listTitle(m *fsm.Message, list string) string { return cmp.Or(m.ListTitles[list], list) }

// describeReminder formats a to-do's assignee, if any, its due time and its list, as in "Sat 26 Dec 09:00, home".
func describeReminder(r *fsm.Reminder, words *languages.Text) string {
	parts := make([]string, 0, 4)
	date, clock, zone := localDue(r)
	if day, err := time.Parse(time.DateOnly, date); err == nil {
		parts = append(parts, dayText(day, words))
	}
	for _, part := range []string{clock, zone} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	when := strings.Join(parts, " ") // may be empty
	text := strings.TrimPrefix(when+", "+r.List, ", ")
	if r.Assignee != "" {
		return words.Say("todoOf", "name", r.Assignee) + ", " + text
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
	text := textOf(m, c.address())
	header := http.Header{
		"Content-Type":  {"text/plain; charset=utf-8"},
		"Title":         {encodeHeader(text.title)},
		"Tags":          {"bell"},
		"X-Sequence-Id": {m.ID}, // a second attempt replaces the notification of the first
	}
	if text.link != "" {
		header.Set("Click", text.link)
	}
	if t.Secret != "" {
		header.Set("Authorization", "Bearer "+t.Secret)
	}
	return c.post(ctx, t.Address, header, []byte(text.body(maxNtfy, verbatim)))
}

// maxWord is how many bytes go into one encoded word, so that it fits on a line with the name of the header.
const maxWord = 36

// encodeHeader encodes a text as RFC 2047 describes. It also encodes ASCII that the receiver would take for an encoded word.
func encodeHeader(text string) string {
	if !strings.Contains(text, "=?") {
		return mime.BEncoding.Encode("utf-8", text)
	}
	// Package mime leaves ASCII unchanged, so build the encoded words here. Their length is limited, and none may split
	// a character.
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
