package httpapi

import (
	"context"
	"encoding/json"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
	"todod/httpapi/api"
	"todod/server/reminders"
)

// household is a node with the accounts ada (the admin), ann and bob in virtual time. It has a real replica and rings reminders.
// It begins at cluster version 1.
type household struct {
	t       *testing.T
	dir     string
	node    *testNode
	srv     *Server
	stop    func()
	secrets map[string]string // sessions and tokens by name
	sendErr error             // of deliveries; guarded by node.mu
	sent    []string          // TARGET TITLE of each delivered reminder; guarded by node.mu
	notices []string          // TARGET WHAT TITLE of each delivered notice; guarded by node.mu
	hooks   hookReceiver
}

var householders = []string{"ada", "ann", "bob"}

const hookPrefix = "https://hooks.example/"

// localContext is the context of a request that arrived on the loopback address.
var localContext = context.WithValue(context.Background(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})

func inHousehold(t *testing.T, f func(h *household)) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		h := &household{t: t, dir: dir, node: &testNode{events: make(chan struct{})}, secrets: map[string]string{}}
		h.start()
		defer func() { h.stop() }()
		h.apply(fsm.Command{Type: fsm.TypeTerm, Version: 1, Payload: fsm.Term{Node: "n1", Epoch: testEpoch}.Encode()})
		for _, name := range householders {
			p := fsm.Person{ID: strings.Repeat(name, 9)[:26], Name: name, Password: name}
			h.apply(fsm.SetPerson{Person: p}.Command(fsm.Root))
			h.signIn(name, name)
		}
		f(h)
	})
}

func (h *household) signIn(session, person string) {
	h.secrets[session] = session
	c := fsm.Credential{Hash: fsm.HashSecret(session), Person: strings.Repeat(person, 9)[:26]}
	h.apply(fsm.SignIn{Credential: c, Password: person}.Command(""))
}

func (h *household) start() {
	replica, err := fsm.Open(fsm.Config{Dir: h.dir, NoSync: true, Fatal: func(err error) { h.t.Error(err) }})
	if err != nil {
		h.t.Fatal(err)
	}
	h.node.replica = replica
	h.srv = New(Config{Node: h.node, Heartbeat: time.Minute, maxConnections: 40})
	h.srv.static = sharedDocs()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		reminders.Run(h.srv.ctx, reminders.Leader{Replica: replica, Log: slog.New(slog.DiscardHandler), Send: h.deliver,
			EncodeChange: EncodeChange, Post: h.hooks.post,
			Now: func() (time.Time, error) { return time.Now(), nil },
			Propose: func(typ fsm.Type, _ string, payload []byte, reply func(fsm.Result, error)) {
				reply(h.apply(typ.Command(payload)), nil)
			}})
	}()
	h.stop = func() {
		h.srv.stop()
		<-ended
		synctest.Wait()
		if err := replica.Close(); err != nil {
			h.t.Error(err)
		}
	}
}

func (h *household) deliver(_ context.Context, to *fsm.Target, m *fsm.Message) error {
	h.node.mu.Lock()
	defer h.node.mu.Unlock()
	for _, r := range m.Reminders {
		if h.sendErr == nil {
			h.sent = append(h.sent, strings.TrimPrefix(to.Address, hookPrefix)+" "+r.Title)
		}
	}
	for _, x := range m.Notices {
		if h.sendErr == nil {
			h.notices = append(h.notices, strings.TrimPrefix(to.Address, hookPrefix)+" "+x.What.String()+" "+x.Title)
		}
	}
	return h.sendErr
}

// pass lets virtual time pass, and returns the reminders that were delivered.
func (h *household) pass(d time.Duration) (sent []string) {
	time.Sleep(d)
	synctest.Wait()
	h.node.mu.Lock()
	defer h.node.mu.Unlock()
	h.node.now = max(h.node.now, time.Now().UnixMilli())
	sent, h.sent = h.sent, nil
	return sent
}

func (h *household) apply(c fsm.Command) fsm.Result {
	h.node.mu.Lock()
	defer h.node.mu.Unlock()
	h.node.now = max(h.node.now, time.Now().UnixMilli())
	return h.node.apply(&c)
}

