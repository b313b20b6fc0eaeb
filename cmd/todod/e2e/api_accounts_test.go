package e2e_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

const testPassword = "correct horse battery staple"

// accounts holds the accounts of a cluster and all their secrets.
type accounts struct {
	*group
	secrets map[string]string // sign-in secrets, by user name
	all     map[string]string // every secret, by description
}

func (p *accounts) recordSecret(what, secret string) string {
	p.t.Helper()
	if len(secret) < 20 {
		p.t.Fatalf("%s is %q", what, secret)
	}
	p.all[what] = secret
	return secret
}

// as sends a request as the named user, or anonymously if who is "".
func (p *accounts) as(who string, n *node, status int, method, path, body string) response {
	p.t.Helper()
	var header []string
	if status >= 500 { // only a request that waits in vain gets less time
		header = append(header, "Prefer", "wait=2")
	}
	if who != "" {
		header = append(header, "Authorization", "Bearer "+p.secrets[who])
	}
	return n.must(status, method, path, body, header...)
}

// code returns the code of a one-time link.
func (p *accounts) code(a response) string {
	p.t.Helper()
	var link api.Link
	if err := json.Unmarshal([]byte(a.body), &link); err != nil {
		p.t.Fatal(err)
	}
	_, code, _ := strings.Cut(link.Link, "#")
	code, _, _ = strings.Cut(code, ".")
	return p.recordSecret("the code of "+link.Person, code)
}

func sessionCookie(a response) string {
	line := a.header.Get("Set-Cookie")
	_, rest, _ := strings.Cut(line, "=")
	secret, _, _ := strings.Cut(rest, ";")
	return secret
}

// A cluster gets its first accounts. A link works once, on any node. A revoked permission blocks later writes on all nodes, even
// on a node that missed the revocation. A reset revokes sessions and tokens everywhere. No secret appears in a file, log,
// response or metric.
func TestE2EAccounts_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	debug := func(n *node) { n.Args = append(n.Args, "--log-level", "debug") }
	p := &accounts{startGroup(t, 2, debug), map[string]string{}, map[string]string{"the password": testPassword}}
	token := p.recordSecret("the join token", strings.TrimSpace(wantCommand(t, 0, "token", "--server", p.nodes[0].HTTP)))
	third := newNode(t, "n3")
	debug(third)
	third.start()
	waitReady(t, third)
	wantCommand(t, 0, "join", token, "--server", third.HTTP)
	p.nodes = append(p.nodes, third)
	p.waitVoters(3)
	leader := p.leader()
	others := p.others(leader)
	one, two := others[0], others[1]
	one.add("shopping", "Milk")

	code := p.code(p.as("", one, 200, "POST", "/v1/people", `{"name":"ann"}`))
	for _, n := range p.nodes {
		p.as("", n, 401, "GET", "/v1/lists", "")
	}
	welcome := `{"code":"` + code + `","password":"` + testPassword + `"}`
	statuses := map[int]int{}
	var mu sync.Mutex
	var both sync.WaitGroup
	for _, n := range others {
		both.Go(func() {
			a, err := n.do("POST", "/v1/welcome", welcome)
			mu.Lock()
			defer mu.Unlock()
			statuses[a.status]++
			if err != nil {
				t.Error(err)
			}
			if a.status == 200 {
				p.secrets["ann"] = p.recordSecret("the session", sessionCookie(a))
			}
		})
	}
	both.Wait()
	if statuses[200] != 1 || statuses[410] != 1 {
		t.Fatalf("a link was used twice at once: %v", statuses)
	}

	var phone api.Token
	if err := json.Unmarshal([]byte(p.as("ann", two, 200, "POST", "/v1/tokens", `{"name":"phone"}`).body), &phone); err != nil {
		t.Fatal(err)
	}
	p.secrets["phone"] = p.recordSecret("the token of a phone", phone.Token)
	var page api.PageToken
	if err := json.Unmarshal([]byte(p.as("ann", one, 200, "POST", "/v1/session/token", "").body), &page); err != nil {
		t.Fatal(err)
	}
	p.secrets["page"] = p.recordSecret("the page token", page.Token)
	p.secrets["eve"] = sessionCookie(p.as("", leader, 200, "POST", "/v1/welcome", `{"code":"`+p.code(p.as("ann", one, 200, "POST", "/v1/people", `{"name":"eve"}`))+`","password":"`+testPassword+`"}`))
	for _, n := range p.nodes {
		for _, who := range []string{"ann", "phone", "page"} {
			p.as(who, n, 200, "GET", "/v1/lists/shopping", "")
		}
		p.as("eve", n, 404, "GET", "/v1/lists/ann%2Fshopping", "")
	}
	p.revokeShare(leader, one, two)
	p.as("ann", one, 200, "PATCH", "/v1/people/eve", `{"role":"admin"}`) // she reads the metrics later
	p.misplaceSecrets(one)
	p.reset(leader, one, two)
	p.searchSecrets()
}

