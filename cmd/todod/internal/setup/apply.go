package setup

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/operator"
	"todod/httpapi/api"
	"todod/httpapi/https"
	"todod/server/dial"
)

// Apply changes the addresses of the node, waits until it serves there, and returns the cluster. That may have no leader.
func Apply(ctx context.Context, conn *cli.Connection, in api.Setup, progress io.Writer) (at api.Addresses, now api.Cluster, err error) {
	c, err := conn.Client()
	if err != nil {
		return at, now, err
	}
	defer c.Close()

	asking, limit := ctx, restartTimeout
	if in.Token == "" { // the node may wait for a DNS provider
		var cancel context.CancelFunc
		asking, cancel = context.WithTimeout(ctx, conn.Timeout+https.DNSTime(0))
		defer cancel()
	}
	if at, err = c.Setup(asking, in); err != nil {
		return at, now, err
	}

	if at.DNSWait > 0 {
		limit += https.DNSTime(time.Duration(at.DNSWait) * time.Second)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	giveUp := time.Now().Add(leaderTimeout)

	err = operator.PollUntil(ctx, "the node to start again: see its log", func() (bool, error) {
		conn.FollowSocket(at.Node)
		if now, err = localCluster(ctx, conn); err != nil {
			giveUp = time.Now().Add(leaderTimeout)
			return false, nil
		}
		switch {
		case !slices.ContainsFunc(now.Members, func(m api.Member) bool { return m.ID == now.ID && m.HTTP == at.HTTP && m.Raft == at.Raft }):
			return !at.Restarts, nil
		case now.Leader == "":
			return time.Now().After(giveUp), nil
		}

		d := DNSOf(&now)
		awaitsDNS := func(c api.Certificate) bool { return c.Host == d.Name && certificatePending(c) }
		if d != nil && in.Token == "" && slices.ContainsFunc(now.Certificates, awaitsDNS) {
			if len(d.Renewers) == 0 { // no certificate will come
				return time.Now().After(giveUp), nil
			}
			fmt.Fprint(progress, waitingText(now.Address))
			progress = io.Discard
		}
		return in.Token != "" ||
			(now.CA != "" || !strings.HasPrefix(at.HTTP, dial.HTTPS)) && !slices.ContainsFunc(now.Certificates, certificatePending), nil
	})
	return at, now, err
}

// localCluster asks the node on this machine. It looks for the admin socket each time, because a node with a new ID has a new folder.
func localCluster(ctx context.Context, conn *cli.Connection) (api.Cluster, error) {
	if !conn.ViaSocket() {
		return api.Cluster{}, os.ErrNotExist
	}
	c, err := conn.Client()
	if err != nil {
		return api.Cluster{}, err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return c.Cluster(ctx)
}

// certificatePending reports whether a certificate request is still pending.
func certificatePending(c api.Certificate) bool { return c.Ends.IsZero() && c.Error == "" }
