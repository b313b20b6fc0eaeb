package httpapi

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/web"
	"todod/server"
	"todod/server/datadir/offline"
)

// mayAnswer gives the reasons for which a route may answer at any node that is out of date.
var mayAnswer = map[string][]string{
	"it describes this node": {
		"live", "metrics", "getCluster", "clusterEvents", "getClock", "getHash", "getRaftLog", "whereIs",
		"importProgress", "getAuthority",
	},
	"the book's route reads at the level auto": {"bookEntries"},
	"the page starts without a leader, and says when it cannot save": {
		"getHome", "getUpcomingPage", "getMinePage", "getListsPage", "getListPage", "getEntryPage", "getSearchPage",
		"getFilterPage", "getTrashPage", "getGroupPage", "getAccountPage", "getSettingsPage", "getAllSettingsPage",
		"getNewsPage", "getSignInPage", "getWelcomePage", "getFirstAccountPage", "getSession", "getSignInWays",
	},
	"it shows no stored to-dos": {
		"quick", "makeQRCode", "getPhoneCode", "davOptions", "rootOptions", "findGet", "findOptions", "findFind", "findReport",
	},
	"every node refuses its example": {
		"addMember", "finishProviderSignIn", "davMakeCollection", "davMakeList", "davMove", "davPatch",
	},
}

// mayAnswerIfCutOff and mayAnswerIfYielding add the reasons that hold for only one kind of node.
var (
	mayAnswerIfCutOff = map[string][]string{
		"a stream outlasts an election, and skips no change": {"followAll", "followList"},
	}
	mayAnswerIfYielding = map[string][]string{
		"it saves the writes that only this node has": {"backup", "exportAll", "exportList"},
		"an admin repairs the cluster with it": {
			"removeMember", "joinGroup", "setup", "makeToken", "transferLeadership", "takeSnapshot", "setClockBack",
		},
	}
)

func hasReason(reasons map[string][]string, r *web.Route) bool {
	for _, ids := range reasons {
		if slices.Contains(ids, r.ID) {
			return true
		}
	}
	return false
}

// outdatedCluster is a cluster whose first node, n1, falls out of date.
type outdatedCluster struct {
	apitest.Cluster
	folders [3]string
	addrs   [3]string
	join    []string // the target of the next node
	session string   // of the admin Ann; "" without accounts
}

// start starts a node, at its former address if it has run before.
func (c *outdatedCluster) start(i int) {
	if c.folders[i] == "" {
		c.folders[i] = c.T.TempDir()
		c.addrs[i] = "127.0.0.1:0"
	}
	var listener net.Listener
	apitest.WaitUntil(c.T, "the port", func() bool {
		listener, _ = net.Listen("tcp", c.addrs[i])
		return listener != nil
	})
	c.addrs[i] = listener.Addr().String()
	c.Networks[i] = &apitest.NodeNetwork{Listener: listener}

	node, err := server.Open(server.Config{
		ID: []string{"n1", "n2", "n3"}[i], Data: c.folders[i], Raft: c.addrs[i], AdvertiseHTTP: c.addrs[i],
		Listener: c.Networks[i], Dial: c.Networks[i].Dial, Join: c.join, NoSync: true,
	})
	c.must(err)
	c.T.Cleanup(func() { node.Close() })
	c.Nodes[i] = node
	c.join = nil
}

func (c *outdatedCluster) must(err error) {
	c.T.Helper()
	if err != nil {
		c.T.Fatal(err)
	}
}

func (c *outdatedCluster) token() string {
	var made server.NewToken
	apitest.WaitUntil(c.T, "a token", func() bool {
		var err error
		made, err = c.Nodes[0].CreateToken(c.T.Context(), 1, "")
		return err == nil
	})
	return made.Token
}

func (c *outdatedCluster) awaitReady(i int) {
	apitest.WaitUntil(c.T, "a ready node", func() bool { return c.Nodes[i].Ready() == nil })
}

func (c *outdatedCluster) addVoter(i int) {
	c.join = []string{c.token()}
	c.start(i)
	c.awaitReady(i)
}

func (c *outdatedCluster) addToDo(list string) {
	principal := ""
	if c.session != "" {
		principal = fsm.HashSecret(c.session)
	}
	c.Write(apitest.One(todo.Op{Kind: todo.Add, List: list, Fields: todo.Fields{Title: "Mow"}}), principal)
}

func (c *outdatedCluster) cutOff() {
	c.addVoter(1)
	c.addVoter(2)
	c.Networks[0].CutOff()
	apitest.WaitUntil(c.T, "n1 to miss the leader", func() bool { return c.Nodes[0].Ready() != nil })
}

// rollBack starts n1 from an image of its time alone.
func (c *outdatedCluster) rollBack() {
	apitest.WaitUntil(c.T, "the secret of claims", func() bool {
		view, err := c.Nodes[0].Read(c.T.Context(), server.ReadOptions{Level: server.Stale, Principal: fsm.Root})
		c.must(err)
		defer view.Close()
		_, found := view.Secret(fsm.SecretPushKey, 0)
		return found
	})
	c.Nodes[0].Close()
	image := c.T.TempDir()
	c.must(os.CopyFS(image, os.DirFS(c.folders[0])))
	c.start(0)
	c.addVoter(1)
	c.addToDo("newer")

	c.Nodes[0].Close()
	c.folders[0] = image
	c.restartToYield()
}

