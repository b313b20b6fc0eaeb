package deliver

import (
	"regexp"
	"strings"
)

// chatFields are the fields of a webhook that Slack, Discord and Gotify read. Each ignores the fields that it does not know, so
// one body serves them all, at any address.
type chatFields struct {
	// Slack
	Text        string `json:"text"`
	Markup      bool   `json:"mrkdwn"`
	UnfurlLinks bool   `json:"unfurl_links"`
	UnfurlMedia bool   `json:"unfurl_media"`

	// Discord
	Content  string `json:"content"`
	Mentions struct {
		Parse [0]string `json:"parse"`
	} `json:"allowed_mentions"`
	Flags int `json:"flags"`

	// Gotify
	Title    string         `json:"title"`
	Message  string         `json:"message"`
	Priority int            `json:"priority"`
	Extras   map[string]any `json:"extras,omitempty"`
}

const (
	// maxChat limits each text in bytes. Discord has the lowest limit, 2,000 characters.
	maxChat = 2000
	// suppressEmbeds is Discord's flag against previews of links.
	suppressEmbeds = 1 << 2
	// audible is a priority at which Gotify's app makes a sound. At the default, 0, it shows no notification.
	audible = 5
)

var (
	slackEscapes = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")
	// discordMarkup includes the colon of a URL, because Discord would show the backslashes inside a link.
	discordMarkup = regexp.MustCompile("[-\\\\*_~`|<>#@\\[\\]]|://|\\. ")
)

func escapeDiscord(text string) string { return discordMarkup.ReplaceAllString(text, `\$0`) }

func chatFieldsOf(n messageText) *chatFields {
	f := &chatFields{
		Text:    n.whole(maxChat, slackEscapes.Replace),
		Content: n.whole(maxChat, escapeDiscord), Flags: suppressEmbeds,
		Title: n.title, Message: n.body(maxChat, verbatim), Priority: audible,
	}
	if n.link != "" {
		f.Extras = map[string]any{"client::notification": map[string]any{"click": map[string]string{"url": n.link}}}
	}
	return f
}
