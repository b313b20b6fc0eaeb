package setup

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
	"todod/httpapi/https"
	"todod/server"
	"todod/server/dial"
)

// lookupTimeout bounds a DNS query.
const lookupTimeout = 2 * time.Second

// lookUp returns the IP addresses of a host, or none if it has no record.
func lookUp(ctx context.Context, host string) []string {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	ips, _ := net.DefaultResolver.LookupHost(ctx, host)
	return ips
}

// AddressText returns the lines of 'todod status' about the cluster's address.
func AddressText(c *api.Cluster) string {
	if c.Address == nil {
		return ""
	}
	return "address " + strings.Join(append([]string{cli.Safe(c.Address.URL)}, addressAdvice(c)...), "\n        ") + "\n"
}

// addressAdvice returns sentences that say which machines the cluster's address leads to, and what to do if they are too few.
func addressAdvice(c *api.Cluster) (lines []string) {
	if c.Address == nil || c.Group == "" { // only admins get the facts
		return nil
	}
	var records []string
	if c.Address.Node == "" { // the advice about one node's address needs none
		records = lookUp(context.Background(), hostOf(c.Address.URL))
	}
	for _, line := range adviceFor(c, records) {
		lines = append(lines, cli.Safe(line))
	}
	return lines
}

// adviceFor returns sentences that say which machines the cluster's URL leads to, and how to survive the loss of one.
// records are the IP addresses to which the URL's host resolves.
func adviceFor(c *api.Cluster, records []string) (lines []string) {
	address := c.Address
	host := hostOf(c.Address.URL)
	switch {
	case address.Shared != "": // the machines share an IP address
		lines = sharedAdvice(c)
		lines = append(lines, renewerAdvice(c)...)
		if address.DNS != nil && address.DNS.Name == host {
			lines = append(lines, nameAdvice(address, records)...)
		} else if !slices.Contains(records, address.Shared) && (len(records) == 0 || !https.IsPublic(records[0])) {
			// A public record gets no such advice, because it is the address of the router.
			lines = append(lines, "Make this the only DNS record of the name: "+dnsRecord(host, address.Shared))
		}
	case address.DNS != nil && address.DNS.Name == host && address.DNS.Address != "": // the name points to one machine
		lines = append(nameAdvice(address, records),
			"The address leads only to "+address.DNS.Address+", so phones and bookmarks fail with that machine.")
	case address.Node != "": // the URL is that of one node
		lines = nodeAdvice(c)
	case address.Local != "": // a proxy runs on a member's machine
		lines = []string{
			"The address leads only to the machine with the proxy, and fails with it.",
			"To survive that, use a load balancer: sudo todod setup --proxy ITS-IP " + host,
		}
	case len(address.Proxies) > 0:
		lines = []string{"The address works while the proxy at " + strings.Join(address.Proxies, " or ") +
			" runs and has all nodes as upstreams."}
	default:
		lines = dnsAdvice(c, host, records)
	}

	if address.Lost != "" {
		lines = append(lines, "This machine no longer has the address "+address.Lost+" of "+c.ID+
			": connect it again, or run 'sudo todod setup'.")
	}
	return lines
}

func isDown(m api.Member) bool { return m.Alive != nil && !*m.Alive }

const (
	shareRemedy = "To survive that, choose a free address of this network: sudo todod setup --shared-address IP"
	nameRemedy  = "To survive that, use a name with a DNS record for each machine: sudo todod setup NAME"
)

// nodeAdvice returns the warning for a cluster whose URL is that of a single node, and the remedy: a shared IP address
// in a private IPv4 network, and a DNS name elsewhere.
func nodeAdvice(c *api.Cluster) []string {
	if len(c.Members) == 1 && dial.IsLoopback(hostOf(c.Members[0].Raft)) { // no other machine can join
		return nil
	}
	address := c.Address
	remedy := shareRemedy
	if ip, err := netip.ParseAddr(hostOf(address.URL)); err != nil || (localAddr{ip: ip}).kind() != private {
		remedy = nameRemedy
	}
	switch i := slices.IndexFunc(c.Members, func(m api.Member) bool { return m.ID == address.Node }); {
	case i < 0:
		return []string{"Older phones and bookmarks lead to " + address.Node + ", which was removed. " +
			"Change them, and run 'sudo todod setup'.", remedy}
	case isDown(c.Members[i]):
		return []string{"Phones and bookmarks that use " + c.Members[i].HTTP + " fail, because " + address.Node + " is down.", remedy}
	}
	return []string{"The address leads only to " + address.Node + ", so phones and bookmarks fail with that machine.", remedy}
}

// sharedProblem returns the kind of the problem that the shared address has, or "".
func sharedProblem(c *api.Cluster) string {
	for _, p := range c.Problems {
		if p.Kind == server.AddressDown || p.Kind == server.AddressConflict || p.Kind == server.AddressOutside {
			return p.Kind
		}
	}
	return ""
}

