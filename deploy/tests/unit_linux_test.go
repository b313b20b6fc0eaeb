package deploy_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// restrictFamilies lets the calling thread and its children open sockets of the named families only. Like systemd's
// RestrictAddressFamilies=, it installs a seccomp filter that fails other calls of socket(2) with EAFNOSUPPORT.
func restrictFamilies(t *testing.T, names []string) {
	t.Helper()
	const load, equal, answer = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ, unix.BPF_RET
	const call, firstArgument = 0, 16 // offsets in struct seccomp_data, little-endian
	families := map[string]uint32{"AF_INET": unix.AF_INET, "AF_INET6": unix.AF_INET6, "AF_UNIX": unix.AF_UNIX, "AF_NETLINK": unix.AF_NETLINK}
	filter := []unix.SockFilter{{Code: load, K: call}, {Code: equal, K: unix.SYS_SOCKET, Jf: uint8(len(names) + 2)}, {Code: load, K: firstArgument}}
	for i, name := range names {
		if families[name] == 0 {
			t.Fatalf("the unit allows %s, which this test does not know", name)
		}
		filter = append(filter, unix.SockFilter{Code: equal, K: families[name], Jt: uint8(len(names) - i)})
	}
	filter = append(filter, unix.SockFilter{Code: answer, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EAFNOSUPPORT)}, unix.SockFilter{Code: answer, K: unix.SECCOMP_RET_ALLOW})
	prog := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if _, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&prog))); errno != 0 {
		t.Fatalf("install the seccomp filter: %v", errno)
	}
}

// setupRestricted runs 'todod setup' for a node that may use the named socket families. The node has a network namespace of its
// own, with the address 10.77.0.1, and the variables env.
func setupRestricted(t *testing.T, families []string, env ...string) (string, error) {
	todod, dir := program(t, "todod"), t.TempDir()
	need.Programs(t, "ip")
	runtime.LockOSThread() // never unlocked: the thread ends with the test, and so do its namespace and filter
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		need.Skip(t, need.Root(), err)
	}
	ip := exec.Command("ip", "-batch", "-")
	ip.Stdin = strings.NewReader("link set lo up\nlink add eth0 type veth peer name eth1\naddr add 10.77.0.1/24 dev eth0\nlink set eth0 up\nlink set eth1 up\n")
	if out, err := ip.CombinedOutput(); err != nil {
		t.Fatalf("ip: %v\n%s", err, out)
	}
	restrictFamilies(t, families)
	socket := filepath.Join(dir, "todod.sock")
	node := exec.CommandContext(t.Context(), todod, "serve", "--data", dir, "--socket", socket)
	node.Env = append(os.Environ(), env...)
	node.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = node.Wait() }) // the end of the test kills it
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	if err := localnode.Until(ctx, func() error { return exec.Command(todod, "status", "--socket", socket).Run() }); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command(todod, "setup", "--name", "ann", "--socket", socket).CombinedOutput()
	return string(out), err
}

func TestSetupUnderTheUnitsAddressFamilies(t *testing.T) {
	families := strings.Fields(readUnit(t, "../todod.service")["Service"]["RestrictAddressFamilies"][0])
	t.Run("as shipped", func(t *testing.T) {
		socket, notified := listenAsSystemd(t)
		out, err := setupRestricted(t, families, "NOTIFY_SOCKET="+socket, "WATCHDOG_USEC=3600000000")
		if err != nil || !strings.Contains(out, "https://10.77.0.1/welcome#") {
			t.Fatalf("setup printed no link to the machine's address: %v\n%s", err, out)
		}

		// Setup restarts the node, as join does. By sd_notify(3), READY=1 does not feed the watchdog, so both sides of the restart
		// must. No regular ping is due in this test.
		for i, want := range []string{"READY=1", "WATCHDOG=1", "WATCHDOG=1", "READY=1", "WATCHDOG=1"} {
			if got := notified(); got != want {
				t.Fatalf("message %d to systemd is %s, want %s", i+1, got, want)
			}
		}
	})
	t.Run("without AF_NETLINK", func(t *testing.T) {
		out, err := setupRestricted(t, slices.DeleteFunc(families, func(name string) bool { return name == "AF_NETLINK" }))
		if err == nil || !strings.Contains(out, "add AF_NETLINK to RestrictAddressFamilies") {
			t.Errorf("setup does not name the cause: %v\n%s", err, out)
		}
	})
}
