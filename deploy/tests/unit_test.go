package deploy_test

import (
	"bufio"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/server/nodeerr"
)

// readUnit reads a systemd unit: section, key, the values in order.
func readUnit(t *testing.T, path string) map[string]map[string][]string {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	unit := map[string]map[string][]string{}
	section := ""
	for lines := bufio.NewScanner(f); lines.Scan(); {
		line := strings.TrimSpace(lines.Text())
		switch {
		case line == "" || line[0] == '#' || line[0] == ';':
		case line[0] == '[' && strings.HasSuffix(line, "]"):
			section = line[1 : len(line)-1]
			unit[section] = map[string][]string{}
		default:
			key, value, ok := strings.Cut(line, "=")
			if !ok || section == "" {
				t.Fatalf("%s: not a line of a unit: %s", path, line)
			}
			unit[section][key] = append(unit[section][key], value)
		}
	}
	return unit
}

func TestUnit(t *testing.T) {
	service := readUnit(t, "../todod.service")["Service"]
	for key, want := range map[string]string{
		"DynamicUser": "yes", "ProtectSystem": "strict", "NoNewPrivileges": "yes", "ProtectHome": "yes",
		"CapabilityBoundingSet": "CAP_NET_BIND_SERVICE", "AmbientCapabilities": "CAP_NET_BIND_SERVICE", "PrivateUsers": "no", "RuntimeDirectory": "todod", "StateDirectory": "todod", "Restart": "on-failure", "Type": "notify", "PrivateDevices": "yes",
	} {
		if got := service[key]; len(got) != 1 || got[0] != want {
			t.Errorf("%s=%v, want %q", key, got, want)
		}
	}
	if got := readUnit(t, "../todod.service")["Unit"]["StartLimitIntervalSec"]; !slices.Equal(got, []string{"0"}) {
		t.Errorf("StartLimitIntervalSec=%v: systemd gives up on a node whose address comes late", got)
	}
	if service["ProcSubset"] != nil {
		t.Error("ProcSubset hides /proc/net and /proc/sys, which the node reads")
	}
	prevented := strings.Fields(strings.Join(service["RestartPreventExitStatus"], " "))
	for _, code := range []int{2, nodeerr.ExitFenced, nodeerr.ExitFolderRefused, nodeerr.ExitUnknownEntry} {
		if !slices.Contains(prevented, strconv.Itoa(code)) {
			t.Errorf("RestartPreventExitStatus lacks %d, which a restart cannot fix", code)
		}
	}
	for _, code := range []int{nodeerr.ExitFailed, nodeerr.ExitStorage} {
		if slices.Contains(prevented, strconv.Itoa(code)) {
			t.Errorf("RestartPreventExitStatus has %d, which a restart may fix", code)
		}
	}
}

// startUnit runs the unit's command as systemd would, with a test data folder and free addresses. notified returns the next state
// that the node sends.
func startUnit(t *testing.T, data string) (r *process, notified func() string) {
	service := readUnit(t, "../todod.service")["Service"]
	exec := strings.Fields(service["ExecStart"][0])
	for i, arg := range exec {
		switch arg {
		case "/var/lib/todod":
			exec[i] = data
		case "/run/todod/todod.sock":
			exec[i] = filepath.Join(t.TempDir(), "todod.sock")
		}
	}
	socket, notified := listenAsSystemd(t)
	env := append(service["Environment"], "NOTIFY_SOCKET="+socket, "WATCHDOG_USEC=200000",
		"TODOD_HTTP="+freeAddr(t), "TODOD_RAFT="+freeAddr(t)) // normally set in /etc/todod.env
	return start(t, env, "", program(t, filepath.Base(exec[0])), exec[1:]...), notified
}

// listenAsSystemd returns a value for NOTIFY_SOCKET, and a function that returns the next state that arrives there.
func listenAsSystemd(t *testing.T) (socket string, notified func() string) {
	socket = filepath.Join(t.TempDir(), "notify")
	systemd, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { systemd.Close() })

	return socket, func() string {
		b := make([]byte, 100)
		_ = systemd.SetReadDeadline(time.Now().Add(waitTimeout))
		n, err := systemd.Read(b)
		if err != nil {
			t.Fatal(err)
		}
		return string(b[:n])
	}
}

func TestUnitRuns(t *testing.T) {
	data := filepath.Join(t.TempDir(), "todod")
	r, notified := startUnit(t, data)
	for _, want := range []string{"READY=1", "WATCHDOG=1"} {
		if got := notified(); got != want {
			t.Fatalf("the node told systemd %s, want %s", got, want)
		}
	}
	r.Signal(syscall.SIGHUP) // as sent by log rotation
	r.Signal(syscall.SIGUSR1)
	for range 2 {
		if got := notified(); got != "WATCHDOG=1" {
			t.Fatalf("after SIGHUP the node told systemd %s", got)
		}
	}
	r.Signal(syscall.SIGTERM) // some supervisors send it twice
	r.terminate()
	for got := ""; got != "STOPPING=1"; {
		got = notified()
	}
	if found, _ := filepath.Glob(filepath.Join(data, "*", "node.json")); len(found) != 1 {
		t.Errorf("the node's folder is not below --data: %v", found)
	}
}

// systemd restarts a node that crashed, or that its watchdog ended with SIGABRT.
func TestUnitRestartsAfterCrash(t *testing.T) {
	r, notified := startUnit(t, t.TempDir())
	notified()
	r.Signal(syscall.SIGABRT)
	if code := r.wait(waitTimeout); code != -1 { // killed by a signal; some exit codes prevent a restart
		t.Errorf("the node ended with exit code %d, want a signal", code)
	}
}

func TestUnitUnderSystemd(t *testing.T) {
	need.Programs(t, "systemd-analyze")
	text, err := os.ReadFile("../todod.service")
	if err != nil {
		t.Fatal(err)
	}
	// systemd-analyze verify requires the program to exist.
	path := filepath.Join(t.TempDir(), "todod.service")
	moved := strings.ReplaceAll(string(text), "/usr/local/bin/todod", program(t, "todod"))
	if err := os.WriteFile(path, []byte(moved), 0o644); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("systemd-analyze", "verify", path).CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("systemd-analyze verify: %v\n%s", err, out)
	}
	// Exposure ranges from 0 (sandboxed) to 10 (unrestricted). The threshold is in tenths.
	out, err := exec.Command("systemd-analyze", "security", "--offline=yes", "--threshold=20", path).CombinedOutput()
	switch {
	case err != nil && strings.Contains(string(out), "offline"):
		need.Skip(t, need.Other("systemd-analyze --offline", "install systemd 250 or later"))
	case err != nil:
		t.Errorf("systemd-analyze security: %v\n%s", err, out)
	}
}
