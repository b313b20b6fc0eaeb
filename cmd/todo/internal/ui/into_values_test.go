package ui

import (
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"todod/httpapi/api"
)

func TestAsksBeforeValuesReachPhones(t *testing.T) {
	const question = "3 values of conf would then reach phones. Continue? [y/N]"
	toDo := api.Entry{List: "bob", ID: 1, Title: "Milk"}
	value := api.Entry{List: "alice", ID: 1, Title: "k", UID: "k"}

	for name, c := range map[string]struct {
		prompt  promptKind
		entry   api.Entry
		answer  rune // 0 if no question is expected
		isSaved bool
	}{
		"an add after y":    {promptNewTodo, api.Entry{}, 'y', true},
		"an add after n":    {promptNewTodo, api.Entry{}, 'n', false},
		"a move after y":    {promptMoveTo, toDo, 'y', true},
		"a move after x":    {promptMoveTo, toDo, 'x', false},
		"a move of a value": {promptMoveTo, value, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			node := newFakeNode()
			server := httptest.NewServer(node)
			defer server.Close()
			client, err := api.NewClient([]string{server.URL}, api.Options{})
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			m := newModel(t.Context(), config())
			m.client = client
			m.list = "conf"
			m.byName = map[string]*api.List{"conf": {Name: "conf", Values: true}}

			m.prompt, m.promptEntry = c.prompt, c.entry
			m.Update(m.submit("conf")())
			if c.answer != 0 {
				wantOnScreen(t, m, question)
				if write := m.key(tea.KeyPressMsg{Code: c.answer, Text: string(c.answer)}); write != nil {
					m.Update(write())
				}
			}

			wantOnScreen(t, m, "!"+question)
			isSaved := slices.ContainsFunc(node.queries, func(query string) bool { return strings.HasPrefix(query, "POST") })
			if isSaved != c.isSaved {
				t.Errorf("the node got %q, want a write: %t", node.queries, c.isSaved)
			}
		})
	}
}