// sharedAdvice describes the state of the IP address that the machines share by keepalived, and names the machines that
// need 'todod setup'. Holders have the address now, and standbys run keepalived, so they can take it.
func sharedAdvice(c *api.Cluster) (lines []string) {
	address := c.Address
	holders := strings.Join(address.Holders, ", ")
	// Another machine can take over if there are two standbys, or if the only standby is not the holder.
	standbyDiffers := holders != "" && len(address.Standbys) > 0 && holders != address.Standbys[0]
	hasSpareMachine := len(address.Standbys) >= 2 || standbyDiffers
	switch kind := sharedProblem(c); {
	case kind == server.AddressOutside:
		lines = []string{address.Shared + " is held by " + holders + " outside its network, so phones and bookmarks fail."}
	case kind == server.AddressConflict:
		lines = []string{address.Shared + " is held by " + holders + " at once, so connections break."}
	case kind == server.AddressDown:
		lines = []string{"No machine holds " + address.Shared + ", so phones and bookmarks fail."}
	case !hasSpareMachine:
		lines = []string{address.Shared + " leads only to " + cmp.Or(holders, strings.Join(address.Standbys, "")) +
			" for now. No other machine can take it over."}
	case holders != "":
		lines = []string{address.Shared + " is shared by " + strings.Join(address.Standbys, ", ") + ". " + holders + " holds it."}
	default:
		lines = []string{address.Shared + " is shared by " + strings.Join(address.Standbys, ", ") + "."}
	}

	for _, m := range c.Members {
		if !isDown(m) && !slices.Contains(c.Address.Standbys, m.ID) {
			lines = append(lines, "keepalived does not run for "+m.ID+": run 'sudo todod setup' on its machine.")
		}
	}
	return lines
}

// dnsAdvice compares records, the IP addresses to which the cluster's host resolves, with those of the members. It
// returns a verdict on which nodes the host leads to, followed by the changes to make.
func dnsAdvice(c *api.Cluster, host string, records []string) []string {
	var reached, changes []string
	strayRecords := slices.Clone(records) // in the end, those of no member
	for _, m := range c.Members {
		ip := hostOf(m.Raft)
		strayRecords = slices.DeleteFunc(strayRecords, func(r string) bool { return r == ip })
		switch hasRecord := slices.Contains(records, ip); {
		case hasRecord && isDown(m):
			changes = append(changes, m.ID+" is down, so some clients hang. Remove this DNS record until it returns: "+dnsRecord(host, ip))
		case hasRecord:
			reached = append(reached, m.ID)
		case !isDown(m) && isIP(ip):
			changes = append(changes, "Add this DNS record for "+m.ID+": "+dnsRecord(host, ip))
		}
	}

	switch {
	case strings.HasSuffix(host, ".local") || strings.HasSuffix(host, ".ts.net"): // names of mDNS and Tailscale
		return []string{host + " leads only to the machine of that name, so phones and bookmarks fail with it.", shareRemedy}
	case isIP(host):
		return []string{"todod does not move " + host + " between the machines. " +
			"Unless another program does, it leads only to one.", shareRemedy,
			"To stop using it: sudo todod setup --forget " + host}
	case len(records) > 0 && len(strayRecords) == len(records):
		return append([]string{host + " leads to " + strings.Join(strayRecords, ", ") + ", which is no node. " +
			"A router or load balancer there is fine. " +
			"Otherwise remove its record, and:"}, changes...)
	}

	for _, ip := range strayRecords {
		if !strings.Contains(ip, ":") { // an IPv6 address may be the second one of a node
			changes = append(changes, "No node has the address "+ip+". If its machine is gone, remove this DNS record: "+dnsRecord(host, ip))
		}
	}

	verdict := " leads to " + strings.Join(reached, ", ") + "."
	switch len(reached) {
	case 0:
		verdict = " leads to no running node."
	case 1:
		verdict = " leads only to " + reached[0] + ", so phones and bookmarks fail with that machine."
	}
	return append([]string{host + verdict}, changes...)
}

// dnsRecord returns a DNS record as in a zone file, with a time to live of a minute.
func dnsRecord(host, ip string) string {
	kind := "A"
	if strings.Contains(ip, ":") {
		kind = "AAAA"
	}
	return fmt.Sprintf("%s. 60 IN %s %s", host, kind, ip)
}

// MovedAdvice returns a line for a node that has no leader since it got a new address, or "".
func MovedAdvice(a *api.ClusterAddress) string {
	if a == nil || a.MovedTo == "" {
		return ""
	}
	return "This machine has a new address. " + cli.Safe(server.MovedAdvice(a.MovedTo))
}
