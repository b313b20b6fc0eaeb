package httpapi

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"todod/deploy/testseed"
	"todod/httpapi/api"
)

const curlType = "Content-Type: application/x-www-form-urlencoded"

// textTypes are the types with which a key takes text without ?raw.
var textTypes = []string{curlType, "Content-Type: ", "Content-Type: text/plain", "Content-Type: Text/Plain;charset=UTF-8"}

// wantText checks the text of a key of the list work, byte for byte.
func (w *world) wantText(key, want string) {
	w.t.Helper()
	if got := w.do("GET", workKeys+key+"?raw", "").want(200, "").body; got != want {
		w.t.Fatalf("%s has the text %q, want %q", key, got, want)
	}
}

func TestTextIsAPatchThatCreates(t *testing.T) {
	t.Parallel()
	byText, byPatch := newPeople(t, "ann", "eve", "bob", "tom"), newPeople(t, "ann", "eve", "bob", "tom")
	byText.list("work")
	byPatch.list("work")
	const path = workKeys + "milk?owner=ann"
	const retry = "Idempotency-Key: 0123456789abcdef"
	for _, step := range []struct {
		who, title, notes, header string
		status                    int
	}{
		{"ann", "Milk", "", "If-Match: *", 412},
		{"eve", "Milk tomorrow #shop p1", "a\nb", "If-None-Match: *", 201},
		{"ann", "Milk", "", "If-None-Match: *", 412},
		{"ann", "Milk", "", "If-Match: 7.1", 412},
		{"ann", "Oat milk", "", retry, 200},
		{"ann", "Oat milk", "", "If-Match: *", 200},
		{"eve", "Soy milk", "c", "Sec-Fetch-Site: same-origin", 200},
		{"ann", "Oat milk", "", retry, 200},
		{"ann", "Rice milk", "", retry, 422},
		{"ann", "Milk", "", "Sec-Fetch-Site: cross-site", 403},
		{"bob", "Milk", "", retry, 403},
		{"tom", "Milk", "", retry, 404},
		{"", "Milk", "", retry, 401},
	} {
		fields := fmt.Sprintf(`{"title":%q,"notes":%q}`, step.title, step.notes)
		want := byPatch.as(step.who, "PATCH", path+"&create=true", fields, step.header).want(step.status, "")
		got := byText.as(step.who, "PUT", path, step.title+"\n"+step.notes, step.header)
		got.want(step.status, strings.TrimSuffix(want.body, "\n"))
		for _, name := range []string{"Etag", "Location", "Todod-Rev", "Idempotency-Replayed"} {
			if got.header.Get(name) != want.header.Get(name) {
				t.Errorf("%+v: %s is %q, want %q", step, name, got.header.Get(name), want.header.Get(name))
			}
		}
	}
	byText.as("bob", "GET", path+"&raw", "").want(200, "Soy milk\nc").has("Cache-Control", "private, no-store")
	byText.as("tom", "GET", path+"&raw", "").problem(api.CodeNotFound, "")
}

func TestTextKeepsOtherFields(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("PUT", workKeys+"a", `{"title":"Milk","notes":"two","date":"2018-12-19","tags":["shop"],"done":true}`).want(201, "")
	got := w.do("PUT", workKeys+"a", "Milk tomorrow #home", curlType).want(200, "")
	got.contains(`"title":"Milk tomorrow #home","date":"2018-12-19"`).contains(`"tags":["shop"]`).contains(`"done":true`)
	got.omits("notes")
	w.do("PUT", workKeys+"a", ` {"title":"JSON replaces"}`, curlType).want(200, "").omits("shop")
}

