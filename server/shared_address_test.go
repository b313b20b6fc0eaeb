package server

import (
	"errors"
	"net"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"
)

// homeSim is a cluster of three with a shared address. The test sets the addresses of its machines.
type homeSim struct {
	*alertSim
	addrs sync.Map // node ID -> its machine's addresses in CIDR notation; without an entry they cannot be listed
}

// withSharedAddress runs a test on three nodes with a shared address, the IP address that keepalived moves between their
// machines. The nodes read the addresses of their machines from h.addrs. At first no machine holds the shared address.
func withSharedAddress(t *testing.T, test func(*homeSim)) {
	h := &homeSim{}
	for _, id := range []string{"n1", "n2", "n3"} {
		h.addrs.Store(id, "10.0.0.1/24")
	}

	// A test stores a machine's addresses in CIDR notation, separated by spaces. If it deletes them, listing fails.
	fakeInterfaces := func(c *Config) {
		id := c.ID
		c.interfaceAddrs = func() (all []net.Addr, err error) {
			text, listed := h.addrs.Load(id)
			if !listed {
				return nil, errors.New("netlink is not allowed")
			}
			for cidr := range strings.FieldsSeq(text.(string)) {
				ip, network, _ := net.ParseCIDR(cidr)
				all = append(all, &net.IPNet{IP: ip, Mask: network.Mask})
			}
			return all, nil
		}
	}
	withAlerts(t, 3, fakeInterfaces, func(s *alertSim) {
		h.alertSim = s
		h.share(testSharedAddress) // configures the address in the cluster, but gives it to no machine
		test(h)
	})
}

// share makes an IP address the cluster's shared address.
func (h *homeSim) share(ip string) {
	if err := h.node("n1").SetClusterAddress(h.t.Context(), ClusterAddress{URL: "https://" + ip, Shared: ip}); err != nil {
		h.t.Fatal(err)
	}
}

// runKeepalived calls the health checks of nodes once a second, as keepalived does.
func (h *homeSim) runKeepalived(duration time.Duration, ids ...string) {
	for range duration / time.Second {
		time.Sleep(time.Second)
		for _, id := range ids {
			_ = h.node(id).ShouldServe(h.t.Context(), testSharedAddress)
		}
	}
}

// want checks what each running node reports about the shared address.
func (h *homeSim) want(state SharedAddress) {
	h.t.Helper()
	for _, id := range h.running() {
		if got := h.node(id).SharedAddress(); !reflect.DeepEqual(got, state) {
			h.t.Errorf("%s reports %+v, want %+v", id, got, state)
		}
	}
}

// Exactly one machine should hold the shared address 10.0.0.250, inside its own network. Each other state shows in the
// status and raises an alert, and so does its end. h.addrs sets the addresses of a machine.
func TestAlertsForTheSharedAddress(t *testing.T) {
	withSharedAddress(t, func(h *homeSim) {
		// keepalived runs, but its network device was renamed.
		h.runKeepalived(12*time.Second, "n1", "n2", "n3")
		h.want(SharedAddress{Problem: AddressDown})
		h.wantAlertsWithin(0, "no machine holds the shared address")

		h.addrs.Store("n3", "10.0.0.3/24 10.0.0.250/32")
		h.wantAlertsWithin(12*time.Second, "the cluster's address works again")
		h.want(SharedAddress{Holders: []string{"n3"}})

		h.addrs.Store("n1", "10.0.0.1/24 10.0.0.250/32") // a firewall drops VRRP
		h.wantAlertsWithin(12*time.Second, "several machines hold the shared address. It is on n1, n3,")
		h.want(SharedAddress{Holders: []string{"n1", "n3"}, Problem: AddressConflict})
		h.addrs.Store("n1", "10.0.0.1/24")
		h.wantAlertsWithin(12*time.Second, "one machine holds the shared address again")

		h.addrs.Store("n3", "127.0.0.1/8 192.168.0.3/24 10.0.0.250/32") // a new router
		h.wantAlertsWithin(12*time.Second, "the shared address is outside the network")
		h.want(SharedAddress{Holders: []string{"n3"}, Problem: AddressOutside})

		// The operator chooses an address in the new network.
		h.share("192.168.0.250")
		if got := h.node("n1").SharedAddress(); got.Holders != nil {
			h.t.Errorf("%v hold the new address by a report on the old one", got.Holders)
		}
		h.addrs.Store("n3", "192.168.0.3/24 192.168.0.250/32")
		h.wantAlertsWithin(12*time.Second, "the shared address is in the network again")

		// The holder dies.
		h.crash("n3")
		time.Sleep(3 * time.Second)
		h.want(SharedAddress{Problem: AddressDown})
	})
}

// A node without a report may be the holder while keepalived checks it.
func TestUnknownHolderIsNoProblem(t *testing.T) {
	withSharedAddress(t, func(h *homeSim) {
		h.addrs.Delete("n3")
		h.runKeepalived(12*time.Second, "n2", "n3")
		h.want(SharedAddress{})
		h.runKeepalived(7*time.Second, "n2")
		h.want(SharedAddress{Problem: AddressDown})
	})
}

// A node that is cut off stays available as a last resort, but with the lower priority.
func TestReadyNodeIsPreferred(t *testing.T) {
	withSharedAddress(t, func(h *homeSim) {
		h.isolate("n1")
		time.Sleep(5 * time.Second)
		if err := h.node("n1").ShouldServe(h.t.Context(), testSharedAddress); err != nil {
			h.t.Errorf("the isolated n1 does not serve: %v", err)
		}
		if h.node("n1").Ready() == nil {
			h.t.Error("the isolated n1 is preferred")
		}
		if err := h.node("n2").Ready(); err != nil {
			h.t.Errorf("the ready n2 is not preferred: %v", err)
		}
	})
}

func TestAlertAfterAllMachinesMoved(t *testing.T) {
	withAlerts(t, 2, func(*Config) {}, func(s *alertSim) {
		s.crash("n1")
		s.crash("n2")
		s.moveToHosts(map[string]string{"n1": "new1", "n2": "new2"})
		s.mustStart("n1", nil)
		s.wantAlertsWithin(14*time.Second,
			"voters up. This machine has a new address. If all machines have moved, add TODOD_JOIN=new1:70")
	})
}
