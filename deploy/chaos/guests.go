package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"todod/deploy/chaos/history"
	"todod/httpapi/api"
)

// The test cluster has accounts. owner owns the lists that listOf does not name, and is the default sender of requests.
// The owner briefly shares some lists with one guest each. Guests read and write them over HTTPS with short-lived
// tokens.

const owner = "ann"

var guestNames = [...]string{"bob", "eve"}

const (
	// shareRest is how long the owner waits before each change of a share, at most.
	shareRest = 700 * time.Millisecond
	// sharesOfGuest slows the shares of a long run, so that the owner stays below the limit of 1,000 a day.
	sharesOfGuest = 400
	// tokenLasts is the maximum lifetime of a guest's token. tokenRest is how long the guest keeps using a revoked token.
	tokenLasts, tokenRest = 3 * time.Second, 200 * time.Millisecond
	// devices is how many clients each guest has.
	devices = 3
	// visited is how many of the newest lists the guests use.
	visited = 3
)

// ownerTransport authenticates requests as the owner of the list in the path, unless they already have an Authorization header.
type ownerTransport struct {
	*http.Transport
	r      *run
	person string // sends all requests, if set
}

func (t ownerTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.Header.Get("Authorization") == "" {
		req = req.Clone(req.Context())
		req.Header.Set("Authorization", t.r.authorization(cmp.Or(t.person, ownerIn(req.URL.Path))))
	}
	return t.Transport.RoundTrip(req)
}

// client returns a client that sends all requests as a person.
func (t ownerTransport) client(person string, nodes ...*node) *api.Client {
	t.person = person
	c, err := api.NewClient(addrs(nodes), api.Options{Transport: t})
	t.r.must(err)
	return c
}

// authorization returns the header with a person's session, which every node accepts.
func (r *run) authorization(name string) string {
	secret, _ := r.sessions.Load(name)
	return fmt.Sprint("Bearer ", secret)
}

// signUp creates the accounts on the first node.
func (r *run) signUp(n *node) {
	ctx, cancel := r.timeoutContext()
	defer cancel()
	for _, name := range slices.Concat(listOwners, guestNames[:], housemates, []string{greedy}) {
		link, err := r.client(n).AddPerson(ctx, api.NewPerson{Name: name})
		r.must(err)
		_, code, _ := strings.Cut(link.Link, "#")
		code, _, _ = strings.Cut(code, ".") // drop the CA fingerprint
		_, secret, err := r.client(n).Welcome(ctx, api.Welcome{Code: code, Password: rand.Text()})
		r.must(err)
		r.sessions.Store(name, secret)
	}
}

// secretFile returns the path of the join secret.
func (r *run) secretFile() string { return filepath.Join(r.dir, "secret") }

// credentials returns the path of the file from which todod commands read the owner's session.
func (r *run) credentials() string { return filepath.Join(r.dir, "credentials") }