func TestTextIsReadOnlyWithRaw(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const page = "<script>alert(1)</script>"
	tag := w.do("PUT", workKeys+"a", page).want(201, "").header.Get("Etag")
	for _, accept := range []string{asBrowser, "Accept: text/plain", "Accept: application/json"} {
		for _, query := range []string{"?raw", "?raw=true", "?raw=&consistency=stale"} {
			got := w.do("GET", workKeys+"a"+query, "", accept).want(200, page).has("Etag", tag)
			got.has("Content-Type", plainTextType).has("X-Content-Type-Options", "nosniff")
		}
		for _, query := range []string{"", "?raw=false"} {
			w.do("GET", workKeys+"a"+query, "", accept).has("Content-Type", "application/json").has("Etag", tag)
		}
	}
	w.do("GET", workKeys+"a?raw", "", "If-None-Match: "+tag).want(304, "")
	w.do("GET", workKeys+"b?raw", "").problem(api.CodeNotFound, "")
	w.do("GET", workKeys+"a?raw=yes", "").problem(api.CodeInvalid, "", "raw must be true or false")
	w.do("PUT", workKeys+"a?raw=yes", "[a]").problem(api.CodeInvalid, "not_applied", "raw must be true or false")
	w.do("GET", "/v1/lists/work/entries/1?raw", "").problem(api.CodeInvalid, "", "not a known parameter")
	w.do("PATCH", workKeys+"a?raw", "b").problem(api.CodeInvalid, "not_applied", "not a known parameter")
	w.do("DELETE", workKeys+"a?purge", "").problem(api.CodeInvalid, "not_applied", "purge must be true or false")
}

func TestTextThatLooksLikeFieldsNeedsRaw(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const object = `{"title":"Milk"}`
	w.do("PUT", workKeys+"a", "First").want(201, "")
	needsRaw := func(body string, header ...string) {
		t.Helper()
		w.do("PUT", workKeys+"a", body, header...).problem(api.CodeMediaType, "not_applied", "?raw", `{"title":"..."}`)
		w.do("PUT", workKeys+"a?raw", body, header...).want(200, "")
		w.wantText("a", body+"\n")
	}
	for _, kind := range textTypes {
		for _, body := range []string{"[x] Milk", "title=Milk", " 'title=a'", "'{title:a}'", "\uFEFF" + object, `" [`, "“{a}”"} {
			needsRaw(body, kind)
		}
	}
	needsRaw(object, "Content-Type: text/plain")
	needsRaw(object, curlType, "Origin: http://"+w.addr)
	needsRaw("Milk", "Content-Type: application/octet-stream")

	for _, kind := range []string{curlType, "Content-Type: ", "Content-Type: application/json"} {
		for _, typo := range []string{`{"titel":"Milk"}`, ` {"title":"Milk"`, `{title:Milk}`} {
			w.do("PUT", workKeys+"a", typo, kind).problem(api.CodeInvalid, "not_applied")
			w.do("PUT", workKeys+"a?raw", typo, kind).want(200, "")
			w.wantText("a", typo+"\n")
		}
	}
	for _, body := range []string{"Milk", `"Milk"`, "42", "null", "[]"} {
		got := w.do("PUT", workKeys+"a", body, "Content-Type: application/json")
		got.problem(api.CodeInvalid, "not_applied", `send {"title":"..."}`)
	}
}

// Stored as text, such a mistake would replace the title and clear the notes.
func TestFormsAndBrokenJSONAreNotText(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("PUT", workKeys+"a", "Milk\n2 litres").want(201, "")

	for _, body := range []string{
		"done=true", "date=2018-12-19&title=Dentist", "list=bob&title=Buy milk", "repeat_from=done",
		"tags[]=a", "tags[0]=a&tags[1]=b", "tags%5B%5D=a",
		`"title":"a"}`, ` "done" : true`, `'notes': 'a'`, `“title”: “a”`, "title:Milk",
	} {
		w.do("PUT", workKeys+"a", body, curlType).problem(api.CodeMediaType, "not_applied", "?raw")
	}
	w.wantText("a", "Milk\n2 litres")

	for _, text := range []string{
		"port=5432", "a=1&b=2", "subtitle=on", "done", "notes: ask Ann", "Title=Milk", `"Dune": read it`,
		"https://example.org/?a=1&title=b", "Set done=true", "dGl0bGU=", "x=1", "x:1", "ports[0]=80",
	} {
		w.do("PUT", workKeys+"a", text, curlType).want(200, "")
		w.wantText("a", text+"\n")
	}
}

