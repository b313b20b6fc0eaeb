package localnode

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// endSessionLimit bounds the wait for killed processes. One that hangs in the kernel never ends.
const endSessionLimit = 5 * time.Second

// endSession kills the other processes in the session of a leader, and waits until they have ended. A descendant stays in
// that session when it gets its own process group, as a backup command does, and when its parent dies.
func endSession(leader int) {
	for end := time.Now().Add(endSessionLimit); time.Now().Before(end); time.Sleep(time.Millisecond) {
		found := false
		for _, pid := range processIDs() {
			session, err := unix.Getsid(pid)
			if err != nil || session != leader || pid == leader || isZombie(pid) {
				continue
			}
			found = true
			_ = syscall.Kill(pid, syscall.SIGKILL) // the process may have just exited
		}
		if !found {
			return
		}
	}
}

// processIDs lists the processes of this machine. The list is empty if the system does not tell.
func processIDs() (ids []int) {
	var names []string
	if runtime.GOOS == "linux" {
		entries, _ := os.ReadDir("/proc")
		for _, entry := range entries {
			names = append(names, entry.Name())
		}
	} else {
		out, _ := exec.Command("ps", "-ax", "-o", "pid=").Output()
		names = strings.Fields(string(out))
	}
	for _, name := range names {
		if id, err := strconv.Atoi(name); err == nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// isZombie reports whether a process of Linux has ended and is not reaped yet. In a container without init it never is.
func isZombie(pid int) bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	return strings.Contains(string(status), "\nState:\tZ") && strings.Contains(string(status), "\nThreads:\t1\n")
}
