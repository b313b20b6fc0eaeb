package setup

import (
	"context"
	"encoding/json"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"todod/cmd/internal/cli"
	"todod/server/datadir"
)

const (
	// sightingFile stores a sighting. It is apart from setupFile, in which older programs accept only flags.
	sightingFile = "address.json"
	// addressCheckEvery is how often a node checks that its machine still has the chosen address.
	addressCheckEvery = 3 * time.Second
)

// sighting records where the machine had the chosen address. An address that it never had belongs to a NAT router, and stays.
type sighting struct {
	IP     netip.Addr `json:"ip"`
	Device string     `json:"device"`
	Usual  bool       `json:"default_route"`
}

// successor returns the address that has replaced a lost one, on the same device or on the default route. Others do not count,
// because the lost address may be that of a VPN which starts late.
func (s sighting) successor(all []localAddr) (netip.Addr, bool) {
	var candidates []localAddr
	for _, a := range all {
		if a.ip.Is4() == s.IP.Is4() && (a.device == s.Device || s.Usual && a.usual) {
			a.bridge = false // the device was fit before
			candidates = append(candidates, a)
		}
	}
	return bestAddr(candidates)
}

// WatchAddress chooses again when the address that setup or join chose has left the machine.
func (c *Chooser) WatchAddress(ctx context.Context) {
	own, err := netip.ParseAddr(hostOf(c.f.chosen["advertise-raft"]))
	if err != nil {
		return
	}
	var last sighting
	text, _ := os.ReadFile(filepath.Join(c.dir(), sightingFile))
	_ = json.Unmarshal(text, &last) // without one, the next check records it
	for {
		if err := c.checkAddress(own, &last); err != nil {
			c.log.Debug("could not check this node's address", "err", err)
		}
		if !cli.Sleep(ctx, addressCheckEvery) {
			return
		}
	}
}

func (c *Chooser) checkAddress(own netip.Addr, last *sighting) error {
	all, err := localAddrs(c.node.ClusterAddress().Shared)
	if err != nil {
		return err
	}

	if i := slices.IndexFunc(all, func(a localAddr) bool { return a.ip == own }); i >= 0 {
		c.lost.Store(false)
		now := sighting{own, all[i].device, all[i].usual || last.IP == own && last.Usual}
		if now == *last {
			return nil
		}
		*last = now
		return writeJSON(c.dir(), sightingFile, now)
	}

	if last.IP != own {
		return nil
	}
	if !c.lost.Swap(true) {
		c.log.Warn("this machine no longer has the node's address: it waits for another one, or for 'todod setup'", "addr", own)
	}

	next, ok := last.successor(all)
	if !ok {
		return nil
	}

	chosen := maps.Clone(c.f.chosen)
	chosen["advertise-raft"] = net.JoinHostPort(next.String(), portOf(chosen["advertise-raft"]))
	if url := chosen["advertise-http"]; hostOf(url) == own.String() {
		chosen["advertise-http"] = httpsURL(next.String(), portOf(url))
	}
	return c.restartWith(chosen, "")
}

func writeJSON(dir, name string, value any) error {
	text, err := json.MarshalIndent(value, "", "\t")
	if err != nil {
		return err
	}
	return datadir.WriteFile(dir, name, append(text, '\n'))
}