func TestTextRefusalNamesTheLimit(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	longest := strings.Repeat("é", 1000) + "\n" + strings.Repeat("n", 16384)
	for body, says := range map[string][]string{
		"":                        {"empty", "first line", `"notes"`},
		"\nMilk":                  {"empty", "first line", `"notes"`},
		"  \nMilk":                {"blank", "first line", `"notes"`},
		"a\tb":                    {"control characters", `"notes"`},
		strings.Repeat("é", 1001): {"1000 characters", `"notes"`},
		longest + "n":             {"notes must be at most 16384 bytes"},
		"a\n\x1b[31m":             {"notes must not contain control characters"},
		"Caf\xe9":                 {"UTF-8"},
	} {
		w.do("PUT", workKeys+"a", body, curlType).problem(api.CodeInvalid, "not_applied", says...)
	}
	w.do("PUT", workKeys+"a", strings.Repeat("a", 16385)).problem(api.CodeInvalid, "not_applied", "1000").omits("notes")
	w.do("PUT", workKeys+"a?raw", "a", "Content-Encoding: gzip").problem(api.CodeMediaType, "not_applied", "compressed")
	w.wantWrites(0)
	w.do("PUT", workKeys+"a", longest).want(201, "")
	w.wantText("a", longest)
}

func TestTextComesBackByteForByte(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	random := testseed.Rand(t, 0)
	pieces := []string{"a", "42", "null", "tomorrow", "#tag", "é", "e\u0301", "😀", "+", "%20", "&b=", `\n`, "<b>", "title=",
		"{", "[", `"`, "'", " ", "\u00a0", "\u2028", "\uFEFF", "\t", "\r", "\n", "\n", "\r\n", "\x00"}
	valid := regexp.MustCompile(`^(\P{Cc}*[^\p{Cc}\pZ]\P{Cc}*)\r?(?:\n([\P{Cc}\t\r\n]*))?$`)
	needsRaw := regexp.MustCompile(`^[\pZ\x{FEFF}"'\s]*(\{|\[|title=)`)

	stored := "First\n"
	w.do("PUT", workKeys+"a", stored).want(201, "")
	for range 400 {
		body := ""
		for range 1 + random.IntN(10) {
			body += pieces[random.IntN(len(pieces))]
		}
		query := []string{"", "?raw"}[random.IntN(2)]
		got := w.do("PUT", workKeys+"a"+query, body, textTypes[random.IntN(len(textTypes))])

		parts := valid.FindStringSubmatch(body)
		accepted := parts != nil && (query != "" || !needsRaw.MatchString(body))
		if accepted != (got.status == 200) || got.status >= 500 {
			t.Fatalf("PUT%s of %q: got %d %s", query, body, got.status, got.body)
		}
		if accepted {
			stored = parts[1] + "\n" + parts[2]
		}
		w.wantText("a", stored)
	}
}

// With a second type, openapi-fetch types the result as Entry | string, and released programs no longer compile.
func TestGetKeyIsDescribedWithOneType(t *testing.T) {
	t.Parallel()
	var doc struct {
		Paths map[string]struct {
			Get struct {
				Responses map[string]struct{ Content map[string]any }
			}
		}
	}
	if err := json.Unmarshal([]byte(newWorld(t).do("GET", "/openapi.json", "").body), &doc); err != nil {
		t.Fatal(err)
	}
	content := doc.Paths["/v1/lists/{list}/keys/{key}"].Get.Responses["200"].Content
	if len(content) != 1 || content["application/json"] == nil {
		t.Errorf("the answer is described as %v", content)
	}
}
