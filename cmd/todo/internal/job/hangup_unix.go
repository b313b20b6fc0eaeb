//go:build unix

package job

import (
	"errors"
	"os"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// hasHungUp reports whether the terminal is gone, and records when that was first seen.
func (s *supervisor) hasHungUp() bool {
	if s.hungUpAt.IsZero() && s.tty.isGone() {
		s.hungUpAt = time.Now()
	}
	return !s.hungUpAt.IsZero()
}

// hangUp ends a job that waits for a terminal that is gone. It would otherwise hold its lock for ever.
func (s *supervisor) hangUp() {
	s.offer = nil
	s.gotHangUp = true
	s.checkedStops = true
	s.noteInterruption(syscall.SIGHUP)

	s.terminateRemaining() // under nohup, the job would go on as if its question had an empty answer
	s.group.wakeWith(syscall.SIGHUP)
}

// endIfStopped ends the job if a member is stopped when the terminal goes. No signal reports that a child waits for the
// terminal while the command itself runs on, as below timeout --foreground.
func (s *supervisor) endIfStopped() {
	if s.checkedStops || !s.hasHungUp() {
		return
	}
	s.checkedStops = true
	if s.group.hasStoppedMember() {
		s.hangUp()
	}
}

// repeatsHangUp reports whether the group gets a SIGHUP of this process anyway. After a hang-up, the user's shell sends
// one to its jobs and exits, and the system then sends one to the group that had the foreground.
func (s *supervisor) repeatsHangUp() bool {
	if !s.hasHungUp() || time.Since(s.hungUpAt) >= repeatWindow { // the sender may ask for a reload
		return false
	}
	if s.gotHangUp {
		return true
	}
	s.gotHangUp = true
	hadForeground := s.tty.lent && !s.inBackground
	return hadForeground && sessionLeaderEnds()
}

// sessionLeaderEnds reports whether the leader of this process's session ends within repeatWindow. It returns false if
// the system does not show that.
func sessionLeaderEnds() bool {
	leader, err := unix.Getsid(0)
	if runtime.GOOS != "linux" || err != nil || leader == 0 || leader == os.Getpid() {
		return false
	}
	for began := time.Now(); time.Since(began) < repeatWindow; time.Sleep(pollEvery) {
		m, _ := readMember(leader)
		if m.zombie || errors.Is(syscall.Kill(leader, 0), syscall.ESRCH) {
			return true
		}
	}
	return false
}