// misplaceSecrets sends each secret in the wrong fields. No response may echo it.
func (p *accounts) misplaceSecrets(n *node) {
	for what, secret := range p.all {
		text, word := fmt.Sprintf("%q", secret), url.PathEscape(secret)
		for _, r := range [][3]string{
			{"GET", "/v1/lists?token=" + word}, {"GET", "/v1/lists?cursor=" + word}, {"GET", "/welcome?code=" + word}, {"GET", "/" + word}, {"DELETE", "/v1/tokens/" + word},
			{"POST", "/v1/session", `{"name":` + text + `,"password":` + text + `}`}, {"POST", "/v1/welcome", `{"code":` + text + `,"password":"x"}`},
		} {
			for _, header := range [][]string{{"Authorization", "Bearer " + p.secrets["eve"]}, {"Authorization", secret}, {"Authorization", "Bearer " + secret}, {"Cookie", "todod=" + word}, {"Idempotency-Key", secret}} {
				a, err := n.do(r[0], r[1], r[2], header...)
				if text := fmt.Sprint(a.header, a.body); err != nil || strings.Contains(text, secret) {
					p.t.Errorf("%s %s %s with the header %s is answered with %s: %v, %s", r[0], r[1], r[2], header, what, err, text)
				}
			}
		}
	}
}

// revokeShare revokes a share while a node is paused. That node must still refuse the next write.
func (p *accounts) revokeShare(leader, one, two *node) {
	const list = "/v1/lists/ann%2Fshopping/entries"
	p.as("ann", one, 204, "PUT", "/v1/lists/shopping/shares/eve", `{"may":"write"}`)
	for _, n := range p.nodes {
		p.as("eve", n, 201, "POST", list, `{"title":"Bread"}`)
	}
	two.Signal(syscall.SIGSTOP)
	p.as("ann", one, 204, "PUT", "/v1/lists/shopping/shares/eve", `{"may":"read"}`)
	two.Signal(syscall.SIGCONT)
	for _, n := range []*node{two, one, leader} {
		p.as("eve", n, 403, "POST", list, `{"title":"not any more"}`)
		p.as("eve", n, 200, "GET", list, "")
	}
	p.as("ann", two, 204, "DELETE", "/v1/lists/shopping/shares/eve", "")
	for _, n := range p.nodes {
		p.as("eve", n, 404, "POST", list, `{"title":"not any more"}`)
	}
}

// reset revokes all of Ann's credentials. An isolated node still authorises reads but accepts no changes.
func (p *accounts) reset(leader, one, two *node) {
	for _, n := range []*node{leader, one} {
		n.Signal(syscall.SIGSTOP)
	}
	p.as("ann", two, 200, "GET", "/v1/lists/shopping?consistency=stale", "")
	p.as("", two, 401, "GET", "/v1/lists/shopping?consistency=stale", "")
	p.as("ann", two, 503, "POST", "/v1/people", `{"name":"bob"}`)
	p.as("", two, 503, "POST", "/v1/session", `{"name":"ann","password":"`+testPassword+`"}`)
	for _, n := range []*node{leader, one} {
		n.Signal(syscall.SIGCONT)
	}
	p.waitReady(p.nodes...)
	out := wantCommand(p.t, 0, "user", "reset", "ann", "--socket", one.socket())
	_, code, _ := strings.Cut(strings.TrimSpace(out), "#")
	code, _, _ = strings.Cut(code, ".")
	p.recordSecret("the code of the reset", code)
	for _, n := range p.nodes {
		for _, who := range []string{"ann", "phone", "page"} {
			p.as(who, n, 401, "GET", "/v1/lists/shopping", "")
		}
	}
}

// searchSecrets looks for all secrets in logs, data folders, a backup and the metrics.
func (p *accounts) searchSecrets() {
	look := func(where string, content []byte) {
		for what, secret := range p.all {
			if bytes.Contains(content, []byte(secret)) {
				p.t.Errorf("%s has %s", where, what)
			}
		}
	}
	backup := filepath.Join(p.t.TempDir(), "backup")
	wantCommand(p.t, 0, "backup", backup, "--socket", p.nodes[0].socket())
	content, err := os.ReadFile(backup)
	if err != nil {
		p.t.Fatal(err)
	}
	look("the backup", content)
	for _, n := range p.nodes {
		look("the metrics of "+n.ID, []byte(p.as("eve", n, 200, "GET", "/metrics", "").body))
		look("the log of "+n.ID, []byte(n.LastLines(1<<20)))
		n.terminate() // writes everything to the disk
		err := filepath.WalkDir(n.Data, func(path string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() {
				return err
			}
			content, err := os.ReadFile(path)
			look("the file "+d.Name()+" of "+n.ID, content)
			return err
		})
		if err != nil {
			p.t.Fatal(err)
		}
	}
}

// A backup brings people and their passwords to a new cluster on an empty machine, without any key.
func TestE2ERestoreWithAccounts_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	p := &accounts{newGroup(t, 1), map[string]string{}, map[string]string{}}
	n := p.nodes[0]
	n.add("home", "Milk")
	p.secrets["ann"] = sessionCookie(n.must(200, "POST", "/v1/welcome", `{"code":"`+p.code(n.must(200, "POST", "/v1/people", `{"name":"ann"}`))+`","password":"`+testPassword+`"}`))
	file := filepath.Join(t.TempDir(), "lists.backup")
	wantCommand(t, 0, "backup", file, "--socket", n.socket())
	n.Kill()

	fresh := newGroup(t, 1).nodes[0]
	wantCommand(t, 0, "restore", file, "--yes", "--socket", fresh.socket())
	fresh.must(401, "GET", "/v1/lists", "", "Authorization", "Bearer "+p.secrets["ann"]) // backups contain no sessions
	p.secrets["ann"] = sessionCookie(fresh.must(200, "POST", "/v1/session", `{"name":"ann","password":"`+testPassword+`"}`))
	if got := p.as("ann", fresh, 200, "GET", "/v1/lists/home/entries", "").body; !strings.Contains(got, "Milk") {
		t.Errorf("ann has %s", got)
	}
}
