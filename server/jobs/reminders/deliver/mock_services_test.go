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
	"strings"
	"testing"
	"time"
	"unicode/utf8"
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

// readJSON decodes a request's body, and reports whether it is JSON and is declared as such.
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

// discord mocks a Discord webhook. It returns the text that a person would see, with MENTION for a live mention, or a
// refusal. The rules are in github.com/discord/discord-api-docs, docs/resources/webhook.mdx, "Execute Webhook".
func discord(r *http.Request, body []byte) (shown, refusal string) {
	var in struct {
		Content  string
		Flags    int
		Mentions *struct{ Parse []string } `json:"allowed_mentions"`
	}
	const allowedFlags = 1<<2 | 1<<12 // suppress embeds, suppress notifications
	isJSON := readJSON(r, body, &in)
	badLength := in.Content == "" || utf8.RuneCountInString(in.Content) > 2000
	hasOtherFlags := in.Flags&^allowedFlags != 0
	if !isJSON || badLength || hasOtherFlags {
		return "", `{"message":"Invalid Form Body"}`
	}
	if in.Mentions == nil || len(in.Mentions.Parse) > 0 { // only an empty list of kinds to parse turns mentions off
		in.Content = strings.ReplaceAll(in.Content, "@everyone", "MENTION")
	}

	// Render the Markdown. A link stays ($1), an escaped sign loses its backslash ($2), and markup disappears.
	const link = `(https?://\S+)`
	const escapedSign = `\\([[:punct:]])`
	const markup = `^[-#>] |^\d+\. |[*_~|<\[\x60]` // begins a list item, heading or quote, or is an inline sign
	return regexp.MustCompile(`(?m)`+link+`|`+escapedSign+`|`+markup).ReplaceAllString(in.Content, "$1$2"), ""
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
