package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"todod/cmd/localnode"
)

// addressFaults change the nodes' addresses and break name resolution.
func addressFaults() []kind {
	return []kind{
		{"move", 2, "", "some nodes or all return at each other's addresses, or at new ones", (*run).move},
		{"dns-hangs", 1, "dns", "no name can be resolved, and the leader is killed meanwhile", (*run).dnsHangs},
	}
}

func (r *run) move(f fault) {
	all := r.members()
	r.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	moved := all[:1+int(f.Pick%uint64(len(all)))]
	var ports []string
	for _, n := range moved {
		ports = append(ports, n.peer)
		n.kill()
	}

	if f.Part < 0.5 || len(moved) == 1 {
		for i := range ports {
			addr, err := localnode.FreeAddr()
			r.must(err)
			ports[i] = addr
		}
		r.detail("%v to new addresses", names(moved...))
	} else {
		ports = append(ports[1:], ports[0])
		r.detail("%v to each other's addresses", names(moved...))
	}

	for i, n := range moved {
		n.peer = ports[i]
		r.net.Move(n.ID, n.peer)
	}

	for _, n := range moved {
		r.audit.read(n)
		n.start(addrs(all)...)
	}
}

func (r *run) dnsHangs(f fault) {
	for _, n := range r.members() {
		r.awaitAlive(n, except(r.members(), n)...)
	}
	r.names.silent.Store(true)
	defer r.names.silent.Store(false)
	leader := r.leader()
	r.detail("kill %s", leader.ID)
	leader.kill()
	r.awaitWrites(20) // the other nodes remember each other's addresses
	r.startAgain(leader)
	r.sleep(f.between(0, 3*time.Second))
}

// resolver is a DNS server that resolves all node names to 127.0.0.1.
type resolver struct {
	conn   net.PacketConn
	silent atomic.Bool
	todod  string // a program that runs todod with this resolver
}

// newResolver starts a resolver. It needs root to listen on port 53 and to give each node a private /etc/resolv.conf.
func newResolver(dir, todod string) (s *resolver, err error) {
	s = &resolver{todod: filepath.Join(dir, "todod-with-dns")}
	for i := 1; i < 250 && s.conn == nil; i++ { // concurrent runs may be using the first addresses
		s.conn, err = net.ListenPacket("udp", fmt.Sprintf("127.0.53.%d:53", i))
	}
	if err != nil {
		return nil, err
	}

	host, _, _ := net.SplitHostPort(s.conn.LocalAddr().String())
	conf := filepath.Join(dir, "resolv.conf")
	script := fmt.Sprintf("#!/bin/sh\nexec unshare --mount --propagation private sh -c 'mount --bind %s /etc/resolv.conf && exec %s \"$@\"' todod \"$@\"\n",
		conf, todod)
	if err := os.WriteFile(conf, []byte("nameserver "+host+"\n"), 0o644); err != nil {
		return nil, err
	}
	if err := os.WriteFile(s.todod, []byte(script), 0o755); err != nil {
		return nil, err
	}

	go s.serve()
	if out, err := exec.Command(s.todod, "version").CombinedOutput(); err != nil {
		s.conn.Close()
		return nil, fmt.Errorf("%w: %s", err, out)
	}
	return s, nil
}

func (s *resolver) serve() {
	for b := make([]byte, 512); ; {
		n, from, err := s.conn.ReadFrom(b)
		if err != nil {
			return
		}
		if answer := resolve(b[:n]); answer != nil && !s.silent.Load() {
			_, _ = s.conn.WriteTo(answer, from) // the node asks again
		}
	}
}

// resolve answers a DNS query (RFC 1035) with 127.0.0.1, or with nothing if it is not for an IPv4 address.
func resolve(query []byte) []byte {
	const header = 12
	end := header
	for end < len(query) && query[end] != 0 { // the labels of the name
		end += 1 + int(query[end])
	}
	end += 1 + 2 + 2 // the empty label, type and class
	if end > len(query) {
		return nil
	}
	answers := byte(0)
	if query[end-3] == 1 {
		answers = 1
	}
	reply := slices.Concat(query[:2], []byte{0x81, 0x80, 0, 1, 0, answers, 0, 0, 0, 0}, query[header:end])
	if answers == 1 {
		reply = append(reply, 0xc0, header, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, 1) // the name above, A, IN, TTL 0
	}
	return reply
}