// supersede recovers the non-voter n2 as a new cluster, and then starts its old voter again.
func (c *outdatedCluster) supersede() {
	c.start(1)
	token := c.token()
	apitest.WaitUntil(c.T, "the join", func() bool { return c.Nodes[1].JoinAsNonVoter(c.T.Context(), token) == nil })
	c.awaitReady(1)
	apitest.WaitUntil(c.T, "n2 to have the log", func() bool { return c.Nodes[1].Hash() == c.Nodes[0].Hash() })
	c.Nodes[0].Close()
	c.Nodes[1].Close()

	_, err := new(offline.Recovery).Do(c.folders[1], "n2", nil)
	c.must(err)
	c.start(1)
	c.restartToYield()
}

func (c *outdatedCluster) restartToYield() {
	c.start(0)
	apitest.WaitUntil(c.T, "n1 to yield", func() bool { return c.Nodes[0].CheckYielding() != nil })
}

// outdatedRequest is the example of a route, for one list and caller.
type outdatedRequest struct {
	route               *web.Route
	list, secret, query string
}

func (c *outdatedCluster) ask(s *web.Server, q outdatedRequest) *httptest.ResponseRecorder {
	e := apitest.NewExample(q.route, q.list, 1)
	loopback := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}
	ctx, cancel := context.WithCancel(context.WithValue(c.T.Context(), http.LocalAddrContextKey, loopback))
	defer cancel()

	req := httptest.NewRequestWithContext(ctx, q.route.Method, "http://127.0.0.1"+e.Target+q.query, strings.NewReader(e.Body))
	req.RemoteAddr = "127.0.0.1:9"
	req.Header.Set("Content-Type", e.Kind)
	if q.secret != "" {
		req.Header.Set("Authorization", "Bearer "+q.secret)
	}
	w := cancelOnFlush{httptest.NewRecorder(), cancel}
	w.serve(s, req)
	return w.ResponseRecorder
}

// judge sends one route to n1. That node has no current data, so it must answer 503 unless the route is excused.
func (c *outdatedCluster) judge(r *web.Route, excused bool) {
	if excused && r.Method != http.MethodGet { // a repair would end the state
		return
	}
	s := apitest.NewServer(web.Config{Node: c.Nodes[0], RequestTimeout: 2 * time.Second}) // with limits of its own
	defer s.Stop()

	for _, list := range []string{"bob", "newer"} { // n1 has only the first list
		w := c.ask(s, outdatedRequest{route: r, list: list, secret: c.session})
		if w.Code != http.StatusServiceUnavailable && !excused {
			c.T.Errorf("%s of %s gave %d, want 503: %.70q", r.ID, list, w.Code, w.Body)
		}
		if w.Code == http.StatusNotFound && strings.Contains(r.Path, "{list}") {
			c.T.Errorf("%s says that the list %s is missing, which n1 cannot know", r.ID, list)
		}
	}

	if c.session != "" { // a 401 would sign the person out
		w := c.ask(s, outdatedRequest{route: r, list: "bob", secret: "a-newer-session"})
		if w.Code == http.StatusUnauthorized {
			c.T.Errorf("%s gave 401 for a session that n1 may have missed", r.ID)
		}
	}

	if slices.Contains(r.Params, "consistency") {
		query := "&consistency=stale"
		if slices.Contains(r.Params, "follow") { // n1 can load its own data, but no change would follow
			query += "&follow=false"
		}
		w := c.ask(s, outdatedRequest{route: r, list: "bob", secret: c.session, query: query})
		if w.Code >= http.StatusInternalServerError {
			c.T.Errorf("a stale %s gave %d, want the node's own data: %.200q", r.ID, w.Code, w.Body)
		}
	}
}

// A node that is out of date never answers as if it were current. The table of routes includes CalDAV, feeds and public
// links. Writes are judged too, because a refusal such as 404 also tells of the data.
// The cases run one at a time, because the requests of one would starve the joins of another.
func TestOutOfDateNodeGivesNoOldAnswer_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, state := range []struct {
		name    string
		enter   func(*outdatedCluster)
		reasons map[string][]string
	}{
		{"cut off", (*outdatedCluster).cutOff, mayAnswerIfCutOff},
		{"old copy", (*outdatedCluster).rollBack, mayAnswerIfYielding},
		{"beside a successor", (*outdatedCluster).supersede, mayAnswerIfYielding},
	} {
		for suffix, hasAccounts := range map[string]bool{" without accounts": false, " with accounts": true} {
			t.Run(state.name+suffix, func(t *testing.T) {
				c := &outdatedCluster{Cluster: apitest.Cluster{T: t, IDs: map[string]string{"ann": fsm.NewID()}}}
				c.start(0)
				if hasAccounts {
					c.Change(fsm.SetPerson{Person: fsm.Person{ID: c.IDs["ann"], Name: "ann", Password: "ann"}}, fsm.Root)
					c.session = signIn(&c.Cluster, &role{person: "ann"})
				}
				c.addToDo("bob")
				state.enter(c)

				var all sync.WaitGroup
				for _, r := range apitest.Table() {
					if r.How&web.StaticContent == 0 {
						all.Go(func() { c.judge(&r, hasReason(mayAnswer, &r) || hasReason(state.reasons, &r)) })
					}
				}
				all.Wait()
			})
		}
	}
}
