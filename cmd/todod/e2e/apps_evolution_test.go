package e2e_test

import (
	"net"
	"os/exec"
	"strings"
	"testing"

	"todod/deploy/need"
)

// evolution-data-server signs in as Eve. It lists, completes, edits, deletes and creates to-dos in Ann's shared list.
func TestE2ECalDAVEvolution_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	skipInShortRace(t)
	need.Programs(t, "dbus-run-session", "/usr/libexec/evolution-calendar-factory")
	need.Python(t, "gi")
	if exec.Command("/usr/bin/python3", "-c", "import gi; gi.require_version('ECal', '2.0')").Run() != nil {
		need.Skip(t, need.Package("gir1.2-ecal-2.0"))
	}
	h := newSharedHome(t, newGroup(t, 1))
	n := h.nodes[0]
	day := comingMonday()
	h.annAdds(n,
		`{"title":"Report","start":"`+day(2)+`","date":"`+day(4)+`","repeat":"FREQ=WEEKLY;BYDAY=FR"}`,
		`{"title":"Plants","date":"`+day(4)+`","repeat":"FREQ=WEEKLY;INTERVAL=2;COUNT=9","repeat_from":"done"}`,
		`{"title":"Link","uid":"https://example.org/t/1"}`,
	)
	token := h.eveTypes("token", "Evolution")
	host, port, err := net.SplitHostPort(n.HTTP)
	must(t, err)
	d := newDevice(t, map[string]string{".config/evolution/sources/todod.source": "[Data Source]\nDisplayName=home\nEnabled=true\n[Task List]\nBackendName=caldav\n" +
		"[Authentication]\nHost=" + host + "\nPort=" + port + "\nUser=eve\nMethod=plain/password\nRememberPassword=false\n" +
		"[Security]\nMethod=none\n[WebDAV Backend]\nResourcePath=/dav/eve/" + h.sharedSegment(n, token) + "/\n"})
	out := d.run("env", "-i", "HOME="+d.dir, "PATH=/usr/bin:/bin", "GIO_USE_NETWORK_MONITOR=base", "GIO_USE_PROXY_RESOLVER=dummy", "GSETTINGS_BACKEND=memory",
		"dbus-run-session", "/usr/bin/python3", absolute(t, "testdata/caldav/evolution.py"), token)
	want := `[{"title":"Report","date":"` + day(11) + `","start":"` + day(9) + `"},` +
		`{"title":"Ferns","date":"` + day(4) + `","repeat_from":"done"},{"title":"Tea"}]`
	if got := h.annReads(n, "?fields=title,date,start,repeat_from"); !strings.Contains(got, want) {
		t.Errorf("the list is %s after\n%s", got, out)
	}
}