// saveSession adds the owner's session for a node to the credentials file.
func (r *run) saveSession(n *node) {
	file, err := os.OpenFile(r.credentials(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	r.must(err)
	defer file.Close()
	secret, _ := r.sessions.Load(owner)
	_, err = fmt.Fprintln(file, n.HTTP, secret)
	r.must(err)
}

// trust makes the load's clients trust the cluster CA.
func (r *run) trust(n *node) {
	r.await("the cluster's authority", func() error {
		res, err := http.Get("http://" + n.HTTP + "/ca.pem")
		if err != nil {
			return err
		}
		defer res.Body.Close()
		text, err := io.ReadAll(res.Body)
		if r.roots = x509.NewCertPool(); !r.roots.AppendCertsFromPEM(text) {
			return fmt.Errorf("status %d, %w", res.StatusCode, err)
		}
		return nil
	})
}

// stage is the state of a share or a token. It only increases.
type stage int32

const (
	private   stage = iota // not yet granted
	opening                // the grant is in flight, or its outcome is unknown
	open                   // granted
	closing                // the revocation is in flight, or its outcome is unknown
	withdrawn              // revoked
)

// token is a guest's access token.
type token struct {
	secret string
	at     atomic.Int32 // a stage
}

// sharedList is a list that is shared with one guest, once.
type sharedList struct {
	name, with string
	at         atomic.Int32 // a stage
	ended      uint64       // the rev that withdrew the right, 0 if that is unknown

	mu    sync.Mutex
	wrote []string // titles that were acknowledged to the guest
}

// stage returns the stage for a guest. The list stays private for every guest except s.with.
func (s *sharedList) stage(guest string) stage {
	if guest != s.with {
		return private
	}
	return stage(s.at.Load())
}

// guests holds the shared lists and the tokens for one part of the run.
type guests struct {
	l   *load
	mu  sync.Mutex
	all []*sharedList
	now map[string][]*token // tokens by guest, newest last
}

// invite starts the guests' clients and, for each guest, an owner client that shares lists.
func (l *load) invite() *guests {
	g := &guests{l: l, now: map[string][]*token{}}
	for i, name := range guestNames {
		first := l.r.opt.clients + i*(2+devices)
		renewing := l.client(first+1+devices, false)
		l.done.Go(func() {
			for l.ctx.Err() == nil {
				g.renew(renewing, name)
			}
		})

		c := l.client(first, true)
		l.done.Go(func() {
			for n := 0; l.ctx.Err() == nil; n++ {
				g.share(c, &sharedList{name: fmt.Sprintf("shared-%d-%s-%d", l.part, name, n), with: name})
			}
		})

		for device := range devices {
			c := l.client(first+1+device, false)
			c.guest = true
			l.done.Go(func() {
				for n := 0; l.ctx.Err() == nil; n++ {
					g.visit(c, name, fmt.Sprintf("%s.%d.%d", name, device, n))
				}
			})
		}
	}

	return g
}

// renew creates a token for a guest and revokes it after a while.
func (g *guests) renew(c *client, guest string) {
	send := func(method, path, body, secret string) (response, error) {
		ctx, cancel := context.WithTimeout(context.Background(), tryTimeout)
		defer cancel()
		members := g.l.r.members()
		return g.l.web.do(ctx, httpsPrefix+members[c.random.IntN(len(members))].HTTP, method, path, body, "Authorization", secret)
	}

	a, err := send(http.MethodPost, "/v1/tokens", `{"name":"program"}`, g.l.r.authorization(guest))
	if err != nil || a.status != http.StatusOK {
		c.pause()
		return
	}

	t := &token{secret: "Bearer " + decode[api.Token](g.l.r, a).Token}
	t.at.Store(int32(open))
	g.mu.Lock()
	g.now[guest] = append(g.now[guest], t)
	g.mu.Unlock()

	g.l.r.sleep(time.Duration(c.random.Int64N(int64(tokenLasts))))
	t.at.Store(int32(closing))

	for g.l.ctx.Err() == nil {
		a, err := send(http.MethodDelete, "/v1/session", "", t.secret) // a token can revoke itself
		if err == nil && (a.status == http.StatusNoContent || a.status == http.StatusUnauthorized) {
			t.at.Store(int32(withdrawn))
			g.l.r.count("tokens ended", 1)
			break
		}
		c.pause()
	}
	g.l.r.sleep(tokenRest)
}

// token picks the newest token of a guest, or sometimes the one before. It returns nil if there is none yet.
func (g *guests) token(random *mathrand.Rand, guest string) *token {
	g.mu.Lock()
	defer g.mu.Unlock()
	all := g.now[guest]
	if len(all) == 0 {
		return nil
	}
	if len(all) > 1 && random.IntN(20) == 0 {
		return all[len(all)-2]
	}
	return all[len(all)-1]
}

// one picks one of the newest lists.
func (g *guests) one(random *mathrand.Rand) *sharedList {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.all) == 0 {
		return nil
	}
	return g.all[len(g.all)-1-random.IntN(min(visited, len(g.all)))]
}

// share creates a list, shares it and unshares it. It gives up if a write is not acknowledged.
func (g *guests) share(c *client, s *sharedList) {
	if _, outcome := c.write(http.MethodPost, entriesPath(s.name), newEntry(history.Start)); outcome != history.Done {
		return
	}
	g.mu.Lock()
	g.all = append(g.all, s)
	g.mu.Unlock()
	path := "/v1/lists/" + s.name + "/shares/" + s.with
	for _, change := range []struct {
		method, body string
		during       stage
	}{{http.MethodPut, `{"may":"write"}`, opening}, {http.MethodDelete, "", closing}} {
		g.l.r.sleep(time.Duration(c.random.Int64N(int64(max(shareRest, g.l.r.opt.most/sharesOfGuest)))))
		s.at.Store(int32(change.during))
		a, outcome := c.write(change.method, path, change.body)
		if outcome != history.Done {
			return
		}
		if change.during == closing {
			s.ended = g.l.r.rev(a)
		}
		s.at.Store(int32(change.during + 1))
	}
}

// visit reads or writes a list as a guest and checks that the response matches the guest's permissions.
func (g *guests) visit(c *client, guest, title string) {
	s, t := g.one(c.random), g.token(c.random, guest)
	if s == nil || t == nil {
		c.pause()
		return
	}

	method, path, body := http.MethodPost, entriesPath(owner+"/"+s.name), newEntry(title)
	if c.random.IntN(2) == 0 {
		method, path, body = http.MethodGet, path+"/1", ""
	}

	before, valid := s.stage(guest), stage(t.at.Load())
	a, outcome := c.try(g.l.rev.Load(), method, path, body, "Authorization", t.secret)
	if outcome != history.Done {
		return
	}

	if wrong := accessViolation(valid, stage(t.at.Load()), a.status != http.StatusUnauthorized); wrong != "" {
		g.l.r.violation("%s %s by %s was answered %d, though their token %s", method, path, guest, a.status, wrong)
	}
	if a.status == http.StatusUnauthorized {
		g.l.r.count("ended tokens refused", 1)
		c.pause()
		return
	}

	allowed := a.status < 300
	if wrong := accessViolation(before, s.stage(guest), allowed); wrong != "" {
		g.l.r.violation("%s %s by %s was answered %d, though their right to the list %s", method, path, guest, a.status, wrong)
	}
	if allowed {
		g.l.r.count("guests admitted", 1)
	} else {
		g.l.r.count("guests refused", 1)
	}

	if allowed && method == http.MethodPost {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.wrote = append(s.wrote, title)
	}
}

// accessViolation explains why a guest's request was wrongly allowed or denied, or returns "". before and after are the stages of the
// required permission before the request and after the response.
func accessViolation(before, after stage, allowed bool) string {
	switch {
	case allowed && after == private:
		return "was never given"
	case allowed && before == withdrawn:
		return "was withdrawn before"
	case !allowed && before == open && after == open:
		return "was good"
	}
	return ""
}

// check compares the lists with what the guests were allowed to write.
func (g *guests) check() {
	for _, s := range g.all {
		for _, wrong := range s.violations(g.l.r.entries(g.l.r.members()[0], s.name, "linearizable")) {
			g.l.r.violation("%s", wrong)
		}
	}
}

// violations reports lost writes and writes after the revocation. It uses revs, so it also covers writes with unknown outcomes.
func (s *sharedList) violations(all []api.Entry) (findings []string) {
	for _, e := range all {
		if s.ended != 0 && e.Rev > s.ended {
			findings = append(findings, fmt.Sprintf("%s was written to %s at rev %d, and the right to do so was withdrawn at rev %d",
				e.Title, s.name, e.Rev, s.ended))
		}
	}
	for _, title := range s.wrote {
		if !slices.ContainsFunc(all, func(e api.Entry) bool { return e.Title == title }) {
			findings = append(findings, fmt.Sprintf("%s lost %s, which was acknowledged to a guest", s.name, title))
		}
	}
	return findings
}
