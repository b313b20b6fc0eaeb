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

// Apply sends a setup request to the local node, and waits until the node serves at its new addresses. Except before a
// join, it also waits for the certificates. The returned cluster may have no leader.
func Apply(
	ctx context.Context, conn *cli.Connection, req api.Setup, progress io.Writer,
) (addresses api.Addresses, cluster api.Cluster, err error) {
	c, err := conn.Client()
	if err != nil {
		return addresses, cluster, err
	}
	defer c.Close()

	forJoin := req.Token != ""
	requestCtx := ctx
	if !forJoin { // the node may wait for a DNS provider
		var cancel context.CancelFunc
		requestCtx, cancel = context.WithTimeout(ctx, conn.Timeout+https.DNSTime(0))
		defer cancel()
	}
	if addresses, err = c.Setup(requestCtx, req); err != nil {
		return addresses, cluster, err
	}

	waitLimit := restartTimeout
	if addresses.DNSWait > 0 {
		waitLimit += https.DNSTime(time.Duration(addresses.DNSWait) * time.Second)
	}
	ctx, cancel := context.WithTimeout(ctx, waitLimit)
	defer cancel()
	giveUpAt := time.Now().Add(leaderTimeout)

	err = operator.PollUntil(ctx, "the node to start again: see its log", func() (bool, error) {
		conn.FollowSocket(addresses.Node)                       // a new node ID moves the folder, and the admin socket in it
		if cluster, err = localCluster(ctx, conn); err != nil { // the wait for a leader begins when the node answers
			giveUpAt = time.Now().Add(leaderTimeout)
			return false, nil
		}
		isUpdatedSelf := func(m api.Member) bool {
			return m.ID == cluster.ID && m.HTTP == addresses.HTTP && m.Raft == addresses.Raft
		}
		switch {
		case !slices.ContainsFunc(cluster.Members, isUpdatedSelf):
			return !addresses.Restarts, nil // only a restart changes the listed addresses
		case cluster.Leader == "": // wait for an election, but succeed without one
			return time.Now().After(giveUpAt), nil
		case forJoin:
			return true, nil
		}

		dns := DNSOf(&cluster)
		awaitsDNS := func(c api.Certificate) bool { return c.Host == dns.Name && certificatePending(c) }
		if dns != nil && slices.ContainsFunc(cluster.Certificates, awaitsDNS) {
			if len(dns.Renewers) == 0 { // no node can order the certificate yet, so wait only briefly
				return time.Now().After(giveUpAt), nil
			}
			fmt.Fprint(progress, waitingText(cluster.Address))
			progress = io.Discard // print the text only once
		}
		// A node that serves HTTPS also needs the cluster's own certificate authority to exist.
		awaitsCA := cluster.CA == "" && strings.HasPrefix(addresses.HTTP, dial.HTTPS)
		return !awaitsCA && !slices.ContainsFunc(cluster.Certificates, certificatePending), nil
	})
	return addresses, cluster, err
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
