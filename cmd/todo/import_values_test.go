package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// fileWith returns the path of a new file with a text.
func fileWith(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "values.json")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func (h *household) wantOutput(line, want string) {
	h.t.Helper()
	if got := h.script(line); !strings.Contains(got, want) {
		h.t.Errorf("todo %s printed %q, want %q", line, got, want)
	}
}

func TestImportPutsTheValuesOfAListing(t *testing.T) {
	h := newHousehold(t)
	values := map[string]string{
		"db/host":   "10.0.0.7",
		"db/empty":  "",
		"db/lines":  " a\r\nb\n",
		"db/binary": "\xff\x00",
		"db/größe":  strings.Repeat("<", todo.MaxNotes+1),
	}
	for key, value := range values {
		h.mustPut(key, value)
	}
	h.script("put app db/alive yes --ttl 1h", "put app db/lock saved")
	file := fileWith(t, h.script("get app --prefix db/ -o json"))

	h.script("put copy db/host old", "put copy db/empty ''", "put copy db/other kept", "put copy db/lock held --ttl 1h")
	const counts = "added 3, changed 1, left 1, refused 0, skipped 2"
	h.wantOutput("import copy "+file+" --dry-run", counts)
	h.wantOutput("get copy db/host", "old")

	h.wantOutput("import copy "+file, counts)
	values["db/other"], values["db/lock"] = "kept", "held"
	for key, want := range values {
		if got := h.script("get copy " + key); got != want {
			t.Errorf("the imported %s is %.50q, want %.50q", key, got, want)
		}
	}
	if _, code := h.try("get copy db/alive"); code != 3 {
		t.Errorf("get of a key with a lifetime exits with %d after the import, want 3", code)
	}

	h.script("undo")
	h.wantOutput("get copy db/host", "old")
	h.script("import copy " + file)
	h.wantOutput("import copy "+file, "added 0, changed 0, left 5")
}

func TestImportOfValuesTakesSeveralBatches(t *testing.T) {
	h := newHousehold(t)
	var values []map[string]string
	for i := range todo.MaxBatch + 1 {
		values = append(values, map[string]string{"key": fmt.Sprint("small/", i), "value": "v"})
	}
	largest := strings.Repeat("x", todo.MaxValue)
	for i := range 2 {
		values = append(values, map[string]string{"key": fmt.Sprint("large/", i), "value": largest})
	}
	text, _ := json.Marshal(map[string]any{"values": values})

	h.wantOutput("import app "+fileWith(t, string(text))+" --idempotency-key one-for-all-batches", "added 1003")
	h.wantValue("small/1000", "v")
	h.wantValue("large/1", largest)
}

func TestImportOfBadValuesChangesNothing(t *testing.T) {
	h := newHousehold(t)
	for second, want := range map[string]string{
		`{"key":"b","value":5}`:   "in quotes",
		`{"key":"b"}`:             `no "value"`,
		`{"value":"1"}`:           "values[1]",
		`{"key":"a","value":"2"}`: "twice",
		`{"key":"b","value":"(binary)","bytes":{"size":2}}`: "base64",
		`{"key":"b","bytes":{"size":3,"base64":"/wA="}}`:    "base64",
		"{\"key\":\"b\",\"value\":\"\xe4\"}":                "UTF-8",
		`{"key":"b",`:                                       "not valid JSON",
	} {
		file := fileWith(t, `{"values":[{"key":"a","value":"1"},`+second+`]}`)
		if output, code := h.try("import app " + file); code != 2 || !strings.Contains(output, want) {
			t.Errorf("the value %s gives exit code %d and %q, want 2 and %q", second, code, output, want)
		}
	}
	for _, line := range []string{
		"import app " + fileWith(t, `{"values":[{"key":"a","value":"1"}],"next":"cursor"}`),
		"import --all " + fileWith(t, `{"values":[{"key":"a","value":"1"}]}`),
	} {
		if output, code := h.try(line); code != 2 {
			t.Errorf("todo %s exits with %d, want 2: %s", line, code, output)
		}
	}
	if got := h.todos(); len(got) > 0 {
		t.Errorf("refused imports stored %q", got)
	}

	h.wantOutput("import home "+fileWith(t, `{"list":"home","entries":[{"title":"Milk"}],"values":[]}`), "added 1")
}
