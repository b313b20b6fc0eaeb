package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"todod/deploy/need"
)

// device is a folder in which programs keep their settings and their copies of the lists.
type device struct {
	t   *testing.T
	dir string
}

func newDevice(t *testing.T, files map[string]string) *device {
	t.Helper()
	d := &device{t, t.TempDir()}
	for name, text := range files {
		path := filepath.Join(d.dir, name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o755))
		must(t, os.WriteFile(path, []byte(strings.ReplaceAll(text, "DIR", d.dir)), 0o600))
	}
	return d
}

// run runs a program that must succeed, and returns what it printed.
func (d *device) run(name string, args ...string) string {
	d.t.Helper()
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Env = d.dir, append(os.Environ(), "HOME="+d.dir, "TZ=UTC", "LANG=C.UTF-8")
	cmd.Stdin = strings.NewReader(strings.Repeat("y\n", 20))
	out, err := cmd.CombinedOutput()
	if err != nil {
		d.t.Fatalf("%s %s failed: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return string(out)
}

// pointTo makes vdirsyncer sync one of Eve's lists with a node. Its own copy is called home.
func (d *device) pointTo(n *node, segment, token string) {
	d.t.Helper()
	config := strings.ReplaceAll(`[general]
status_path = "DIR/status/"
[pair todos]
a = "local"
b = "remote"
collections = [["home", "home", "`+segment+`"]]
[storage local]
type = "filesystem"
path = "DIR/lists/"
fileext = ".ics"
[storage remote]
type = "caldav"
item_types = ["VTODO"]
url = "http://`+n.HTTP+`/"
username = "eve"
password = "`+token+`"
`, "DIR", d.dir)
	must(d.t, os.WriteFile(filepath.Join(d.dir, "vdirsyncer"), []byte(config), 0o600))
	d.run("vdirsyncer", "-c", "vdirsyncer", "discover") // its cache is tied to one URL
}

// editAfterComment lets todoman change Bread, and has a comment arrive before vdirsyncer uploads that.
func (d *device) editAfterComment(h *sharedHome, n *node) {
	d.t.Helper()
	d.run("vdirsyncer", "-c", "vdirsyncer", "sync") // until it has fetched its last update, it takes that for a change by others
	d.run("todoman", "-c", "todoman.py", "edit", "--priority", "medium", "2")
	h.as("ann", n, 201, "POST", "/v1/lists/home/entries/2/comments", `{"text":"Rye, please."}`)
	d.run("vdirsyncer", "-c", "vdirsyncer", "sync") // fails at a conflict or a 412
	if got := h.annReads(n, "/2"); !strings.Contains(got, `"priority":2`) {
		d.t.Errorf("after the edit, the to-do is %s", got)
	}
	if got := h.annReads(n, "/2/comments"); !strings.Contains(got, "Rye, please.") {
		d.t.Errorf("after the edit, the comments are %s", got)
	}
}

// Real programs at different nodes sign in as Eve, and use Ann's shared list. They continue at another node when the
// leader is killed.
func TestE2ECalDAVClients_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	g := newGroup(t, 3)
	leader := g.leader()
	one, two := g.others(leader)[0], g.others(leader)[1]
	h := newSharedHome(t, g)
	h.annAdds(one, newEntry("Milk"))
	token := h.eveTypes("token", "apps")
	segment := h.sharedSegment(one, token)

	var vdir *device
	if need.HasPrograms(t, "vdirsyncer", "todoman") {
		vdir = newDevice(t, map[string]string{"todoman.py": "path = 'DIR/lists/*'\ndate_format = '%Y-%m-%d'\ntime_format = '%H:%M'\ndefault_list = 'home'\n", "status/x": "", "lists/x": ""})
		day := comingMonday()(0)
		vdir.pointTo(leader, segment, token)
		vdir.run("vdirsyncer", "-c", "vdirsyncer", "sync")
		vdir.run("todoman", "-c", "todoman.py", "new", "--due", day+" 10:00", "Bread")
		vdir.run("vdirsyncer", "-c", "vdirsyncer", "sync")
		vdir.run("todoman", "-c", "todoman.py", "edit", "--priority", "high", "2") // before vdirsyncer knows the upload's ETag
		vdir.run("vdirsyncer", "-c", "vdirsyncer", "sync")
		if got := h.annReads(two, "?fields=title,due,priority"); !strings.Contains(got, `{"title":"Bread","priority":1,"due":"`+day+`T10:00:00Z"}`) {
			t.Errorf("todoman's to-do is %s", got)
		}
		vdir.editAfterComment(h, leader)
	} else {
		h.annAdds(one, newEntry("Bread"))
	}

	leader.Kill()
	h.waitServing(one, two)

	titles := []string{"Bread"}
	if need.HasPython(t, "caldav") {
		titles = append(titles, "Candles")
		if got := newDevice(t, nil).run("/usr/bin/python3", absolute(t, "testdata/caldav/client.py"), "http://"+one.HTTP+"/dav/", token); got != "Bread\nCandles\n" {
			t.Errorf("python-caldav finds the open to-dos %q", got)
		}
	}
	if js := tsdav(t); js != nil {
		want := strings.Join(append(titles, "Milk"), " ") + "\n207 balloons.ics\n"
		if got := js.run("node", "client.mjs", "http://"+one.HTTP, "http://"+two.HTTP, token); got != want && got != strings.Replace(want, "207", "200", 1) {
			t.Errorf("tsdav finds %q, want %q", got, want)
		}
		titles = append(titles, "Balloons")
	}
	if vdir != nil {
		vdir.pointTo(two, segment, token)
		vdir.run("vdirsyncer", "-c", "vdirsyncer", "sync")
		got := vdir.run("todoman", "-c", "todoman.py", "list")
		for _, title := range titles {
			if !strings.Contains(got, title) {
				t.Errorf("todoman has no %s after the leader died:\n%s", title, got)
			}
		}
	}
	if need.HasPrograms(t, "calcurse", "calcurse-caldav") && need.HasPython(t, "httplib2") {
		config := "[General]\nHostname = " + two.HTTP + "\nPath = /dav/me/" + segment + "/\nHTTPS = No\nDryRun = No\n" +
			"SyncFilter = todo\n[Auth]\nUsername = eve\nPassword = " + token + "\n"
		c := newDevice(t, map[string]string{
			".config/calcurse/caldav/config": config,
			".local/share/calcurse/todo":     "", ".config/calcurse/conf": "", ".local/share/calcurse/apts": "", ".config/calcurse/caldav/hooks/x": "",
		})
		c.run("/usr/bin/python3", "/usr/bin/calcurse-caldav", "--init", "keep-remote")
		if got := c.run("calcurse", "-t"); !strings.Contains(got, "Bread") {
			t.Errorf("calcurse has %s", got)
		}
		must(t, os.WriteFile(filepath.Join(c.dir, ".local/share/calcurse/todo"), []byte("[3] Ice\n"), 0o600))
		c.run("/usr/bin/python3", "/usr/bin/calcurse-caldav")
		if got := h.annReads(two, "?fields=title&done=false"); !strings.Contains(got, `"entries":[{"title":"Ice"}]`) {
			t.Errorf("after calcurse removed all and added one, there are %s", got)
		}
	}
}

func absolute(t *testing.T, path string) string {
	t.Helper()
	path, err := filepath.Abs(path)
	must(t, err)
	return path
}

// tsdav installs tsdav with npm and returns its device, or nil if that fails.
func tsdav(t *testing.T) *device {
	t.Helper()
	script, err := os.ReadFile("testdata/caldav/client.mjs")
	must(t, err)
	d := newDevice(t, map[string]string{"client.mjs": string(script)})
	if !need.HasNPM(t, d.dir, "tsdav@2.5.2") {
		return nil
	}
	return d
}

const davProps = `<D:prop xmlns:D="DAV:"><D:getetag/></D:prop>`

// davSync asks a node what changed in a list since a token.
func (n *node) davSync(token string) (answer string, next string) {
	n.t.Helper()
	a := n.must(207, "REPORT", "/dav/me/home/", `<D:sync-collection xmlns:D="DAV:"><D:sync-token>`+token+`</D:sync-token><D:sync-level>1</D:sync-level>`+davProps+`</D:sync-collection>`)
	_, next, _ = strings.Cut(a.body, "<D:sync-token>")
	next, _, _ = strings.Cut(next, "</D:sync-token>")
	return a.body, next
}

func davTodo(uid, title string) string {
	return "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//a//b\r\nBEGIN:VTODO\r\nUID:" + uid + "\r\nDTSTAMP:20261220T081500Z\r\nSUMMARY:" + title + "\r\nEND:VTODO\r\nEND:VCALENDAR\r\n"
}

// Sync tokens and ETags work on every node, across a failover and a restore. A node without a majority answers 503.
func TestE2ECalDAVAcrossNodes_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	skipInShortRace(t)
	const kind, calendar = "Content-Type", "text/calendar"
	g := newGroup(t, 3)
	leader := g.leader()
	one, two := g.others(leader)[0], g.others(leader)[1]
	one.must(201, "MKCALENDAR", "/dav/me/home/", "")

	// If two devices create the same file on different nodes, exactly one succeeds.
	for i := range 5 {
		path, codes := fmt.Sprintf("/dav/me/home/%d.ics", i), make(chan int)
		for _, n := range []*node{one, two} {
			go func() {
				a, err := n.do("PUT", path, davTodo(fmt.Sprint(i), "by "+n.ID), kind, calendar, "If-None-Match", "*")
				if err != nil {
					a.status = 0
				}
				codes <- a.status
			}()
		}
		if a, b := <-codes, <-codes; a+b != 201+412 {
			t.Errorf("%s was answered %d and %d", path, a, b)
		}
	}

	all, token := one.davSync("")
	if strings.Count(all, "<D:getetag>") != 5 {
		t.Fatalf("the first sync must list 5 to-dos:\n%v", all)
	}
	two.must(204, "DELETE", "/dav/me/home/0.ics", "")
	tag := two.must(200, "GET", "/dav/me/home/1.ics", "").header.Get("ETag")
	file := filepath.Join(t.TempDir(), "backup")
	must(t, os.WriteFile(file, []byte(two.must(200, "GET", "/v1/backup", "").body), 0o600))
	two.must(204, "PUT", "/dav/me/home/2.ics", davTodo("2", "changed"), kind, calendar)
	leader.Kill()
	g.leader(one, two)
	changed, next := two.davSync(token)
	if strings.Count(changed, "<D:response>") != 2 || !strings.Contains(changed, "/0.ics</D:href><D:status>HTTP/1.1 404") || !strings.Contains(changed, "/2.ics</D:href><D:propstat>") {
		t.Errorf("since the token of another node: %s", changed)
	}
	if a, b := one.must(200, "GET", "/dav/me/home/1.ics", ""), two.must(200, "GET", "/dav/me/home/1.ics", ""); a.body != b.body || a.header.Get("ETag") != tag || b.header.Get("ETag") != tag {
		t.Errorf("two nodes have\n%s %s\n%s %s", a.header.Get("ETag"), a.body, b.header.Get("ETag"), b.body)
	}

	// A restore invalidates the sync token but not the ETags.
	backup, err := os.ReadFile(file)
	must(t, err)
	one.must(200, "POST", "/v1/restore", string(backup), kind, "application/octet-stream")
	if a := two.must(403, "REPORT", "/dav/me/home/", `<D:sync-collection xmlns:D="DAV:"><D:sync-token>`+next+`</D:sync-token>`+davProps+`</D:sync-collection>`); !strings.Contains(a.body, "valid-sync-token") {
		t.Errorf("a sync token from before the restore got %v, want the condition valid-sync-token", a.body)
	}
	two.must(204, "PUT", "/dav/me/home/1.ics", davTodo("1", "made offline"), kind, calendar, "If-Match", tag)

	one.Kill()
	for _, a := range [][2]string{{"PROPFIND", ""}, {"REPORT", `<D:sync-collection xmlns:D="DAV:"><D:sync-token/>` + davProps + `</D:sync-collection>`}, {"MKCALENDAR", ""}} {
		if got := two.must(503, a[0], "/dav/me/home/", a[1]); got.header.Get("Retry-After") == "" {
			t.Errorf("%s without a majority: %v", a[0], got.header)
		}
	}
}
