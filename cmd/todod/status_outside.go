package main

import (
	"fmt"
	"io"
	"strings"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// printOutside prints the lines of status about calls to other services. They are no part of the verdict.
func printOutside(w io.Writer, c *api.Cluster) {
	if c.Heartbeat != nil {
		fmt.Fprintln(w, "monitor "+cli.Safe(heartbeatText(c.Heartbeat)))
	}
	ids := map[bool][]string{}
	for _, m := range c.Members {
		if m.PrivateTargets != nil {
			ids[*m.PrivateTargets] = append(ids[*m.PrivateTargets], cli.Safe(m.ID))
		}
	}
	if len(ids) == 2 {
		fmt.Fprintf(w, "targets --private-targets is missing on %s, but set on %s: messages to private networks fail while a node without it leads\n",
			strings.Join(ids[false], ", "), strings.Join(ids[true], ", "))
	}
}

func heartbeatText(h *api.Heartbeat) string {
	switch {
	case !h.On:
		return "no heartbeat: see heartbeat_url in 'todod settings'"
	case h.Error != "":
		return "the last heartbeat failed: " + h.Error
	case h.Last.IsZero():
		return "no heartbeat of the present leader is known"
	}
	return "last heartbeat " + h.Last.Local().Format("2 Jan 2006 15:04")
}
