package setup

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"todod/httpapi/api"
	"todod/server/datadir"
	"todod/server/dial"
	"todod/server/nodeerr"
)

// chooseToJoin adapts this node to the cluster of a token. It takes the IP address from which the members see it.
func (c *Chooser) chooseToJoin(ctx context.Context, in api.Setup) (now api.Addresses, err error) {
	ip, err := c.node.SeenFrom(ctx, in.Token)
	if err != nil {
		return now, err
	}
	a, taken, err := c.node.PreviewJoin(ctx, in.Token)
	if err != nil {
		return now, err
	}

	chosen, url := c.f.chosen, a.URL
	// Nothing changes if the cluster is on this machine, or if the operator has made the node reachable.
	if !dial.IsLoopback(ip) && (dial.IsLoopback(hostOf(c.cfg.Raft)) || chosen["raft"] != "") {
		ownProxy := len(in.Proxies) > 0 && len(a.Proxies) == 0
		a.Proxies = append(a.Proxies, in.Proxies...)
		if ownProxy {
			a.URL = httpsURL(cmp.Or(in.Host, ip), "443")
		}
		if chosen, err = c.flags(in, a, ip, ownProxy); err != nil {
			return now, err
		}
	}

	now, err = c.applyIdentity(ctx, in.Token, taken, chosen)
	now.URL = url
	return now, err
}

// applyIdentity is apply for a node that is about to join. If its ID is taken, or its folder is a copy of a member's, the node
// restarts with a new folder.
func (c *Chooser) applyIdentity(ctx context.Context, token string, taken bool, chosen map[string]string) (api.Addresses, error) {
	copied := c.node.IsCopy(ctx, token)
	if !taken && !copied {
		return c.apply(chosen, "")
	}

	id, err := c.nextID(ctx, token, copied)
	if err != nil {
		return api.Addresses{}, err
	}
	if err := c.node.Abandon(ctx); err != nil {
		return api.Addresses{}, err
	}
	return c.apply(chosen, id)
}

// nextID returns the ID for the new folder of a node that cannot join with its present one.
func (c *Chooser) nextID(ctx context.Context, token string, copied bool) (string, error) {
	id := c.node.ID()
	if copied && c.node.IsReplacedBy(ctx, token) {
		return id, nil
	}

	if c.cfg.ID != "" {
		return "", nodeerr.Refuse(nodeerr.Conflict, "the cluster already has or had a node %s: "+
			"start this one with another --id, or set TODOD_ID in /etc/todod.env. "+
			"To take that node's place, check that 'todod status' on a member does not show it as alive, "+
			"and use a token from 'todod token --replace %[1]s'", id)
	}

	if host, _ := os.Hostname(); copied && host != id && datadir.CheckID(host) == nil {
		return host, nil // the card was renamed; join asks again whether that name is free
	}
	return fmt.Sprintf("%.59s-%.4s", id, strings.ToLower(rand.Text())), nil // a counter would clash when machines join at once
}

// replaceFolder replaces the folder of an empty, closed node by a new one with that ID. After a crash at any step, --data has
// at most one node.
func (c *Chooser) replaceFolder(chosen map[string]string, id string) error {
	aside := filepath.Join(c.cfg.Data, "."+id) // no ID begins with a dot
	if err := os.Rename(c.dir(), aside); err != nil {
		return err
	}
	folder, err := datadir.Open(c.cfg.Data, id)
	if err != nil {
		return err
	}
	return errors.Join(writeJSON(folder.Dir, setupFile, chosen), folder.Close(), os.RemoveAll(aside))
}
