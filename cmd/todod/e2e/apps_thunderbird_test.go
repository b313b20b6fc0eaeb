//go:build house

package e2e_test

import (
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/deploy/need"
)

// Eve uses Thunderbird with Ann's shared list, at a follower with HTTPS. 'make apps-test' runs this in a network namespace
// without a way out. APPS_REQUESTS names a file that gets Thunderbird's requests, in the form that TestDAVThunderbird
// reads from httpapi/internal/routes/calendars/testdata/thunderbird.txt.
func TestAppsThunderbird(t *testing.T) {
	if os.Getenv("APPS_TEST") == "" {
		t.Skip("run 'make apps-test'")
	}
	wantEmptyNetwork(t, "apps-test")
	need.Programs(t, "thunderbird", "certutil", "ip")
	runIP(t, "link set lo up")
	runIP(t, "addr add 10.77.0.1/32 dev lo")
	https := func(n *node) string { return "10.77.0.1:844" + strings.TrimPrefix(n.ID, "n") }
	g := startGroup(t, 3, func(n *node) { n.Args = append(n.Args, "--https", https(n)) })
	follower := g.others(g.leader())[0]
	s := newThunderbirdStory(t, newSharedHome(t, g), follower)

	offered := s.do("signIn", "https://"+https(follower)+"/", "eve", s.eveTypes("token", "Thunderbird"))
	if !slices.Equal(offered, []string{"home (ann)", "work"}) {
		t.Fatalf("the wizard offers %q", offered)
	}
	s.do("show", "Slides")
	s.do("show", "Pack")
	s.record("sign in")

	s.do("add", "home (ann)", "Bread")
	s.wantEntry("?fields=title,done", `{"title":"Bread","done":false}`)
	s.record("add")

	// Yesterday's row is still open. One tick of today's row moves the chore to tomorrow, and passes the turn once.
	s.do("show", s.row("Cat", -1))
	s.do("tick", s.row("Cat", 0))
	s.wantEntry("?fields=title,date,assignee", `{"title":"Cat","date":"`+s.day(1)+`","assignee":"ann"}`)
	s.do("lose", s.row("Cat", -1))
	s.record("tick a missed chore")

	// Tasks.org stops at an object with two VTODOs. The next tick returns to the regular day.
	s.do("postpone", s.row("Sheets", 0))
	s.wantEntry("?fields=title,date", `{"title":"Sheets","date":"`+s.day(1)+`"}`)
	object := s.as("ann", follower, 200, "GET", "/dav/me/home/sheets.ics", "").body
	if strings.Count(object, "BEGIN:VTODO") != 1 {
		t.Errorf("after the postponement, other apps get\n%s", object)
	}
	s.do("show", s.row("Sheets", 1))
	s.record("postpone")
	s.do("tick", s.row("Sheets", 1))
	s.wantEntry("?fields=title,date", `{"title":"Sheets","date":"`+s.day(14)+`"}`)
	s.do("lose", s.row("Sheets", 1))
	s.record("tick the postponed chore")

	// Thunderbird knows no subtasks, so it moves Trip alone.
	s.do("move", "Trip", "work")
	s.wantEntry("/3", `"code":"not_found"`)
	waitFor(t, "Trip in work", func() error { return containsText(s.eveTypes("ls", "work"), "Trip") })
	s.record("move")
	s.wantEntry("?fields=title,parent", `[{"title":"Cat"},{"title":"Sheets"},{"title":"Pack"},{"title":"Bread"}]`)

	s.annAdds(follower, `{"title":"Candles"}`)
	s.do("sync")
	s.do("show", "Candles")
	s.do("show", "Pack")
}

// wantEmptyNetwork fails a test that could reach another machine.
func wantEmptyNetwork(t *testing.T, target string) {
	t.Helper()
	all, err := net.Interfaces()
	must(t, err)
	for _, i := range all {
		if i.Flags&(net.FlagUp|net.FlagLoopback) == net.FlagUp {
			t.Fatalf("this test needs an empty network namespace: run 'make %s'", target)
		}
	}
}

// thunderbirdStory is Eve's Thunderbird and the cluster that it uses.
type thunderbirdStory struct {
	*sharedHome
	*thunderbird
	t        *testing.T
	node     *node
	now      time.Time // in the household's time zone
	requests string    // a txtar archive
}

// newThunderbirdStory fills the lists and starts Thunderbird.
func newThunderbirdStory(t *testing.T, h *sharedHome, n *node) *thunderbirdStory {
	s := &thunderbirdStory{sharedHome: h, t: t, node: n, now: daytime(t)}
	h.as("ann", n, 200, "PATCH", "/v1/lists/home", `{"tz":"`+s.now.Location().String()+`"}`)
	h.annAdds(n,
		`{"title":"Cat","uid":"cat","date":"`+s.day(-1)+`","repeat":"FREQ=DAILY","assignee":"eve","rotation":["eve","ann"]}`,
		`{"title":"Sheets","uid":"sheets","date":"`+s.day(0)+`","repeat":"FREQ=WEEKLY;INTERVAL=2"}`,
		`{"title":"Trip","uid":"trip"}`,
		`{"title":"Pack","uid":"pack","parent":3}`,
	)
	h.eveTypes("add", "work", "Slides")

	s.thunderbird = startThunderbird(t, n.must(200, "GET", "/ca.pem", "").body, s.now.Location())
	if file := os.Getenv("APPS_REQUESTS"); file != "" {
		s.requests = fmt.Sprintf("Recorded by make apps-test at %s in %s\n", s.now.Format(time.RFC3339), s.now.Location())
		t.Cleanup(func() { must(t, os.WriteFile(file, []byte(s.requests), 0o600)) })
	}
	return s
}

// daytime returns the time in a zone in which midnight is hours away.
func daytime(t *testing.T) time.Time {
	for _, name := range []string{"Europe/Berlin", "America/Los_Angeles", "Asia/Tokyo"} {
		zone, err := time.LoadLocation(name)
		must(t, err)
		if now := time.Now().In(zone); now.Hour() >= 2 && now.Hour() < 22 {
			return now
		}
	}
	panic("it cannot be midnight in all three zones")
}

// day returns the date that is some days after today.
func (s *thunderbirdStory) day(after int) string {
	return s.now.AddDate(0, 0, after).Format(time.DateOnly)
}

// row returns the name of a row in thunderbird.js.
func (s *thunderbirdStory) row(title string, after int) string {
	return title + " " + s.now.AddDate(0, 0, after).Format("20060102")
}

// wantEntry waits until Ann reads a text below /v1/lists/home/entries.
func (s *thunderbirdStory) wantEntry(rest, want string) {
	s.t.Helper()
	waitFor(s.t, "Thunderbird's upload", func() error {
		a, err := s.node.do("GET", "/v1/lists/home/entries"+rest, "", "Authorization", "Bearer "+s.secrets["ann"])
		if err != nil {
			return err
		}
		return containsText(a.body, want)
	})
}

// keptRequest matches the uploads, and the request that first meets the challenge.
var keptRequest = regexp.MustCompile(`^(PUT /dav/|DELETE |PROPFIND /dav/\n)`)

// record keeps the requests since its last call, under the name of a step. A request that was sent again is kept once.
func (s *thunderbirdStory) record(step string) {
	var seen []string
	for _, request := range s.do("requests") {
		line, _, _ := strings.Cut(request, "\n")
		if keptRequest.MatchString(request) && !slices.Contains(seen, line) {
			seen = append(seen, line)
			s.requests += "-- " + step + " --\n" + request
		}
	}
}
