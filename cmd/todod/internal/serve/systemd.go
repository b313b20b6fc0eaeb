package serve

import (
	"net"
	"os"
	"strconv"
	"time"

	"todod/server"
)

// notifySystemd sends a state to systemd, as sd_notify(3) does. It does nothing if systemd did not start this process.
func notifySystemd(state string) {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return
	}
	if conn, err := net.Dial("unixgram", socket); err == nil {
		_, _ = conn.Write([]byte(state))
		_ = conn.Close()
	}
}

// watchdogInterval returns the unit's WatchdogSec=, or 0 if there is no watchdog.
func watchdogInterval() time.Duration {
	us, err := strconv.ParseInt(os.Getenv("WATCHDOG_USEC"), 10, 64)
	if err != nil || us <= 0 {
		return 0
	}
	return time.Duration(us) * time.Microsecond
}

func pingWatchdog() {
	if watchdogInterval() > 0 {
		notifySystemd("WATCHDOG=1")
	}
}

// feedWatchdog pings systemd at once, and then twice per interval. It first reads the node's state, which takes the Raft and
// replica locks, so systemd restarts a deadlocked node. A node without a leader still counts as alive.
func feedWatchdog(node *server.Node) {
	interval := watchdogInterval()
	if interval == 0 {
		return
	}

	ticks := time.Tick(interval / 2)
	for {
		node.Cluster()
		pingWatchdog()
		<-ticks
	}
}
