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

// chooseToJoin chooses the flags and the ID with which this node joins the cluster of req.Token, and asks for a restart
// if they change. The node advertises the IP address from which the members see it.
func (c *Chooser) chooseToJoin(ctx context.Context, req api.Setup) (result api.Addresses, err error) {
	ip, err := c.node.SeenFrom(ctx, req.Token)
	if err != nil {
		return result, err
	}
	clusterAddr, idTaken, err := c.node.PreviewJoin(ctx, req.Token)
	if err != nil {
		return result, err
	}

	chosen := c.serveFlags.chosen
	clusterURL := clusterAddr.URL
	clusterIsLocal := dial.IsLoopback(ip)
	// --raft listens beyond loopback, and no earlier setup chose that.
	openedByOperator := !dial.IsLoopback(hostOf(c.cfg.Raft)) && chosen["raft"] == ""
	if !clusterIsLocal && !openedByOperator { // otherwise the members reach the node already
		ownProxy := len(req.Proxies) > 0 && len(clusterAddr.Proxies) == 0 // the proxy serves only this node
		clusterAddr.Proxies = append(clusterAddr.Proxies, req.Proxies...)
		if ownProxy {
			clusterAddr.URL = httpsURL(cmp.Or(req.Host, ip), "443")
		}
		if chosen, err = c.chooseFlags(req, clusterAddr, ip, ownProxy); err != nil {
			return result, err
		}
	}

	result, err = c.applyIdentity(ctx, req.Token, idTaken, chosen)
	result.URL = clusterURL
	return result, err
}

// applyIdentity applies the chosen flags to a node that is about to join. If the node's ID is taken, or its folder is a
// copy of a member's, the node restarts with a new folder.
func (c *Chooser) applyIdentity(ctx context.Context, token string, idTaken bool, chosen map[string]string) (api.Addresses, error) {
	copied := c.node.IsCopy(ctx, token)
	if !idTaken && !copied {
		return c.apply(chosen, "")
	}

	id, err := c.nextID(ctx, token, copied)
	if err != nil {
		return api.Addresses{}, err
	}
	// Abandon stops all writes, and fails unless the node is an empty cluster of one. So no data is lost with the folder.
	if err := c.node.Abandon(ctx); err != nil {
		return api.Addresses{}, err
	}
	return c.apply(chosen, id)
}

// nextID returns the ID for the new folder of a node that cannot join as it is. copied says that its folder is a copy
// of a member's. Otherwise only its ID is taken.
func (c *Chooser) nextID(ctx context.Context, token string, copied bool) (string, error) {
	id := c.node.ID()
	if copied && c.node.IsReplacedBy(ctx, token) { // the token lets this node take the place of its original
		return id, nil
	}

	if c.cfg.ID != "" { // the operator has fixed the ID
		return "", nodeerr.Refuse(nodeerr.Conflict, "the cluster already has or had a node %s: "+
			"start this one with another --id, or set TODOD_ID in /etc/todod.env. "+
			"To take that node's place, check that 'todod status' on a member does not show it as alive, "+
			"and use a token from 'todod token --replace %[1]s'", id)
	}

	if host, _ := os.Hostname(); copied && host != id && datadir.CheckID(host) == nil {
		return host, nil // the cloned machine has a new host name; join asks again whether that name is free
	}
	// The suffix is random, because a counter would clash when machines join at once. An ID has at most 64 characters.
	return fmt.Sprintf("%.59s-%.4s", id, strings.ToLower(rand.Text())), nil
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
