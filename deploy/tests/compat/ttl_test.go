//go:build compat

package compat_test

import (
	"net/http"
	"testing"

	"todod/cmd/localnode"
)

const tokenValue = "/v1/lists/app/values/token"

// wantStatus sends a request until the node is available, checks the status, and returns the answer.
func (p *person) wantStatus(want int, n *localnode.Node, method, path, body string) (answer string) {
	p.t.Helper()
	var status int
	waitFor(p.t, path, func() bool {
		status, answer = p.try(n, method, path, body)
		return !unavailable(status)
	})
	if status != want {
		p.t.Fatalf("%s %s at %s: %d %s, want %d", method, path, n.ID, status, answer, want)
	}
	return answer
}

// Beside 0.9.0, no node stores a value without its lifetime. After the upgrade the same put works, and its key ends.
func TestLifetimeIsRefusedBesideAnOlderNode(t *testing.T) {
	t.Parallel()
	p, nodes := newPerson(t), start(t, release090, 2)
	upgraded, old := nodes[0], nodes[1]
	restart(t, upgraded, current)
	const batch = `{"commands":[{"op":"put","list":"app","key":"token","value":"up","ttl":60}]}`

	for _, leader := range nodes {
		lead(t, leader)
		wantIn(t, p.wantStatus(http.StatusConflict, upgraded, "PUT", tokenValue+"?ttl=60", "up"), `"code":"version"`)
		wantIn(t, p.wantStatus(http.StatusConflict, upgraded, "POST", "/v1/batch", batch), `"code":"version"`)
		wantIn(t, p.wantStatus(http.StatusBadRequest, old, "PUT", tokenValue+"?ttl=60", "up"), "ttl")
		p.wantStatus(http.StatusBadRequest, old, "POST", "/v1/batch", batch)
		said := p.run(4, current, "todo", "put", "app", "token", "up", "--ttl", "60", "--server", leader.HTTP)
		wantIn(t, said, "--ttl needs version 7")
		p.wantStatus(http.StatusNotFound, leader, "GET", tokenValue, "")
	}

	p.call(upgraded, "POST", "/v1/batch", `{"commands":[{"op":"put","list":"app","key":"db/main","value":"permanent"}]}`)
	wantValue(t, nodes, "permanent")

	restart(t, old, current)
	for _, n := range nodes {
		waitVersion(t, n, 2)
	}
	p.call(old, "PUT", tokenValue+"?ttl=1", "up")
	waitFor(t, "the key to end", func() bool {
		status, _ := p.try(old, "GET", tokenValue, "")
		return status == http.StatusNotFound
	})
	wantValue(t, nodes, "permanent")
}

func TestOlderReleaseRestoresABackupUntilALifetimeIsUsed(t *testing.T) {
	t.Parallel()
	p, from, to := newPerson(t), start(t, current, 1)[0], start(t, release090, 1)[0]
	p.todo(current, "config server "+from.HTTP, "put app token permanent")
	p.use(current, from, "home")
	want := p.everything(from)

	p.run(0, current, "todod", "backup", "unused.backup", "--server", from.HTTP)
	p.run(0, release090, "todod", "restore", "unused.backup", "--server", to.HTTP)
	p.wantEverything(to, want, true)

	p.todo(current, "put app token brief --ttl 1h")
	p.run(0, current, "todod", "backup", "used.backup", "--server", from.HTTP)
	wantIn(t, p.run(1, release090, "todod", "restore", "used.backup", "--server", to.HTTP), "version 7")
	p.wantEverything(to, want, true)
}
