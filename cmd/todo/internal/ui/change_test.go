package ui

import (
	"strings"
	"testing"

	"todod/httpapi/api"
)

func TestDefaultListMayBeShared(t *testing.T) {
	for visible, want := range map[string]string{"ann/home work": "ann/home", "ann/home home": "home", "work": "home"} {
		m := &model{Config: Config{Default: "home"}, byName: map[string]*api.List{}}
		for name := range strings.FieldsSeq(visible) {
			m.byName[name] = &api.List{Name: name}
		}
		if got := m.targetList(); got != want {
			t.Errorf("with the lists %s, a to-do goes to %s, want %s", visible, got, want)
		}
	}
}

func TestBinaryValueOpensNoEditor(t *testing.T) {
	m := &model{}
	openEditor := m.editNotes(api.Entry{Bytes: &api.Bytes{Size: 2}})
	if openEditor != nil || !m.isError || !strings.Contains(m.message, "binary or large") {
		t.Errorf("got the message %q, want a refusal and no editor", m.message)
	}
}
