package ui

import (
	"crypto/rand"

	tea "charm.land/bubbletea/v2"

	"todod/httpapi/api"
)

// typedText is the content of a field that the user has submitted.
type typedText struct {
	prompt         promptKind
	entry          api.Entry
	text           string
	idempotencyKey string // the idempotency key of an add
	failure        string // the reason why it was not stored
}

// submit closes the prompt and acts on its text. If the text is not understood, the prompt opens again with it.
// The text is also attached to the result of the write, so that the same can happen if the write fails.
func (m *model) submit(text string) tea.Cmd {
	typed := typedText{prompt: m.prompt, entry: m.promptEntry, text: text, idempotencyKey: rand.Text()}
	// m.reopened is the failed text with which this prompt opened again, if any.
	if m.reopened.text == text && m.reopened.idempotencyKey != "" {
		typed.idempotencyKey = m.reopened.idempotencyKey // the first attempt may have arrived
	}
	m.prompt = noPrompt
	m.reopened = typedText{}
	m.message = ""
	m.isError = false

	cmd := m.submitPrompt(typed)
	if m.isError { // the text was not understood
		typed.failure = m.message
		m.unsent = append(m.unsent, typed)
	}
	m.reopenField() // opens the prompt for a text in m.unsent, if one waits
	if cmd == nil {
		return nil
	}
	return func() tea.Msg {
		msg := cmd()
		if result, ok := msg.(writeResult); ok {
			result.typed = &typed
			return result
		}
		return msg
	}
}

// keepText brings back the text of a write that failed.
func (m *model) keepText(typed typedText, err error) {
	typed.failure = err.Error()
	if e := api.AsError(err); e != nil && !e.Retryable() {
		typed.idempotencyKey = "" // the same key would get the same refusal
	}
	m.unsent = append(m.unsent, typed)
	m.reopenField()
}

// reopenField opens the field of the oldest text that was not stored, unless the user is typing in another one.
func (m *model) reopenField() {
	if m.prompt != noPrompt || len(m.unsent) == 0 {
		return
	}
	m.reopened = m.unsent[0]
	m.unsent = m.unsent[1:]
	m.promptEntry = m.reopened.entry
	m.help = false
	m.openPrompt(m.reopened.prompt, m.reopened.text)
}
