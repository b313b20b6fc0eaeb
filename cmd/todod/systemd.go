package main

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

// feedWatchdog pings systemd twice per WatchdogSec= interval. It first reads the node's state, which takes the Raft and replica
// locks, so systemd restarts a deadlocked node. A node without a leader still counts as alive.
func feedWatchdog(node *server.Node) {
	us, err := strconv.Atoi(os.Getenv("WATCHDOG_USEC"))
	if err != nil || us <= 0 {
		return
	}
	for range time.Tick(time.Duration(us) * time.Microsecond / 2) {
		node.Cluster()
		notifySystemd("WATCHDOG=1")
	}
}
