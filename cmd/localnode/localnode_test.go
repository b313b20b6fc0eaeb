package localnode

import (
	"net"
	"os/exec"
	"strconv"
	"testing"
)

// The kernel gives ports from 32768 on to outgoing connections, so a node must not depend on one of them.
func TestFreeAddr(t *testing.T) {
	seen := map[string]bool{}
	for range 100 {
		addr, err := FreeAddr()
		if err != nil {
			t.Fatal(err)
		}
		_, port, _ := net.SplitHostPort(addr)
		if n, err := strconv.Atoi(port); err != nil || n >= 32768 || seen[addr] {
			t.Errorf("%s was returned twice, or its port is not usable", addr)
		}
		seen[addr] = true
	}
}

func TestProcess(t *testing.T) {
	exits := make(chan int, 2)
	p, err := StartProcess(exec.Command("sh", "-c", "exit 7"), func(code int) { exits <- code })
	if err != nil {
		t.Fatal(err)
	}
	if code, err := p.Wait(t.Context()); err != nil || code != 7 || <-exits != 7 || p.Running() {
		t.Errorf("got exit code %d, %v, want 7", code, err)
	}
	p, err = StartProcess(exec.Command("sleep", "60"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if !p.Running() {
		t.Error("the process is not running")
	}
	p.Kill()
	if p.Running() || p.Code != -1 {
		t.Errorf("after SIGKILL: got exit code %d, want -1", p.Code)
	}
}
