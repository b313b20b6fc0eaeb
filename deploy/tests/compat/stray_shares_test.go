//go:build compat

package compat_test

import (
	"os"
	"path/filepath"
	"testing"

	"todod/cmd/localnode"
	"todod/httpapi/api"
)

// Releases 0.2.0 and 0.3.0 let a cluster without accounts share a list, and then refused their own backups.
func TestBackupWithAShareFromBeforeAccounts(t *testing.T) {
	t.Parallel()
	for _, old := range []release{format2, format3} {
		t.Run(string(old), func(t *testing.T) {
			p, nodes := newPerson(t), start(t, old, 3)
			want := func(n *localnode.Node) {
				t.Helper()
				wantIn(t, p.call(n, "GET", "/v1/lists/home/entries", ""), "Bins")
				if shares := get[api.Shares](p, n, "/v1/lists/home/shares").Shares; len(shares) != 0 {
					t.Errorf("%s shows the shares %v", n.ID, shares)
				}
			}
			p.todo(old, "config server "+nodes[0].HTTP, "add home Bins", "share home bob")
			check(t, os.WriteFile(filepath.Join(p.home, "old.backup"), []byte(p.call(nodes[0], "GET", "/v1/backup", "")), 0o600))
			wantIn(t, p.run(1, old, "todod", "restore", "old.backup", "--server", nodes[0].HTTP), "a share cannot be read")

			upgradeAll(t, nodes)
			upgraded := nodes[2]
			want(upgraded)
			status, refusal := p.try(upgraded, "PUT", "/v1/lists/home/shares/eve", `{"may":"read"}`)
			wantIn(t, refusal, "no accounts")
			if status != 409 {
				t.Errorf("a new share got %d", status)
			}
			p.run(0, current, "todod", "backup", "new.backup", "--server", upgraded.HTTP)
			p.run(0, current, "todod", "verify", "new.backup")
			p.run(0, current, "todod", "verify", "old.backup")
			p.call(upgraded, "DELETE", "/v1/lists/home?purge=true", "")
			p.run(0, current, "todod", "restore", "old.backup", "--server", upgraded.HTTP)
			for _, n := range nodes {
				want(n)
			}
			p.run(0, current, "todod", "backup", "again.backup", "--server", nodes[0].HTTP)

			fresh := start(t, current, 1)[0]
			p.run(0, current, "todod", "restore", "old.backup", "--server", fresh.HTTP)
			want(fresh)
		})
	}
}
