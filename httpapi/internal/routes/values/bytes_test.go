package values

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"testing"

	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
)

const (
	gzipHead  = "\x1f\x8b\x08"
	otherHead = "\x89PNG"
	keyOfK    = "/v1/lists/app/keys/k"
)

// lineOf returns the notes that describe a binary or large value.
func lineOf(value string) string {
	return fmt.Sprintf("(binary or large value: %d bytes, SHA-256 %x)", len(value), sha256.Sum256([]byte(value)))
}

// batchPut returns a batch that puts the key k, with further fields of its command.
func batchPut(fields string) string {
	return `{"commands":[{"op":"put","list":"app","key":"k",` + fields + `}]}`
}

func base64Field(value string) string {
	return `"base64":"` + base64.StdEncoding.EncodeToString([]byte(value)) + `"`
}

func newClient(t *testing.T, w *apitest.World) *api.Client {
	c, err := api.NewClient([]string{w.Addr}, api.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// Each value comes back exactly, however it was put. Only text of up to 16 KiB stays in the notes.
func TestAnyBytesComeBack(t *testing.T) {
	t.Parallel()
	w, ctx := apitest.NewWorld(t), t.Context()
	c := newClient(t, w)
	puts := []func(value string){
		func(value string) { w.Do("PUT", apitest.ValueAt("k"), value).Want(201, "") },
		func(value string) { w.Do("POST", "/v1/batch", batchPut(base64Field(value))).Want(200, "") },
		func(value string) {
			if _, err := c.PutValue(ctx, "app", "k", value, api.WriteOptions{}); err != nil {
				t.Fatal(err)
			}
		},
	}

	for value, isText := range map[string]bool{
		strings.Repeat("a", 16<<10):         true,
		lineOf(gzipHead):                    true,
		strings.Repeat("a", 16<<10+1):       false,
		strings.Repeat("\xff\x00", 256<<10): false,
		"\x00":                              false,
		"a\x1b[31m":                         false,
		"a\u0085":                           false,
		"Caf\xe9":                           false,
	} {
		wantType, wantNotes := "application/octet-stream", lineOf(value)
		if isText {
			wantType, wantNotes = apitest.PlainText, value
		}
		for _, put := range puts {
			put(value)
			wantValue(w, "k", value).Has("Content-Type", wantType)
			if e, _, err := c.GetKey(ctx, "app", "k", api.ReadOptions{}); e.Notes != wantNotes || (e.Bytes == nil) != isText {
				t.Errorf("%.10q has the notes %.99q and the bytes %+v (%v), want the notes %.99q", value, e.Notes, e.Bytes, err, wantNotes)
			}
			if got, meta, err := c.GetValue(ctx, "app", "k", api.ReadOptions{}); got != value || meta.Note != "" || meta.ETag == "" {
				t.Errorf("the client gets %.10q, %+v, %v, want %.10q", got, meta, err, value)
			}
			if page, _, err := c.Values(ctx, "app", "", 0, "", api.ReadOptions{}); err != nil || page.Values[0].Value != value {
				t.Errorf("the client does not list %.10q: %v", value, err)
			}
			w.Do("DELETE", apitest.ValueAt("k"), "").Want(204, "")
		}
	}
}

func TestBrowsersSaveBytes(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	page := "<!doctype html><script>alert(1)</script>" + strings.Repeat(" ", 16<<10)
	w.Do("PUT", apitest.ValueAt("k.html"), page, "Content-Type: text/html").Want(201, "")
	for _, query := range []string{"", "?rev=1"} {
		w.Do("GET", apitest.ValueAt("k.html")+query, "", apitest.AsBrowser).Want(200, page).
			Has("Content-Type", "application/octet-stream").
			Has("X-Content-Type-Options", "nosniff").
			Has("Content-Disposition", "attachment").
			Has("Content-Security-Policy", "default-src 'none'; sandbox")
	}
}

// A released client reads the describing line in place of the bytes, and may write it back on any route.
func TestNoRouteReplacesBytesWithALine(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	etag := w.Do("PUT", apitest.ValueAt("k"), gzipHead).Want(201, "").Header.Get("Etag")
	read := w.Do("GET", keyOfK, "").Want(200, "").Contains(lineOf(gzipHead))
	if note := read.Header.Get("Todod-Note"); !strings.Contains(note, "only describe") {
		t.Errorf("the key has the note %q, want a warning about its notes", note)
	}

	for _, request := range []struct{ method, path, body string }{
		{"PUT", apitest.ValueAt("k"), "LINE"},
		{"PUT", apitest.ValueAt("k"), "LINE\n"},
		{"PUT", keyOfK + "?raw", "k\nLINE"},
		{"PUT", keyOfK, `{"title":"k","notes":"LINE"}`},
		{"PUT", keyOfK, strings.Replace(read.Body, lineOf(gzipHead), "LINE", 1)},
		{"PATCH", keyOfK + "?create=true", `{"title":"k","notes":"LINE"}`},
		{"PUT", "/v1/lists/app/entries/1", `{"title":"k","notes":"LINE"}`},
		{"PATCH", "/v1/lists/app/entries/1", `{"notes":"LINE"}`},
		{"POST", "/v1/batch", batchPut(`"value":"LINE"`)},
		{"POST", "/v1/batch", batchPut(`"title":"k","notes":"LINE"`)},
	} {
		send := func(line string) *apitest.Answer {
			return w.Do(request.method, request.path, strings.Replace(request.body, "LINE", line, 1))
		}
		if got := send(lineOf(gzipHead)); got.Status >= 300 {
			t.Errorf("%v with the key's own line gave %d %s, want success", request, got.Status, got.Body)
		}
		send(lineOf(otherHead)).Problem(api.CodeConflict, "not_applied", "only describes").Contains(`"only_a_description"`)
		wantValue(w, "k", gzipHead).Has("Etag", etag)
	}

	w.Do("PUT", apitest.ValueAt("k")+"?ttl=30", lineOf(gzipHead)).Want(204, "")
	wantValue(w, "k", gzipHead).Has("Todod-Ttl", "30")
	w.Do("PUT", apitest.ValueAt("k")+"?ttl=30", lineOf(otherHead)).Want(409, "")
	w.Do("PUT", apitest.ValueAt("k"), "text").Want(204, "")
	wantValue(w, "k", "text")
}

func TestBatchRefusesBadBytes(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	tooLong := strings.Repeat("a", 512<<10+1)
	for fields, want := range map[string]string{
		base64Field(tooLong):          "commands[0].value must be at most 512 KiB",
		`"value":"` + tooLong + `"`:   "commands[0].value must be at most 512 KiB",
		`"value":"a","base64":"YQ=="`: "commands[0].base64 must not be given with value",
		`"base64":"YQ"`:               "commands[0].base64 must be base64 with padding",
	} {
		w.Do("POST", "/v1/batch", batchPut(fields)).Problem(api.CodeInvalid, "not_applied", want)
	}
	w.Do("PUT", keyOfK, `{"title":"k","bytes":{"size":1}}`).Problem(api.CodeInvalid, "not_applied", "/values/")
	w.WantWrites(0)
}

func TestRetryOfBytes(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	const retry = "Idempotency-Key: 0123456789abcdef"
	w.Do("PUT", apitest.ValueAt("k"), gzipHead, retry).Want(201, "")
	w.Do("PUT", apitest.ValueAt("k"), otherHead).Want(204, "")
	w.Do("PUT", apitest.ValueAt("k"), gzipHead, retry).Want(201, "").Has("Idempotency-Replayed", "true")
	w.Do("PUT", apitest.ValueAt("k"), "\x1f\x8b\x09", retry).Want(422, "")
	wantValue(w, "k", otherHead)
}

func TestPageOfValuesEndsAtAbout2MiB(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	for i := range 6 {
		w.Do("PUT", apitest.ValueAt(fmt.Sprint(i)), strings.Repeat(fmt.Sprint(i), 512<<10)).Want(201, "")
	}
	var first, second api.Values
	w.Do("GET", apitest.AppValues, "").Want(200, "").Decode(&first)
	w.Do("GET", apitest.AppValues+"?cursor="+first.Next, "").Want(200, "").Decode(&second)
	if len(first.Values) != 4 || len(second.Values) != 2 || second.Next != "" {
		t.Errorf("the pages have %d and %d values, want 4 and 2", len(first.Values), len(second.Values))
	}
}

// A watcher learns only the size and the hash from an event, and asks for the value at the event's rev.
func TestValueAtARev(t *testing.T) {
	t.Parallel()
	w, ctx := apitest.NewWorld(t), t.Context()
	c := newClient(t, w)
	values := []string{gzipHead, "text", otherHead}
	for _, value := range values {
		w.Do("PUT", apitest.ValueAt("k"), value)
	}
	w.Do("PUT", apitest.ValueAt("other"), gzipHead).Want(201, "")
	w.Do("DELETE", apitest.ValueAt("k"), "").Want(204, "")

	for i, want := range values {
		if got, _, err := c.GetValueAt(ctx, "app", "k", uint64(i+1), api.ReadOptions{}); got != want || err != nil {
			t.Errorf("rev %d gave %q, %v, want %q", i+1, got, err, want)
		}
	}
	for _, rev := range []string{"4", "5", "6"} { // another key, the deletion, and the future
		w.Do("GET", apitest.ValueAt("k")+"?rev="+rev, "").Problem(api.CodeNotFound, "")
	}
	for _, rev := range []string{"0", "-1", "x", ""} {
		w.Do("GET", apitest.ValueAt("other")+"?rev="+rev, "").Problem(api.CodeInvalid, "", "rev")
	}

	// A restore keeps neither events nor overwritten bytes.
	backup := w.Do("GET", "/v1/backup", "").Want(200, "").Body
	w.Do("POST", "/v1/restore", backup, "Content-Type: application/octet-stream").Want(200, "")
	if _, _, err := c.GetValueAt(ctx, "app", "k", 1, api.ReadOptions{}); !errors.Is(err, api.CodeGone) {
		t.Errorf("after a restore, rev 1 gave %v, want %s", err, api.CodeGone)
	}
	wantValue(w, "other", gzipHead)
}

// A guest reads no value from before the list was shared, and a stranger none at all.
func TestValueAtARevNeedsTheRightsOfAWatcher(t *testing.T) {
	t.Parallel()
	p := apitest.NewPeople(t, "ann", "eve", "tom")
	const path = "/v1/lists/app/values/k?owner=ann"
	before := p.As("ann", "PUT", path, gzipHead).Want(201, "").Header.Get("Todod-Rev")
	p.As("ann", "PUT", path, "public").Want(204, "")
	p.As("ann", "PUT", "/v1/lists/app/shares/eve", `{"may":"read"}`).Want(204, "")
	after := p.As("ann", "PUT", path, otherHead).Want(204, "").Header.Get("Todod-Rev")

	p.As("ann", "GET", path+"&rev="+before, "").Want(200, gzipHead)
	p.As("eve", "GET", path+"&rev="+after, "").Want(200, otherHead).Has("Cache-Control", "private, no-store")
	p.As("eve", "GET", path+"&rev="+before, "").Want(404, "")
	p.As("tom", "GET", path+"&rev="+after, "").Want(403, "")

	p.As("ann", "DELETE", "/v1/lists/app/shares/eve", "").Want(204, "")
	p.As("eve", "GET", path+"&rev="+after, "").Want(403, "")
}
