//go:build unix

package job

import (
	"os/exec"
	"strconv"
	"syscall"
)

// watchdogScript kills the process group $1 when its input ends. It ignores the signals that a service manager sends to
// all processes at once.
const watchdogScript = `trap '' HUP INT QUIT TERM USR1 USR2; read -r line; kill -s KILL -- "-$1"`

// killWithThisProcess starts a watchdog that kills the group if this process dies before stop is called.
// The watchdog reads a pipe that only this process can write to, so the system ends its input even after SIGKILL.
// It is a shell in a session of its own, so it survives 'killall todo' and a signal to the group of this process.
//
// Without /bin/sh, as in a minimal container, there is no watchdog, and only endWithParent ends the command.
func (g processGroup) killWithThisProcess() (stop func()) {
	watchdog := exec.Command("/bin/sh", "-c", watchdogScript, "watchdog", strconv.Itoa(int(g)))
	watchdog.Env = []string{}
	watchdog.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	_, err := watchdog.StdinPipe() // Wait closes it
	if err != nil || watchdog.Start() != nil {
		return func() {}
	}

	return func() {
		_ = watchdog.Process.Kill() // somebody may have killed it already
		_ = watchdog.Wait()         // it reports the kill
	}
}
