package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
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

func TestImportOfValuesKeepsTitles(t *testing.T) {
	h := newHousehold(t, "put app db/host 10.0.0.7", "add app 'Buy milk' --uid milk --notes Oat", "add app Bread")
	titles := h.todos()
	saved := h.script("get app --prefix '' -o json")
	file := fileWith(t, saved)

	h.wantOutput("import app "+file, "added 0, changed 0, left 2")
	if now := h.script("get app --prefix '' -o json"); now != saved {
		t.Errorf("an import that left everything changed %s to %s", saved, now)
	}
	h.script("edit app key:milk --notes Soy")
	h.wantOutput("import app "+file, "added 0, changed 1, left 1")
	h.wantOutput("get app milk", "Oat")

	generatedKey := regexp.MustCompile(`3-\w+@todod`).FindString(h.script("export app --format ical"))
	file = fileWith(t, `{"values":[{"key":"milk","bytes":{"base64":"/wA="}},{"key":"`+generatedKey+`","value":"Rye"}]}`)
	if output, code := h.try("import app " + file); code != 1 || !strings.Contains(output, "changed 1, left 0, refused 1") {
		t.Errorf("bytes for a to-do give the exit code %d and %q, want 1 and a refusal of that key alone", code, output)
	}
	if got := h.todos(); !slices.Equal(got, titles) {
		t.Errorf("the imports changed the titles %q to %q", titles, got)
	}
}

func TestRepeatedImportOfValuesIsDoneOnce(t *testing.T) {
	h := newHousehold(t)
	line := "import app " + fileWith(t, `{"values":[{"key":"a","value":"1"},{"key":"b","value":"1"}]}`) +
		" --idempotency-key the-same-for-both"
	h.script(line, "put app a later", line)
	h.wantValue("a", "later")
}

func TestImportDecodesValuesLikeOtherFiles(t *testing.T) {
	h := newHousehold(t)
	const text = `{"list":"app","values":[{"key":"size","value":"groß"}]}` + "\r\n"
	var utf16LE string
	for _, r := range text {
		utf16LE += string([]byte{byte(r), 0})
	}
	for name, arguments := range map[string]string{
		"bom":     fileWith(t, "\xef\xbb\xbf"+text),
		"utf16":   fileWith(t, "\xff\xfe"+utf16LE),
		"nobom":   fileWith(t, utf16LE) + " --encoding utf-16le",
		"windows": fileWith(t, strings.Replace(text, "ß", "\xdf", 1)) + " --encoding windows-1252",
	} {
		h.script("import " + name + " " + arguments)
		if got := h.script("get " + name + " size"); got != "groß" {
			t.Errorf("%s: the value is %q, want groß", name, got)
		}
	}
}

func TestImportNamesAllBadKeys(t *testing.T) {
	h := newHousehold(t)
	file := fileWith(t, `{"values":[{"key":"a ","value":"1"},{"key":"good","value":"1"},{"key":"port","value":5432},`+
		`{"key":"c","bytes":{"size":"2","base64":"/wA="}},7]}`)
	h.want("import app "+file, nil, 2, `values[0], key "a "`, `values[2], key "port": its value must be text in quotes`,
		`values[3], key "c": "bytes.size"`, "values[4]", "4 bad keys", "!good")
}

