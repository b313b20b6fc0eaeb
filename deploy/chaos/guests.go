package main

import (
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

// The cluster of a run has accounts. The owner has all lists and sends all requests that name nobody else. Guests read and write
// lists, each of which the owner shares with one of them for a short time. They use HTTPS, and tokens that soon end.

const owner = "ann"

var guestNames = [...]string{"bob", "eve"}

const (
	// shareRest is how long the owner waits before each change of a share, at most.
	shareRest = 700 * time.Millisecond
	// tokenLasts is how long a guest uses a token, at most, and tokenRest how long they continue with it after its end.
	tokenLasts, tokenRest = 3 * time.Second, 200 * time.Millisecond
	// devices is how many clients each guest has.
	devices = 3
	// visited is how many of the newest lists they use.
	visited = 3
)

// signedIn sends requests on behalf of the owner, unless they name somebody else.
type signedIn struct {
	*http.Transport
	r *run
}

func (t signedIn) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.Header.Get("Authorization") == "" {
		req = req.Clone(req.Context())
		req.Header.Set("Authorization", t.r.authorization(owner))
	}
	return t.Transport.RoundTrip(req)
}

// authorization returns the header with a person's session, which every node accepts.
func (r *run) authorization(name string) string {
	secret, _ := r.sessions.Load(name)
	return fmt.Sprint("Bearer ", secret)
}

// signUp makes the accounts at the first node.
func (r *run) signUp(n *node) {
	ctx, cancel := r.patient()
	defer cancel()
	for _, name := range append([]string{owner}, guestNames[:]...) {
		link, err := r.client(n).AddPerson(ctx, api.NewPerson{Name: name})
		r.must(err)
		_, code, _ := strings.Cut(link.Link, "#")
		code, _, _ = strings.Cut(code, ".") // the fingerprint of the authority
		_, secret, err := r.client(n).Welcome(ctx, api.Welcome{Code: code, Password: rand.Text()})
		r.must(err)
		r.sessions.Store(name, secret)
	}
}

// secretFile is the file with the secret by which nodes join.
func (r *run) secretFile() string { return filepath.Join(r.dir, "secret") }

// credentials is the file from which todod commands take the owner's session.
func (r *run) credentials() string { return filepath.Join(r.dir, "credentials") }

// saveSession lets todod commands use a node.
func (r *run) saveSession(n *node) {
	file, err := os.OpenFile(r.credentials(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	r.must(err)
	defer file.Close()
	secret, _ := r.sessions.Load(owner)
	_, err = fmt.Fprintln(file, n.HTTP, secret)
	r.must(err)
}

// trust makes the clients of a load trust the cluster's own authority.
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

// stage is how far a right is: to a list, or that of a token. It only goes up.
type stage int32

const (
	private   stage = iota // nobody has asked to give it yet
	opening                // the request to give it is under way, or its outcome is unknown
	open                   // it was given
	closing                // the request to withdraw it is under way, or its outcome is unknown
	withdrawn              // it was withdrawn
)

// token is a token of a guest.
type token struct {
	secret string
	at     atomic.Int32 // a stage
}

// shared is a list that is shared with one guest, once.
type shared struct {
	name, with string
	at         atomic.Int32 // a stage
	ended      uint64       // the rev that withdrew the right, 0 if that is unknown

	mu    sync.Mutex
	wrote []string // titles that were acknowledged to the guest
}

// stage returns the stage for a guest. For all but one of them the list stays private.
func (s *shared) stage(guest string) stage {
	if guest != s.with {
		return private
	}
	return stage(s.at.Load())
}

// guests are the shared lists of a part of the run.
type guests struct {
	l   *load
	mu  sync.Mutex
	all []*shared
	now map[string][]*token // of each guest, the newest last
}

// invite starts the clients of the guests, and for each guest one of the owner that shares lists.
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
				g.share(c, &shared{name: fmt.Sprintf("shared-%d-%s-%d", l.part, name, n), with: name})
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

// renew makes a new token for a guest, and ends it after a while.
func (g *guests) renew(c *client, guest string) {
	send := func(method, path, body, secret string) (answer, error) {
		ctx, cancel := context.WithTimeout(context.Background(), tryTimeout)
		defer cancel()
		members := g.l.r.members()
		return g.l.web.do(ctx, secure+members[c.random.IntN(len(members))].HTTP, method, path, body, "Authorization", secret)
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
	g.l.r.hold(time.Duration(c.random.Int64N(int64(tokenLasts))))
	t.at.Store(int32(closing))
	for g.l.ctx.Err() == nil {
		a, err := send(http.MethodDelete, "/v1/session", "", t.secret) // a token can end itself
		if err == nil && (a.status == http.StatusNoContent || a.status == http.StatusUnauthorized) {
			t.at.Store(int32(withdrawn))
			g.l.r.count("tokens ended", 1)
			break
		}
		c.pause()
	}
	g.l.r.hold(tokenRest)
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
func (g *guests) one(random *mathrand.Rand) *shared {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.all) == 0 {
		return nil
	}
	return g.all[len(g.all)-1-random.IntN(min(visited, len(g.all)))]
}

// share creates a list, shares it, and ends that. It gives up after an unknown outcome.
func (g *guests) share(c *client, s *shared) {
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
		g.l.r.hold(time.Duration(c.random.Int64N(int64(shareRest))))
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

// visit has a guest read or write a list, and checks that the answer fits the right to do so.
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
	if wrong := misjudged(valid, stage(t.at.Load()), a.status != http.StatusUnauthorized); wrong != "" {
		g.l.r.find("%s %s by %s was answered %d, though their token %s", method, path, guest, a.status, wrong)
	}
	if a.status == http.StatusUnauthorized {
		g.l.r.count("ended tokens refused", 1)
		c.pause()
		return
	}
	allowed := a.status < 300
	if wrong := misjudged(before, s.stage(guest), allowed); wrong != "" {
		g.l.r.find("%s %s by %s was answered %d, though their right to the list %s", method, path, guest, a.status, wrong)
	}
	g.l.r.count(map[bool]string{true: "guests admitted", false: "guests refused"}[allowed], 1)
	if allowed && method == http.MethodPost {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.wrote = append(s.wrote, title)
	}
}

// misjudged says why a request of a guest should have been answered otherwise, given the stages of a right that it needs before the
// request and after the answer. It returns "" if the answer is right.
func misjudged(before, after stage, allowed bool) string {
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
		for _, wrong := range s.wrong(g.l.r.entries(g.l.r.members()[0], s.name, "linearizable")) {
			g.l.r.find("%s", wrong)
		}
	}
}

// wrong returns what is wrong with the entries of the list. Their revs tell also of writes whose outcome the guest does not know.
func (s *shared) wrong(all []api.Entry) (findings []string) {
	for _, e := range all {
		if s.ended != 0 && e.Rev > s.ended {
			findings = append(findings, fmt.Sprintf("%s was written to %s at rev %d, and the right to do so was withdrawn at rev %d", e.Title, s.name, e.Rev, s.ended))
		}
	}
	for _, title := range s.wrote {
		if !slices.ContainsFunc(all, func(e api.Entry) bool { return e.Title == title }) {
			findings = append(findings, fmt.Sprintf("%s lost %s, which was acknowledged to a guest", s.name, title))
		}
	}
	return findings
}
