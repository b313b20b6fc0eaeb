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

func withSharedAddress(t *testing.T, test func(*homeSim)) {
	h := &homeSim{}
	for _, id := range []string{"n1", "n2", "n3"} {
		h.addrs.Store(id, "10.0.0.1/24")
	}
	withAlerts(t, 3, func(c *Config) {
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
	}, func(s *alertSim) {
		h.alertSim = s
		h.share(testSharedAddress)
		test(h)
	})
}

func (h *homeSim) share(ip string) {
	if err := h.node("n1").SetClusterAddress(h.t.Context(), ClusterAddress{URL: "https://" + ip, Shared: ip}); err != nil {
		h.t.Fatal(err)
	}
}

// check calls nodes as keepalived does. The configuration of release 0.2.0 does not ask for a priority.
func (h *homeSim) check(seconds int, priority bool, ids ...string) {
	for range seconds {
		time.Sleep(time.Second)
		for _, id := range ids {
			_ = h.node(id).ShouldServe(h.t.Context(), testSharedAddress)
			if priority {
				_ = h.node(id).ShouldBePreferred()
			}
		}
	}
}

func (h *homeSim) want(state SharedAddress) {
	h.t.Helper()
	for _, id := range h.running() {
		if got := h.node(id).SharedAddress(); !reflect.DeepEqual(got, state) {
			h.t.Errorf("%s reports %+v, want %+v", id, got, state)
		}
	}
}

func TestAlertsForTheSharedAddress(t *testing.T) {
	withSharedAddress(t, func(h *homeSim) {
		h.check(12, true, "n1", "n2", "n3") // keepalived runs, but its network device was renamed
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

		h.share("192.168.0.250")
		if got := h.node("n1").SharedAddress(); got.Holders != nil {
			h.t.Errorf("%v hold the new address by a report on the old one", got.Holders)
		}
		h.addrs.Store("n3", "192.168.0.3/24 192.168.0.250/32")
		h.wantAlertsWithin(12*time.Second, "the shared address is in the network again")
		h.crash("n3")
		time.Sleep(3 * time.Second)
		h.want(SharedAddress{Problem: AddressDown})
	})
}

// A node without a report, such as one of release 0.2.0, may be the holder while keepalived checks it.
func TestUnknownHolderIsNoProblem(t *testing.T) {
	withSharedAddress(t, func(h *homeSim) {
		h.addrs.Delete("n3")
		h.check(12, false, "n2", "n3")
		h.want(SharedAddress{Outdated: []string{"n2"}})
		h.check(7, true, "n2")
		h.want(SharedAddress{Problem: AddressDown})
	})
}

// A node that is cut off stays available as a last resort, but with the lower priority.
func TestReadyNodeIsPreferred(t *testing.T) {
	withSharedAddress(t, func(h *homeSim) {
		h.isolate("n1")
		time.Sleep(5 * time.Second)
		if n := h.node("n1"); n.ShouldServe(h.t.Context(), testSharedAddress) != nil || n.ShouldBePreferred() == nil || h.node("n2").ShouldBePreferred() != nil {
			h.t.Errorf("n1 serves: %v; preferred: n1 %v, n2 %v", n.ShouldServe(h.t.Context(), testSharedAddress), n.ShouldBePreferred(), h.node("n2").ShouldBePreferred())
		}
	})
}

func TestAlertAfterAllMachinesMoved(t *testing.T) {
	withAlerts(t, 2, func(*Config) {}, func(s *alertSim) {
		s.crash("n1")
		s.crash("n2")
		s.moveToHosts(map[string]string{"n1": "new1", "n2": "new2"})
		s.mustStart("n1", nil)
		s.wantAlertsWithin(14*time.Second, "voters up. This machine has a new address. If all machines have moved, add TODOD_JOIN=new1:70")
	})
}
