package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"todod/fsm"
	"todod/httpapi/api"
)

// hookReceiver plays all webhooks that get changes in a household.
type hookReceiver struct {
	mu     sync.Mutex
	answer func(ctx context.Context, to string) error // nil: all arrive
	posts  []hookPost

	// For the isolation model:
	on    bool
	got   map[string]bool       // "WEBHOOK MARKER"
	owed  map[string]*modelList // likewise
	todos int                   // of the model, at the last check
}

// hookPost is one attempt.
type hookPost struct {
	to, id, body string
	at           time.Time
	err          error
}

// hookBody is the key of a message's body in the context of an answer.
type hookBody struct{}

func (r *hookReceiver) post(ctx context.Context, t *fsm.Target, id string, body []byte) error {
	p := hookPost{to: strings.TrimPrefix(t.Address, hookPrefix), id: id, body: string(body), at: time.Now()}
	r.mu.Lock()
	answer := r.answer
	r.mu.Unlock()
	if answer != nil {
		p.err = answer(context.WithValue(ctx, hookBody{}, p.body), p.to)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.posts = append(r.posts, p)
	return p.err
}

// fail lets one webhook answer with an error, and all others succeed.
func (r *hookReceiver) fail(webhook string, err error) {
	r.answers(func(_ context.Context, to string) error {
		if to == webhook {
			return err
		}
		return nil
	})
}

func (r *hookReceiver) answers(f func(ctx context.Context, to string) error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answer = f
}

// take returns the attempts since the last call.
func (r *hookReceiver) take() (posts []hookPost) {
	r.mu.Lock()
	defer r.mu.Unlock()
	posts, r.posts = r.posts, nil
	return posts
}

func (h *household) changesPath(who string) string {
	var all api.Reminders
	h.must(who, "GET", "/v1/reminders", "").decode(&all)
	return "/v1/reminders/targets/" + all.Targets[0].ID + "/changes"
}

var errReceiverDown = errors.New("connection refused")

// checkHooks fails if a webhook was offered a to-do without the right to it at that moment, or if it misses one. The receivers are down
// in turn for four steps, so that changes wait while shares end. It runs a minute after each step.
func (m *isolationModel) checkHooks(step int) {
	r := &m.hooks
	if !m.upgraded {
		return
	}
	if !r.on {
		r.on, r.todos, r.got, r.owed = true, len(m.todos), map[string]bool{}, map[string]*modelList{}
		for _, name := range householders {
			m.must(name, "PUT", m.changesPath(name), `{"lists":[]}`)
		}
	}
	for _, v := range m.viewers[len(householders):] {
		m.as(v.name, "PUT", m.changesPath(v.person), `{"lists":[]}`).want(http.StatusForbidden, "")
	}
	for _, todo := range m.todos[r.todos:] {
		for _, v := range m.viewers[:len(householders)] {
			if v.uses(todo.in) {
				r.owed[v.name+" "+todo.marker] = todo.in
			}
		}
	}
	r.todos = len(m.todos)
	m.checkHookPosts()
	r.fail(householders[step/4%len(householders)], errReceiverDown)
	for key, l := range r.owed {
		v := m.viewers[slices.Index(householders, key[:3])]
		switch {
		case r.got[key] || !v.reads(l):
			delete(r.owed, key)
		case step%4 == 0 && v.name == householders[step/4%len(householders)]: // it has been up for eight minutes, and a retry takes at most five
			m.t.Fatalf("the webhook of %s was missed", key)
		}
	}
}

// checkHookPosts checks the attempts since its last call by the present rights. Call it before they change.
func (m *isolationModel) checkHookPosts() {
	r := &m.hooks
	for _, p := range r.take() {
		m.checkMarkers(m.viewers[slices.Index(householders, p.to)], "a webhook", p.body)
		var in struct{ Type string }
		if err := json.Unmarshal([]byte(p.body), &in); err != nil {
			m.t.Fatalf("%v in %s", err, p.body)
		}
		for _, marker := range markers.FindAllString(p.body, -1) {
			r.got[p.to+" "+marker] = r.got[p.to+" "+marker] || p.err == nil
		}
		for key := range r.owed {
			r.got[key] = r.got[key] || in.Type == "reset" && p.err == nil && strings.HasPrefix(key, p.to)
		}
	}
}