func (h *household) upgrade() {
	h.apply(fsm.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{Group: fsm.MaxVersion}.Encode()})
}

func (h *household) restore(backup string) {
	about, err := h.node.replica.StageBackup(strings.NewReader(backup), true)
	if err != nil {
		h.t.Fatal(err)
	}
	w, _ := h.node.replica.Window()
	h.apply(fsm.Command{Type: fsm.TypeRestore, Version: 1, Payload: fsm.RestoreBackup{Hash: about.Hash, Size: about.Size, Epoch: w.Epoch + 1}.Encode()})
}

// openRequest is a request that may still be running.
type openRequest struct {
	*httptest.ResponseRecorder
	body logBuffer
	read int             // bytes of the body that news has returned
	ctx  context.Context // ends with the answer
	end  context.CancelFunc
}

func (x *openRequest) Write(b []byte) (int, error)       { return x.body.Write(b) }
func (x *openRequest) WriteString(s string) (int, error) { return x.Write([]byte(s)) }

// news returns what has arrived since the last call.
func (x *openRequest) news() string {
	synctest.Wait()
	text := x.body.String()[x.read:]
	x.read += len(text)
	return text
}

// open sends a request, and returns when the answer is complete or waits for changes.
func (h *household) open(who, method, target, body string, header ...string) *openRequest {
	x := &openRequest{ResponseRecorder: httptest.NewRecorder()}
	x.ctx, x.end = context.WithCancel(localContext)
	req := httptest.NewRequestWithContext(x.ctx, method, target, strings.NewReader(body))
	req.Host, req.RemoteAddr = "127.0.0.1", "127.0.0.1:9"
	req.Header.Set("Authorization", "Bearer "+h.secrets[who])
	req.Header.Set("Content-Type", "application/json")
	for _, line := range header {
		name, value, _ := strings.Cut(line, ": ")
		req.Header.Set(name, value)
	}
	go func() {
		defer x.end()
		h.srv.ServeHTTP(x, req)
	}()
	synctest.Wait()
	return x
}

// as sends a request. Of a stream it returns the events so far.
func (h *household) as(who, method, target, body string, header ...string) *answer {
	x := h.open(who, method, target, body, header...)
	x.end()
	return &answer{t: h.t, what: who + ": " + method + " " + target, body: x.news(), status: x.Code, header: x.Header()}
}

// must sends a request that has to succeed.
func (h *household) must(who, method, target, body string) *answer {
	h.t.Helper()
	a := h.as(who, method, target, body)
	if a.status >= 300 {
		h.t.Fatalf("%s answered %d %s, want a success", a.what, a.status, a.body)
	}
	return a
}

// token makes a token of a person for some lists, or for all.
func (h *household) token(name, person string, lists ...string) {
	h.t.Helper()
	body, _ := json.Marshal(api.NewCredential{Name: name, Lists: lists})
	var made api.Token
	h.must(person, "POST", "/v1/tokens", string(body)).decode(&made)
	h.secrets[name] = made.Token
}

// addHook adds a webhook that is named after its maker.
func (h *household) addHook(who string) *answer {
	return h.as(who, "POST", "/v1/reminders/targets", `{"kind":"webhook","address":"`+hookPrefix+who+`"}`)
}

// remindIn returns a new to-do that rings after d.
func remindIn(title string, d time.Duration) string {
	return `{"title":"` + title + `","date":"2000-01-01","remind":["` + time.Now().Add(d).UTC().Format(time.RFC3339) + `"]}`
}

// parseEvents returns the items and the last id in a stream of changes.
func parseEvents(t *testing.T, text string) (items []api.BatchChange, id string) {
	for line := range strings.SplitSeq(text, "\n") {
		switch field, value, _ := strings.Cut(line, ": "); field {
		case "id":
			id = value
		case "data":
			var c api.Change
			if err := json.Unmarshal([]byte(value), &c); err != nil {
				t.Fatalf("%v in %s", err, line)
			}
			items = append(items, c.Items...)
		}
	}
	return items, id
}
