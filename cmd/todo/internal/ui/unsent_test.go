package ui

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"todod/httpapi/api"
)

func wantOnScreen(t *testing.T, m *model, texts ...string) {
	t.Helper()
	for _, text := range texts {
		part, absent := strings.CutPrefix(text, "!")
		if strings.Contains(m.screen(), part) == absent {
			t.Errorf("want %q on the screen:\n%s", text, m.screen())
		}
	}
}

func TestFailedReadIsNoEmptyList(t *testing.T) {
	m := newModel(t.Context(), config())
	m.Init()
	wantOnScreen(t, m, "!nothing is due")
	m.Update(unreachableMsg{errors.New("no node answers")})
	wantOnScreen(t, m, "could not be read", "!nothing is due")
	m.Update(loadResult{number: m.lastLoad})
	wantOnScreen(t, m, "nothing is due", "!could not be read")

	// Rows that were read stay, but never under the heading of another view.
	m.Update(loadResult{number: m.lastLoad, entries: []api.Entry{{List: "bob", ID: 1, Title: "Dentist", Date: "2018-12-18"}}})
	m.Update(unreachableMsg{errors.New("no node answers")})
	wantOnScreen(t, m, "Dentist", "no node answers")
	m.switchTo(upcoming)
	wantOnScreen(t, m, "could not be read", "!Dentist")
}

func TestTextThatWasNotStoredStays(t *testing.T) {
	keys := make(chan string, 1000)
	node := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		keys <- r.Header.Get("Idempotency-Key")
		panic(http.ErrAbortHandler) // the answer is lost
	}))
	defer node.Close()
	m := newModel(t.Context(), config())

	// enter submits the field, and gives up after the first lost answer.
	enter := func() (result tea.Msg, key string) {
		ctx, giveUp := context.WithCancel(t.Context())
		defer giveUp()
		client, err := api.NewClient([]string{node.URL}, api.Options{Moved: func(string, error) { giveUp() }})
		if err != nil {
			t.Fatal(err)
		}
		m.ctx, m.client = ctx, client
		_, write := m.Update(tea.KeyPressMsg{Code: tea.KeyEnter})
		return write(), <-keys
	}

	m.openPrompt(promptNewTodo, "Buy milk")
	result, first := enter()
	m.Update(result)
	wantOnScreen(t, m, "add to todo: Buy milk", "closed the connection")

	// The failure arrives while the user types another to-do.
	result, second := enter()
	if second != first {
		t.Errorf("the same text was sent with the idempotency keys %q and %q", first, second)
	}
	m.openPrompt(promptNewTodo, "Buy eggs")
	m.Update(result)
	wantOnScreen(t, m, "add to todo: Buy eggs")
	m.Update(tea.KeyPressMsg{Code: tea.KeyEscape})
	wantOnScreen(t, m, "add to todo: Buy milk")
	m.Update(tea.KeyPressMsg{Code: tea.KeyEscape})
	wantOnScreen(t, m, "!add to")
}
