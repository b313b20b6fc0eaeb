package main

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"todod/cmd/internal/clitest"
	"todod/cmd/localnode"
	"todod/deploy/need"
	"todod/server/datadir"
)

// changingLines has a line for each way in which a command changes a running node. setup gets no name or address,
// which it would look for in the network.
var changingLines = []string{
	"user add eve", "user add eve --display-name Eve", "user reset ann", "user remove ann", "settings trash_days 90",
	"token", "token --replace n3", "token --nodes 3", "join $TOKEN", "join $SERVER", "setup", "setup --port 8443",
	"oidc http://$SERVER --client-id todod", "oidc off", "restore $BACKUP", "dismiss backups_gone", "clock --set-back",
	"remove n3", "leave", "promote n2", "transfer", "transfer n2", "snapshot",
}

// folderLines change the folder of a stopped node.
var folderLines = []string{"reset --yes", "reset --yes --join $TOKEN", "recover --yes", "recover --join $SERVER"}

// otherCommands only read, or run nodes of their own.
var otherCommands = strings.Fields(
	"status members secret backup verify audit events log serve demo bench")

// mayIgnore matches "FLAG: LINE" if the flag rightly leaves the line's first change as it is.
var mayIgnore = regexp.MustCompile(strings.Join([]string{
	`^(yes|output|timeout|credentials):`, // they concern no change
	`^etc:`,                              // keepalived is configured in a later step
	`^non-voter: join \$TOKEN --socket`,  // the first write only chooses the addresses
	`^accept-loss: recover `,             // the folder has lost nothing
	`^empty: reset --yes --data `,        // the folder names no other member
	`^join: recover --join `,             // it adds a second address of the same cluster
	`^server: .* --server `,              // so does this flag
}, "|"))

// optionBench is a node with an account, behind a recorder that listens on a port and on a socket.
type optionBench struct {
	t        *testing.T
	program  string
	node     *localnode.Node
	recorder *clitest.WriteRecorder
	vars     map[string]string // for $NAME in a line
}

// Each flag is added to each line that changes something. It must alter the change, stop it, or get a remark.
func TestNoOptionIsIgnored_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	b := newOptionBench(t)
	for _, line := range changingLines {
		b.tryEachFlag(line+" --socket $SOCKET", b.firstWrite)
	}
	b.tryEachFlag("join $TOKEN --server $SERVER", b.firstWrite)

	b.must(b.node.Stop(t.Context()))
	b.vars["SERVER"] = b.startNode("n2").HTTP // another cluster, for recover --join
	for _, line := range folderLines {
		b.tryEachFlag(line+" --data $COPY --id n1", b.folderChange)
	}
}

func TestEachCommandHasALineForOptions(t *testing.T) {
	for _, cmd := range newRoot(os.Getenv).Commands() {
		runsIt := func(line string) bool { return strings.Fields(line)[0] == cmd.Name() }
		if !cmd.Hidden && !slices.ContainsFunc(slices.Concat(changingLines, folderLines, otherCommands), runsIt) {
			t.Errorf("add 'todod %s' to changingLines, folderLines or otherCommands", cmd.Name())
		}
	}
}

func (b *optionBench) tryEachFlag(line string, effectOf func(line string) (change, stderr string)) {
	plainChange, plainStderr := effectOf(line)
	if plainChange == "" {
		b.t.Errorf("'todod %s' changes nothing: %s", line, plainStderr)
		return
	}

	cmd, _, err := newRoot(os.Getenv).Find(strings.Fields(line))
	b.must(err)
	longer := clitest.WithEachFlag(cmd, line, map[string]string{
		"server": "$SERVER", "join": "$SERVER", "socket": "$SOCKET2", "proxy": "127.0.0.1",
		"name": "bob", "dns": "off", "dns-wait": "2s",
	})
	for _, flag := range slices.Sorted(maps.Keys(longer)) {
		if mayIgnore.MatchString(flag + ": " + line) {
			continue
		}
		if change, stderr := effectOf(longer[flag]); change == plainChange && stderr == plainStderr {
			b.t.Errorf("'todod %s' ignores --%s", longer[flag], flag)
		}
	}
}

func (b *optionBench) firstWrite(line string) (write, stderr string) {
	_, stderr, _ = b.run(line)
	return b.recorder.Take(), stderr
}

// folderChange runs a line on a new copy of the node's folder, and describes the result. That is "" after a failure.
func (b *optionBench) folderChange(line string) (change, stderr string) {
	folder := b.vars["COPY"]
	b.must(os.RemoveAll(folder))
	b.must(localnode.CopyFolder(folder, b.node.Data))
	_, stderr, code := b.run(line)
	if code != 0 {
		return "", stderr
	}
	files, _ := filepath.Glob(folder + "/*/*")
	state, _ := os.ReadFile(filepath.Join(folder, "n1", datadir.StateFile)) // a reset leaves none
	return fmt.Sprint(files, strings.Contains(string(state), "non_voter")), stderr
}

func (b *optionBench) run(line string) (stdout, stderr string, code int) {
	var out strings.Builder
	variable := func(name string) string { return b.vars[name] }
	args := strings.Fields(os.Expand(line, variable))
	stderr = clitest.Screen(b.t, func(terminal *os.File) { // some remarks appear only there
		code = run(b.t.Context(), args, strings.NewReader("a client secret"), &out, terminal, variable)
	})
	return out.String(), stderr, code
}

func (b *optionBench) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func newOptionBench(t *testing.T) *optionBench {
	b := &optionBench{t: t}
	dir := t.TempDir()
	b.must(localnode.Build(dir))
	b.program = filepath.Join(dir, "todod")
	b.node = b.startNode("n1")

	adminSocket := filepath.Join(b.node.Data, "n1", "admin.sock")
	b.vars = map[string]string{
		"HOME": dir, "BACKUP": dir + "/backup", "COPY": dir + "/copy", "SOCKET": dir + "/s", "SOCKET2": dir + "/./s",
	}
	prepare := func(line string) string {
		stdout, stderr, code := b.run(line + " --socket " + adminSocket)
		if code != 0 {
			t.Fatalf("todod %s exits with %d: %s", line, code, stderr)
		}
		return stdout
	}
	prepare("user add ann")
	prepare("backup $BACKUP")
	b.vars["TOKEN"] = prepare("token")
	b.startRecorder(adminSocket)
	return b
}

func (b *optionBench) startNode(id string) *localnode.Node {
	node, err := localnode.New(b.program, b.t.TempDir(), id)
	b.must(err)
	b.must(node.Start())
	b.t.Cleanup(node.Kill)
	b.must(node.Ready(b.t.Context()))
	return node
}

// startRecorder serves the recorder at $SERVER and $SOCKET. It pretends that the cluster's time is ahead.
func (b *optionBench) startRecorder(adminSocket string) {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: b.node.HTTP})
	proxy.Transport = &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("unix", adminSocket)
	}}
	reads := http.NewServeMux()
	reads.Handle("/", proxy)
	reads.HandleFunc("/v1/cluster/clock", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"time":"2027-02-10T12:00:00Z","ahead_ms":60000}`)
	})
	b.recorder = &clitest.WriteRecorder{Node: reads}

	server := httptest.NewServer(b.recorder)
	b.t.Cleanup(server.Close)
	b.vars["SERVER"] = server.Listener.Addr().String()
	socket, err := net.Listen("unix", b.vars["SOCKET"])
	b.must(err)
	b.t.Cleanup(func() { socket.Close() })
	go http.Serve(socket, b.recorder)
}
