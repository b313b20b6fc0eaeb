package httpapi

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"todod/fsm"
)

// Thunderbird's real requests, with their headers, do what Eve meant. TestAppsThunderbird has recorded them, and began
// with the same lists.
func TestDAVThunderbird(t *testing.T) {
	r := newReplay(t, "testdata/thunderbird.txt")
	r.as("ann", "PUT", "/v1/lists/home/shares/eve", `{"may":"write"}`).want(204, "")
	r.as("ann", "PATCH", "/v1/lists/home", `{"tz":"`+r.zone+`"}`).want(200, "")
	for _, body := range []string{
		`{"title":"Cat","uid":"cat","date":"` + r.day(-1) + `","repeat":"FREQ=DAILY","assignee":"eve","rotation":["eve","ann"]}`,
		`{"title":"Sheets","uid":"sheets","date":"` + r.day(0) + `","repeat":"FREQ=WEEKLY;INTERVAL=2"}`,
		`{"title":"Trip","uid":"trip"}`,
		`{"title":"Pack","uid":"pack","parent":3}`,
	} {
		r.as("ann", "POST", "/v1/lists/home/entries", body).want(201, "")
	}
	r.as("eve", "POST", "/v1/lists/work/entries", `{"title":"Slides"}`).want(201, "")

	r.play("sign in")
	r.play("add")
	r.wantText("ann", "/v1/lists/home/entries?fields=title,done", `{"title":"Bread","done":false}`)

	r.play("tick a missed chore")
	r.wantText("ann", "/v1/lists/home/entries?fields=title,date,assignee", `{"title":"Cat","date":"`+r.day(1)+`","assignee":"ann"}`)

	r.play("postpone")
	r.wantText("ann", "/v1/lists/home/entries?fields=title,date", `{"title":"Sheets","date":"`+r.day(1)+`"}`)
	if object := r.as("ann", "GET", "/dav/me/home/sheets.ics", "").body; strings.Count(object, "BEGIN:VTODO") != 1 {
		t.Errorf("after the postponement, other apps get\n%s", object)
	}
	r.play("tick the postponed chore")
	r.wantText("ann", "/v1/lists/home/entries?fields=title,date", `{"title":"Sheets","date":"`+r.day(14)+`"}`)

	r.play("move")
	r.wantText("eve", "/v1/lists/work/entries?fields=title", `[{"title":"Slides"},{"title":"Trip"}]`)
	r.wantText("ann", "/v1/lists/home/entries?fields=title,parent",
		`[{"title":"Cat"},{"title":"Sheets"},{"title":"Pack"},{"title":"Bread"}]`)
}

// replay sends an app's recorded requests as Eve, at the time of the recording.
type replay struct {
	*people
	requests []txtar.File // named after their step
	now      time.Time
	zone     string
}

func newReplay(t *testing.T, file string) *replay {
	t.Helper()
	archive, err := txtar.ParseFile(file)
	if err != nil {
		t.Fatal(err)
	}
	r := &replay{people: newPeople(t, "ann", "eve"), requests: archive.Files}
	var at string
	if _, err := fmt.Sscanf(string(archive.Comment), "Recorded by make apps-test at %s in %s", &at, &r.zone); err != nil {
		t.Fatal(err)
	}
	if r.now, err = time.Parse(time.RFC3339, at); err != nil {
		t.Fatal(err)
	}

	r.node.now = r.now.UnixMilli()
	r.srv.cfg.Now = func() time.Time { return r.now }
	r.token("app", "eve", fsm.Credential{})
	return r
}

// day returns the date that is some days after the recording.
func (r *replay) day(after int) string {
	return r.now.AddDate(0, 0, after).Format(time.DateOnly)
}

func (r *replay) wantText(who, path, want string) {
	r.t.Helper()
	if got := r.as(who, "GET", path, "").want(200, "").body; !strings.Contains(got, want) {
		r.t.Errorf("%s is %s, want %s", path, got, want)
	}
}

// play sends the requests of a step. Each goes first without the token, which the app sends only after a challenge.
func (r *replay) play(step string) {
	r.t.Helper()
	played := false
	for _, request := range r.requests {
		if request.Name != step {
			continue
		}
		played = true
		method, path, header, body := r.adapt(string(request.Data))
		if !strings.Contains(string(request.Data), "\nSec-Fetch-Mode: ") {
			r.t.Errorf("%s: the recording lacks the header that makes Thunderbird look like a browser", step)
		}
		r.do(method, path, body, header...).want(401, "").has("Www-Authenticate", basicChallenge)
		if a := r.do(method, path, body, append(header, basicAuth("eve", r.secrets["app"]))...); a.status/100 != 2 {
			r.t.Fatalf("%s: %s got %d: %s", step, a.what, a.status, a.body)
		}
	}
	if !played {
		r.t.Fatalf("the recording has no step %q", step)
	}
}

var (
	sharedListPath = regexp.MustCompile(`/dav/eve/~\w+/`)
	recordedHost   = regexp.MustCompile(`10\.77\.0\.1:\d+`)
)

// adapt parses a request, and gives it this cluster's address, path of the shared list and ETag.
func (r *replay) adapt(request string) (method, path string, header []string, body string) {
	home := r.as("eve", "PROPFIND", "/dav/eve/", "", "Depth: 1").want(207, "").body
	request = sharedListPath.ReplaceAllString(request, sharedListPath.FindString(home))
	request = recordedHost.ReplaceAllString(request, r.addr)

	head, body, _ := strings.Cut(request, "\n\n")
	lines := strings.Split(head, "\n")
	method, path, _ = strings.Cut(lines[0], " ")
	for _, line := range lines[1:] {
		if strings.HasPrefix(line, "If-Match: ") {
			line = "If-Match: " + r.as("eve", "GET", path, "").want(200, "").header.Get("Etag")
		}
		header = append(header, line)
	}
	return method, path, header, strings.ReplaceAll(body, "\n", "\r\n")
}
