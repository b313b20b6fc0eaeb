package deliver

import (
	"encoding/json"
	"fmt"
	"html"
	"io"
	"mime"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"todod/fsm"
)

// service is a mock that applies the rules of a real service. It returns what a person would see, or why the request is refused.
type service func(r *http.Request, body []byte) (shown, refusal string)

// listen serves the mock on loopback. Refusals get the given status.
func (s service) listen(t *testing.T, status int) (address string, shown *string) {
	shown = new(string)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		var refusal string
		if *shown, refusal = s(r, body); refusal != "" {
			http.Error(w, refusal, status)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL + "/x", shown
}

func readJSON(r *http.Request, body []byte, into any) bool {
	return r.Header.Get("Content-Type") == "application/json" && json.Unmarshal(body, into) == nil
}

// Slack needs a text (gitlab.com/gitlab-org/gitlab/-/issues/332611) and splits one of more than 4,000 characters
// (github.com/chainloop-dev/chainloop/issues/272). Angle brackets make mentions and links (pypi.org/project/slack-text).
func slack(r *http.Request, body []byte) (shown, refusal string) {
	in := struct {
		Text   string
		Mrkdwn bool
	}{Mrkdwn: true}
	if !readJSON(r, body, &in) || in.Text == "" {
		return "", "no_text"
	}
	shown = regexp.MustCompile(`<.*?>`).ReplaceAllString(fmt.Sprintf("%.4000s", in.Text), "MENTION")
	if in.Mrkdwn {
		shown = regexp.MustCompile("[*_~`]").ReplaceAllString(shown, "")
	}
	return html.UnescapeString(shown), ""
}

// Discord's rules are in github.com/discord/discord-api-docs, docs/resources/webhook.mdx, "Execute Webhook".
func discord(r *http.Request, body []byte) (shown, refusal string) {
	var in struct {
		Content  string
		Flags    int
		Mentions *struct{ Parse []string } `json:"allowed_mentions"`
	}
	switch {
	case !readJSON(r, body, &in) || in.Content == "" || utf8.RuneCountInString(in.Content) > 2000 || in.Flags&^(1<<2|1<<12) != 0:
		return "", `{"message":"Invalid Form Body"}`
	case in.Mentions == nil || len(in.Mentions.Parse) > 0:
		in.Content = strings.ReplaceAll(in.Content, "@everyone", "MENTION")
	}
	// Links and escaped signs stay. All other markup disappears.
	return regexp.MustCompile(`(?m)(https?://\S+)|\\([[:punct:]])|^[-#>] |^\d+\. |[*_~|<\[\x60]`).ReplaceAllString(in.Content, "$1$2"), ""
}

// Gotify's rules are in github.com/gotify/server, model/message.go. A known field of another type is refused.
func gotify(r *http.Request, body []byte) (shown, refusal string) {
	var in struct {
		ID, AppID, Priority int
		Title, Message      string
		Date                time.Time
		Extras              map[string]any
	}
	if !readJSON(r, body, &in) || in.Message == "" {
		return "", `{"error":"Bad Request"}`
	}
	return in.Title + "\n" + in.Message, ""
}

// ntfy without attachments refuses long and binary bodies: github.com/binwiederhier/ntfy, server/server.go.
func ntfyServer(r *http.Request, body []byte) (shown, refusal string) {
	title, err := new(mime.WordDecoder).DecodeHeader(r.Header.Get("Title"))
	if err != nil || len(body) >= 4096 || !utf8.Valid(body) {
		return "", `{"error":"attachments not allowed"}`
	}
	return title + "\n" + string(body), ""
}

// digest returns the largest message that the outbox makes, with 7 reminders left out.
func digest(title string) *fsm.Message {
	return &fsm.Message{ID: message.ID, More: 7, Reminders: slices.Repeat([]fsm.Reminder{{List: "bob", ID: 1, Title: title}}, 200)}
}

func TestServicesShowTitlesAsText(t *testing.T) {
	c := courier(true)
	c.Address = func() string { return "https://todo.example.org" }
	titles := []string{"Zähne 🦷", "@everyone <!channel> <@123> &amp;", "# *a* _b_ ~~c~~ ||d|| `e` \\*", "1. [bank](https://example.org/a_b)", "- x", "=?utf-8?q?x?=", strings.Repeat("&*", 100)}
	for name, s := range map[string]service{"slack": slack, "discord": discord, "gotify": gotify, "ntfy": ntfyServer} {
		address, shown := s.listen(t, http.StatusBadRequest)
		to := &fsm.Target{Kind: Webhook, Address: address, Secret: NewSecret()}
		if name == "ntfy" {
			to.Kind = Ntfy
		}
		if err := c.Send(t.Context(), to, &fsm.Message{ID: message.ID}); err != nil || !strings.Contains(*shown, "todod") {
			t.Errorf("%s shows the first message as %q: %v", name, *shown, err)
		}
		for _, title := range titles {
			err := c.Send(t.Context(), to, &fsm.Message{ID: message.ID, Reminders: []fsm.Reminder{{List: "ann/R&D 1_2", ID: 7, Title: title}}})
			if want := title + "\nann/R&D 1_2\nhttps://todo.example.org/list/ann%2FR%26D%201_2/7"; err != nil || *shown != want {
				t.Errorf("%s shows %q, want %q: %v", name, *shown, want, err)
			}
			err = c.Send(t.Context(), to, digest(title))
			if listed := strings.Count(*shown, title); err != nil || listed == 0 || !strings.HasSuffix(*shown, fmt.Sprintf("and %d more", 207-listed)) {
				t.Errorf("%s shows 207 reminders as %q: %v", name, *shown, err)
			}
		}
	}
}
