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
		if a.ip.Is4() == s.IP.Is4() && (a.device == s.Device || s.Usual && a.defaultRoute) {
			a.bridge = false // the device was fit before
			candidates = append(candidates, a)
		}
	}
	return bestAddr(candidates)
}

// WatchAddress checks, until ctx ends, that the machine still has the IP address which setup or join chose. If a new
// address has replaced it, as after a new DHCP lease, the node restarts with that one.
func (c *Chooser) WatchAddress(ctx context.Context) {
	own, err := netip.ParseAddr(hostOf(c.serveFlags.chosen["advertise-raft"]))
	if err != nil {
		return // setup has chosen no IP address
	}
	var last sighting // the network device on which the machine last had the address
	text, _ := os.ReadFile(filepath.Join(c.dir(), sightingFile))
	_ = json.Unmarshal(text, &last) // if the file is missing, the next check writes it
	for {
		if err := c.checkAddress(own, &last); err != nil {
			c.log.Debug("could not check this node's address", "err", err)
		}
		if !cli.Sleep(ctx, addressCheckEvery) {
			return
		}
	}
}

// checkAddress checks once that the machine has nodeIP, and records its network device in last and on disk. If the
// machine has lost nodeIP and has a replacement, checkAddress restarts the node with the new address.
func (c *Chooser) checkAddress(nodeIP netip.Addr, last *sighting) error {
	machineAddrs, err := localAddrs(c.node.ClusterAddress().Shared)
	if err != nil {
		return err
	}

	if i := slices.IndexFunc(machineAddrs, func(a localAddr) bool { return a.ip == nodeIP }); i >= 0 {
		c.addressLost.Store(false)
		// Usual says that the address has ever been on the default route. Its replacement may then be on another device.
		hadDefaultRoute := last.IP == nodeIP && last.Usual
		current := sighting{IP: nodeIP, Device: machineAddrs[i].device, Usual: machineAddrs[i].defaultRoute || hadDefaultRoute}
		if current == *last {
			return nil
		}
		*last = current
		return writeJSON(c.dir(), sightingFile, current)
	}

	if last.IP != nodeIP {
		// The machine never had this address, so it belongs to a NAT router.
		return nil
	}
	if !c.addressLost.Swap(true) {
		c.log.Warn("this machine no longer has the node's address: it waits for another one, or for 'todod setup'", "addr", nodeIP)
	}

	next, ok := last.successor(machineAddrs)
	if !ok {
		return nil
	}

	chosen := maps.Clone(c.serveFlags.chosen)
	chosen["advertise-raft"] = net.JoinHostPort(next.String(), portOf(chosen["advertise-raft"]))
	if url := chosen["advertise-http"]; hostOf(url) == nodeIP.String() { // a URL with a name stays valid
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
