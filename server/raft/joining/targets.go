package joining

import (
	"todod/server/dial"
	"todod/server/raft/joining/jointoken"
)

// Addrs returns the HOST:PORT addresses in targets. A target is the HTTP address of a member, or a join token. The result has no
// secret in it and may be logged.
func Addrs(targets ...string) (addrs []string) {
	for _, target := range targets {
		if t, err := jointoken.Parse(target); err == nil {
			addrs = append(addrs, t.Addrs...)
		} else {
			addrs = append(addrs, dial.HostPort(target))
		}
	}
	return addrs
}