// etcdctl 3.4.16 and consul 1.7.3 wrote the files. Each had a lease or a lock besides these values.
func TestImportReadsEtcdAndConsul(t *testing.T) {
	h := newHousehold(t)
	h.wantOutput("import app testdata/values/etcdctl-3.4.json", "added 4, changed 0, left 0, refused 0, skipped 1")
	h.want("import app testdata/values/consul-1.7.json", nil, 0,
		"export of Consul", "left out the flags of 1 key\n", "added 6, changed 0, left 0, refused 0, skipped 1")
	for _, prefix := range []string{"/db/", "db/"} {
		for key, want := range map[string]string{"host": "10.0.0.7", "empty": "", "binary": "\xff\x00", "größe": "a\r\nb\n"} {
			h.wantValue(prefix+key, want)
		}
	}
	h.wantOutput("import app "+fileWith(t, `{"header":{"revision":1}}`), "added 0")
	const roundedByJq = `[{"key":"lk/.lock","flags":3304740253564472300,"value":""},` +
		`{"key":"sem/.lock","flags":16210313421097357000,"value":""}]`
	h.wantOutput("import app "+fileWith(t, roundedByJq), "added 0, changed 0, left 0, refused 0, skipped 2")

	keysOnly := fileWith(t, `{"header":{},"kvs":[{"key":"ZGIvaG9zdA==","version":1}],"count":1}`)
	h.want("import app "+keysOnly, nil, 2, "--keys-only")
	h.wantValue("db/host", "10.0.0.7")
	h.script("import app " + keysOnly + " --overwrite")
	h.wantValue("db/host", "")
}

func TestImportNamesOtherFormsOfValues(t *testing.T) {
	h := newHousehold(t, "put app a 1", "put app b 2")
	for text, want := range map[string]string{
		h.script("get app --prefix '' -o csv"):    "CSV",
		h.script("get app --prefix '' -o ndjson"): "ndjson",

		`{"list":"app","rev":NaN,"values":[]}`:                            "not valid JSON",
		`[{"key":"a","value":"MQ=="}]`:                                    "text or base64",
		`{"values":[{"key":"a","flags":0,"value":"MQ=="}]}`:               "unchanged output of 'consul kv export'",
		`[{"LockIndex":0,"Key":"a","Flags":0,"Value":"MQ=="}]`:            "consul kv export",
		`[{"key":"a","flags":0,"value":"1"}]`:                             "not base64",
		`{"header":{},"kvs":[{"key":"YQ==","value":"MQ=="}],"more":true}`: "--limit",
		`{"header":{},"kvs":[{"key":"/w==","value":"MQ=="}]}`:             "UTF-8",
	} {
		if output, code := h.try("import copy " + fileWith(t, text)); code != 2 || !strings.Contains(output, want) {
			t.Errorf("the file %s gives the exit code %d and %q, want 2 and %q", text, code, output, want)
		}
	}

	// These are to-dos.
	h.wantOutput("import home "+fileWith(t, `[{"key":"gh-1","value":"Milk"}]`)+" --map value=title", "added 1")
	h.wantOutput("import home "+fileWith(t, `[{"key":"gh-2","value":"3","title":"Bread"}]`), "added 1")
}

func TestImportOfAllListsCallsNoValueAToDo(t *testing.T) {
	h := newHousehold(t, "put app db/host 10.0.0.7")
	file := fileWith(t, h.script("export --all"))
	h.script("put app db/host 10.0.0.8")
	h.want("import --all "+file, nil, 0, "app: 1 entry", "!to-do")
}

// The file is read in pieces, so its faults may lie far from its beginning, and a character may lie in two pieces.
func TestImportChecksALongFileToItsEnd(t *testing.T) {
	h := newHousehold(t)
	long := strings.Repeat("ä€😀", 30_000)
	head := "{\"values\":[\n" + `{"key":"a","value":"` + long + `"}` + "\n"
	for tail, want := range map[string]string{
		",{\"key\":\"b\",\"value\":\"\xe4\"}]}": "line 3: the text is not valid UTF-8",

		``:                   "not valid JSON",
		`]`:                  "not valid JSON",
		`,]}`:                "not valid JSON",
		`]}{"values":[]}`:    "not valid JSON",
		`]}]`:                "not valid JSON",
		`],"next":"cursor"}`: "one page of several",
		`],"next":7}`:        `"next" is not as it was saved`,
		`],"values":{}}`:     `"values" must be an array`,
	} {
		if output, code := h.try("import app " + fileWith(t, head+tail)); code != 2 || !strings.Contains(output, want) {
			t.Errorf("the end %q gives the exit code %d and %.200q, want 2 and %q", tail, code, output, want)
		}
	}
	h.want("get app a", nil, 3)

	h.script("import app " + fileWith(t, head+"]}"))
	h.wantValue("a", long)
}
