package transfer

import (
	"archive/zip"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"golang.org/x/text/encoding/htmlindex"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
)

// savedAs returns a text in an encoding.
func savedAs(t *testing.T, name, text string) string {
	t.Helper()
	charset, err := htmlindex.Get(name)
	if err == nil {
		text, err = charset.NewEncoder().String(text)
	}
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// zipped returns an archive of names and contents.
func zipped(files ...string) string {
	var b strings.Builder
	z := zip.NewWriter(&b)
	for i := 0; i < len(files); i += 2 {
		member, _ := z.Create(files[i])
		_, _ = io.WriteString(member, files[i+1])
	}
	_ = z.Close()
	return b.String()
}

// wantRefusal imports a file into its own lists, and checks that it is refused and that no list exists.
func wantRefusal(w *apitest.World, query, file, needs string, says ...string) {
	w.T.Helper()
	answer := w.Do("POST", "/v1/import?"+query, file, "Content-Type: text/plain; charset=windows-1252").Want(http.StatusBadRequest, "")
	for _, text := range says {
		answer.Contains(text)
	}
	var refusal api.Problem
	answer.Decode(&refusal)
	if refusal.Import == nil || refusal.Import.Needs != needs {
		w.T.Errorf("the refusal %s should need %q", answer.Body, needs)
	}
	if lists := w.Get("/v1/lists"); strings.Contains(lists, `"name"`) {
		w.T.Errorf("a refused file has left lists: %s", lists)
	}
}

func TestEachFormatIsReadInTheNamedEncoding(t *testing.T) {
	const calendar = "BEGIN:VCALENDAR\nBEGIN:VTODO\nSUMMARY:Milk\nEND:VTODO\nBEGIN:VTODO\nSUMMARY:%s\nEND:VTODO\nEND:VCALENDAR\n"
	files := []struct {
		query, text string
		line        int
	}{
		{"", "Task,Due\nMilk,\n%s,\n", 3},
		{"format=todotxt", "Milk\n%s\n", 2},
		{"", "- [ ] Milk\n- [ ] %s\n", 2},
		{"", "[{\"title\":\"Milk\"},\n{\n\"title\":\"%s\"}]", 3},
		{"", "[{\"description\":\"Milk\",\"status\":\"pending\"},\n{\"description\":\"%s\"}]", 2},
		{"", calendar, 6},
	}
	titles := map[string]string{"windows-1252": "Karte „Gruß“ schreiben", "windows-1251": "Купить хлеб", "shift_jis": "表を買う"}
	for name, title := range titles {
		for _, f := range files {
			w := apitest.NewWorld(t)
			file := savedAs(t, name, fmt.Sprintf(f.text, title))
			wantRefusal(w, f.query, file, "encoding", fmt.Sprintf("line %d: ", f.line), "correct this line", "windows-1252", "--encoding")
			w.Do("POST", "/v1/lists/bob/import?encoding="+name+"&"+f.query, file, "Content-Type: application/octet-stream").
				Want(http.StatusOK, "")
			// Earlier releases derived the uid from the same text.
			wantImport(w, f.query, fmt.Sprintf(f.text, title), "0 0 2 0 0", "Milk / "+title)
		}
	}
}

func TestInvalidTextIsRefused(t *testing.T) {
	w := apitest.NewWorld(t)
	wantRefusal(w, "", "T\xe4tigkeit\nM\xfcll\n", "encoding", "line 1: ")
	wantRefusal(w, "", "Task,Notes\nMilk,\"a\nb\xfc\"\n", "encoding", "line 3: ")
	wantRefusal(w, "", "\ufeffTask\nM\xfcll\n", "", "line 2: the text is not valid UTF-8: correct this line")
	wantRefusal(w, "encoding=shift_jis", "Task\nMilk\x81\n", "encoding", "line 2: the text is not valid shift_jis")
	wantRefusal(w, "", "\xff\xfe"+savedAs(t, "utf-16le", "Task\nMilk")+"\x00\xd8", "", "line 2: the text is not valid utf-16le")
	wantRefusal(w, "", savedAs(t, "utf-16le", "Task\nКупить хлеб\n"), "", "no text", "--encoding")
	wantRefusal(w, "", zipped("a.csv", "Task\nMilk\n", "b.csv", "Task\nM\xfcll\n"), "encoding", "b.csv, line 2: ")
	w.Do("POST", "/v1/import?encoding=klingon", "Task\nMilk\n").Want(http.StatusBadRequest, "").Contains("such as utf-8, windows-1252")
}

func TestValidTextIsNotRefused(t *testing.T) {
	for _, c := range []struct{ query, file, title string }{
		{"encoding=windows-1252", "\ufeffTask\nMüll\n", "Müll"},
		{"encoding=windows-1252", savedAs(t, "utf-16be", "\ufeffTask\nMüll\n"), "Müll"},
		{"encoding=utf-16le", savedAs(t, "utf-16le", "Task\nКупить хлеб\n"), "Купить хлеб"},
		{"encoding=UTF-8", "Task\nM\ufffdll\n", "M\ufffdll"},
		{"encoding=windows-1252", "T\xe4tigkeit\nViel Spa\xdf\x85\n", "Viel Spaß…"},
		{"", "BEGIN:VCALENDAR\nBEGIN:VTODO\nSUMMARY:M\xc3\n \xbcll\nEND:VTODO\nEND:VCALENDAR\n", "Müll"},
		{"", "Task,Other\nMilk,a" + strings.Repeat("ü", 70_000) + "\n", "Milk"}, // the limit of a cell falls within a character
	} {
		wantImport(apitest.NewWorld(t), c.query, c.file, "1 0 0 0 0", c.title)
	}
}

func TestQuotedPrintableHasTheEncodingOfTheFile(t *testing.T) {
	const file = "BEGIN:VCALENDAR\nBEGIN:VTODO\nSUMMARY;ENCODING=QUOTED-PRINTABLE:M=FCll\nEND:VTODO\nEND:VCALENDAR\n"
	w := apitest.NewWorld(t)
	wantRefusal(w, "", file, "encoding", "line 3: ")
	wantImport(w, "encoding=windows-1252", file, "1 0 0 0 0", "Müll")
}

func TestInvalidLineDropsOnlyItsPart(t *testing.T) {
	var file strings.Builder
	for i := range todo.MaxBatch + 5 {
		fmt.Fprintln(&file, "task", i)
	}
	w := apitest.NewWorld(t)
	w.Do("POST", "/v1/lists/bob/import?format=todotxt", file.String()+"M\xfcll\nlast\n").
		Want(http.StatusBadRequest, "").Contains("line 1006: ").Contains("1000 entries were added")
}

func TestEncodingOfAnArchive(t *testing.T) {
	w := apitest.NewWorld(t)
	w.Do("POST", "/v1/import?encoding=windows-1252", zipped("K\xfcche.csv", "Task\nM\xfcll\n", "Büro.csv", "Task\nInk\n")).Want(http.StatusOK, "")
	w.Do("POST", "/v1/import", zipped("T\x81r.csv", "Task\nOil\n", "\xff.png", "\xff")).Want(http.StatusOK, "") // as Windows writes names
	for list, title := range map[string]string{"Küche": "Müll", "Büro": "Ink", "Tür": "Oil"} {
		w.Do("GET", "/v1/lists/"+list+"/entries/1", "").Contains(title)
	}

	own := w.Get("/v1/lists/Küche/export?format=zip")
	wantImport(w, "encoding=windows-1251", own, "1 0 0 0 0", "Müll")
}

func TestCalDAVRefusesInvalidUTF8(t *testing.T) {
	const object = "BEGIN:VCALENDAR\r\nBEGIN:VTODO\r\nUID:a\r\nSUMMARY:%s\r\nEND:VTODO\r\nEND:VCALENDAR\r\n"
	w := apitest.NewWorld(t)
	w.Post("bob", `{"title":"Milk"}`)
	w.Do("PUT", "/dav/me/bob/a.ics", fmt.Sprintf(object, "M\xfcll"), apitest.CalendarType).
		Want(http.StatusBadRequest, "").Contains("send the iCalendar object in UTF-8")
	w.Do("PUT", "/dav/me/bob/a.ics", fmt.Sprintf(object, "M\xc3\r\n \xbcll"), apitest.CalendarType).Want(http.StatusCreated, "")
	w.Do("GET", "/v1/lists/bob/entries/2", "").Contains("Müll")
}
