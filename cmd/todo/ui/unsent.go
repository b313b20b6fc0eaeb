package ui

import (
	"crypto/rand"

	tea "charm.land/bubbletea/v2"

	"todod/httpapi/api"
)

// typedText is the content of a field that the user has submitted.
type typedText struct {
	asks  question
	about api.Entry
	text  string
	key   string // the idempotency key of an add
	why   string // the reason why it was not stored
}

// submit closes the field and stores its text. If that fails, the field opens again with the text.
func (m *model) submit(text string) tea.Cmd {
	typed := typedText{asks: m.asks, about: m.about, text: text, key: rand.Text()}
	if m.failed.text == text && m.failed.key != "" {
		typed.key = m.failed.key // the first attempt may have arrived
	}
	m.asks, m.failed = nothing, typedText{}
	m.message, m.bad = "", false

	do := m.submitPrompt(typed)
	if m.bad { // the text was not understood
		typed.why = m.message
		m.unsent = append(m.unsent, typed)
	}
	m.reopenField()
	if do == nil {
		return nil
	}
	return func() tea.Msg {
		msg := do()
		if w, ok := msg.(writeResult); ok {
			w.typed = &typed
			return w
		}
		return msg
	}
}

// keepText brings back the text of a write that failed.
func (m *model) keepText(typed typedText, err error) {
	typed.why = err.Error()
	if e := api.AsError(err); e != nil && !e.Retryable() {
		typed.key = "" // the same key would get the same refusal
	}
	m.unsent = append(m.unsent, typed)
	m.reopenField()
}

// reopenField opens the field of the oldest text that was not stored, unless the user is typing in another one.
func (m *model) reopenField() {
	if m.asks != nothing || len(m.unsent) == 0 {
		return
	}
	m.failed, m.unsent = m.unsent[0], m.unsent[1:]
	m.about, m.help = m.failed.about, false
	m.ask(m.failed.asks, m.failed.text)
}
