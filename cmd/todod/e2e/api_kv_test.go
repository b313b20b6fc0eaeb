package e2e_test

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/api/kv"
)

// tripper is a transport that a test can disturb.
type tripper func(*http.Request) (*http.Response, error)

func (f tripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// kvCluster is a cluster with accounts, which a program reaches over HTTPS.
type kvCluster struct {
	*group
	urls      []string
	token     string // of the program
	authority string // the SHA-256 of the cluster's CA
	transport *http.Transport
}

func newKVCluster(t *testing.T, size int) *kvCluster {
	t.Helper()
	c := &kvCluster{}
	c.group = startGroup(t, size, func(n *node) {
		addr := freeAddr(t)
		n.Args = append(n.Args, "--https", addr)
		c.urls = append(c.urls, "https://"+addr)
	})

	var caFile response
	waitFor(t, "the cluster's CA", func() (err error) {
		caFile, err = c.nodes[0].get("/ca.pem")
		return wantStatus(200)(caFile, err)
	})
	block, _ := pem.Decode([]byte(caFile.body))
	ca, err := x509.ParseCertificate(block.Bytes)
	must(t, err)
	c.authority = fmt.Sprintf("%x", sha256.Sum256(ca.Raw))
	roots := x509.NewCertPool()
	roots.AddCert(ca)
	c.transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, MaxIdleConnsPerHost: 64}
	t.Cleanup(c.transport.CloseIdleConnections)

	c.nodes[0].must(200, "POST", "/v1/people", `{"name":"ann"}`)
	admin := adminOf(c.nodes[0])
	_, err = admin.AddProgram(t.Context(), api.NewProgram{Name: "service"})
	must(t, err)
	token, err := admin.NewProgramToken(t.Context(), "service", api.NewCredential{Name: "test"})
	must(t, err)
	c.token = token.Token
	return c
}

// adminOf returns a client that needs no account.
func adminOf(n *node) *api.Client {
	admin, err := api.NewClient(nil, api.Options{Socket: n.socket()})
	must(n.t, err)
	n.t.Cleanup(admin.Close)
	return admin
}

func (c *kvCluster) send(r *http.Request) (*http.Response, error) { return c.transport.RoundTrip(r) }

// sendSlowly is send over a link whose round trip takes longer than a call waits for an earlier request.
func (c *kvCluster) sendSlowly(r *http.Request) (*http.Response, error) {
	waitForLink()
	return c.send(r)
}

func waitForLink() { time.Sleep(50 * time.Millisecond) }

// loseAnswer lets a request take effect, and then fails.
func (c *kvCluster) loseAnswer(r *http.Request) (*http.Response, error) {
	if resp, err := c.send(r); err == nil {
		resp.Body.Close()
	}
	waitForLink() // other writes of its keys come before the retry
	return nil, io.ErrUnexpectedEOF
}

func bodyOf(r *http.Request) string {
	body, _ := r.GetBody()
	text, _ := io.ReadAll(body)
	return string(text)
}

func isBatch(r *http.Request) bool { return r.URL.Path == "/v1/batch" }

func (c *kvCluster) client(t *testing.T, send tripper) *api.Client {
	t.Helper()
	client, err := api.NewClient(c.urls, api.Options{Transport: send, Token: c.token, Patience: time.Minute})
	must(t, err)
	return client
}

// listOf returns the list of a test or subtest.
func listOf(t *testing.T) string { return path.Base(t.Name()) }

func (c *kvCluster) store(t *testing.T, send tripper) *kv.Store {
	return kv.New(c.client(t, send), listOf(t))
}

// busyStore returns a store with a read and a write that never end. So all its further calls go in groups.
func (c *kvCluster) busyStore(t *testing.T, send tripper) *kv.Store {
	t.Helper()
	stuck := make(chan struct{})
	s := c.store(t, func(r *http.Request) (*http.Response, error) {
		if !strings.HasSuffix(r.URL.Path, "/stuck") {
			return send(r)
		}
		stuck <- struct{}{}
		<-r.Context().Done()
		return nil, r.Context().Err()
	})
	go s.Put(t.Context(), "stuck", "")
	go s.Get(t.Context(), "stuck")
	<-stuck
	<-stuck
	return s
}

// The cases of combined calls, at one node. The package kv tests those that depend on time.
func TestE2EKV(t *testing.T) {
	t.Parallel()
	c := newKVCluster(t, 1)
	t.Run("AnswersAsAlone", c.testAnswersAsAlone)
	t.Run("GetsSpanPages", c.testGetsSpanPages)
	t.Run("AbandonedPut", c.testAbandonedPut)
	t.Run("LostAnswer", c.testLostAnswer)
	t.Run("RefusalAfterLostAnswer", c.testRefusalAfterLostAnswer)
	t.Run("SameKeyTwice", c.testSameKeyTwice)
	t.Run("DeleteSparesToDos", c.testDeleteSparesToDos)
	t.Run("DeletePrefix", c.testDeletePrefix)
	t.Run("DeletePrefixKeepsOpenWork", c.testDeletePrefixKeepsOpenWork)
	t.Run("Errors", c.testErrors)
}

// If a combined request is refused because of one call, each caller gets the result that it would get alone.
func (c *kvCluster) testAnswersAsAlone(t *testing.T) {
	lone := c.store(t, c.send)
	busy := c.busyStore(t, c.sendSlowly)
	must(t, lone.Put(t.Context(), "binary", "\x00\xff"))
	must(t, lone.Put(t.Context(), "other", "\x00\xfe"))
	other, _, err := c.client(t, c.send).GetKey(t.Context(), listOf(t), "other", api.ReadOptions{})
	must(t, err)
	good := map[string]string{
		"a/b": "1", "empty": "", "bytes": "\xff\x00", "escape": "\x1b[0m", "e\u0301 &=+%?#": "<\r\n>", ".": "dot", "a//b/": "2",
	}
	bad := map[string]string{"": "x", " space": "x", "\xff": "x", strings.Repeat("k", 256): "x"}
	refusedByApply := map[string]string{"binary": other.Notes} // it only describes other bytes

	for _, values := range []map[string]string{good, merged(good, bad), merged(good, refusedByApply)} {
		var callers sync.WaitGroup
		for key, value := range values {
			callers.Go(func() {
				_, isGood := good[key]
				if err := busy.Put(t.Context(), key, value); (err == nil) != isGood {
					t.Errorf("the put of %q gave %v", key, err)
				}
				for _, key := range []string{key, key + "-missing"} {
					got, version, err := busy.Get(t.Context(), key)
					want, wantVersion, wantErr := c.store(t, c.send).Get(t.Context(), key)
					sameError := (err == nil) == (wantErr == nil) && errors.Is(err, kv.ErrNotFound) == errors.Is(wantErr, kv.ErrNotFound)
					if got != want || version != wantVersion || !sameError {
						t.Errorf("the get of %q gave %q, %s, %v; alone %q, %s, %v", key, got, version, err, want, wantVersion, wantErr)
					}
				}
				if got, _, _ := lone.Get(t.Context(), key); isGood && got != value {
					t.Errorf("%q is %q, want %q", key, got, value)
				}
			})
		}
		callers.Wait()
	}
}

func merged(a, b map[string]string) map[string]string {
	all := maps.Clone(a)
	maps.Copy(all, b)
	return all
}

func (c *kvCluster) testGetsSpanPages(t *testing.T) {
	client := c.client(t, c.send)
	keys := strings.Split("abcdefl", "")
	for _, key := range keys {
		_, err := client.PutValue(t.Context(), "large", key, strings.Repeat(key, 400_000), api.WriteOptions{})
		must(t, err)
	}
	found, err := client.GetValues(t.Context(), "large", append(keys, "a", "missing"), api.ReadOptions{})
	must(t, err)
	if got := slices.Sorted(maps.Keys(found)); !slices.Equal(got, keys) || len(found["l"].Value) != 400_000 {
		t.Errorf("got the keys %q, want %q", got, keys)
	}
}

// A batch goes on for its other callers after one has left. It must not undo that caller's next put.
func (c *kvCluster) testAbandonedPut(t *testing.T) {
	short, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	s := c.busyStore(t, func(r *http.Request) (*http.Response, error) {
		if isBatch(r) && short.Err() == nil && strings.Contains(bodyOf(r), `"old"`) {
			giveUp()
			waitForLink()
			waitForLink()
		}
		return c.send(r)
	})

	var other sync.WaitGroup
	other.Go(func() { must(t, s.Put(t.Context(), "other", "1")) })
	if err := s.Put(short, "key", "old"); !errors.Is(err, context.Canceled) {
		t.Errorf("the abandoned put gave %v", err)
	}
	must(t, s.Put(t.Context(), "key", "new"))
	other.Wait()
	if got, _, _ := s.Get(t.Context(), "key"); got != "new" {
		t.Errorf("the key is %q, want new", got)
	}
}

// A batch whose answer is lost is sent again, and applied once.
func (c *kvCluster) testLostAnswer(t *testing.T) {
	other := c.store(t, c.send)
	var batches atomic.Int64
	s := c.busyStore(t, func(r *http.Request) (*http.Response, error) {
		if isBatch(r) && batches.Add(1) == 1 {
			defer func() { must(t, other.Put(t.Context(), "key", "later")) }()
			return c.loseAnswer(r)
		}
		return c.send(r)
	})
	must(t, s.Put(t.Context(), "key", "first"))
	if got, _, _ := other.Get(t.Context(), "key"); got != "later" {
		t.Errorf("the key is %q, so the retry was applied again", got)
	}
}

// Rights are checked before the idempotency key. So if the retry is refused, the put must not be repeated alone.
func (c *kvCluster) testRefusalAfterLostAnswer(t *testing.T) {
	var requests atomic.Int64
	s := c.busyStore(t, func(r *http.Request) (*http.Response, error) {
		if requests.Add(1) == 1 {
			return c.loseAnswer(r)
		}
		signedOut := r.Clone(r.Context())
		signedOut.Header.Del("Authorization")
		return c.send(signedOut)
	})
	err := s.Put(t.Context(), "key", "1")
	if !errors.Is(err, kv.ErrUnknownOutcome) || !errors.Is(err, api.CodeSignedOut) || requests.Load() != 2 {
		t.Errorf("the put gave %v after %d requests, want an unknown outcome after 2", err, requests.Load())
	}
}

func (c *kvCluster) testSameKeyTwice(t *testing.T) {
	s := c.store(t, c.send)
	must(t, s.Commit(t.Context(), kv.Put("a", "1"), kv.Put("a", "2"), kv.Put("b", "1"), kv.Delete("b"), kv.Delete("c"), kv.Put("c", "3")))
	got, err := s.List(t.Context(), "")
	if want := map[string]string{"a": "2", "c": "3"}; !maps.Equal(got, want) {
		t.Errorf("the list has %v, %v; want %v", got, err, want)
	}
}

// A value is gone after Delete. A person's to-do is in the trash, also if its title is its key.
func (c *kvCluster) testDeleteSparesToDos(t *testing.T) {
	client := c.client(t, c.send)
	s := kv.New(client, listOf(t))
	must(t, s.Put(t.Context(), "k/value", "secret"))
	for key, title := range map[string]string{"k/milk": "Buy milk", "k/bread": "k/bread"} {
		_, _, err := client.PutKey(t.Context(), listOf(t), key, api.NewEntry{Title: title}, api.WriteOptions{})
		must(t, err)
	}

	must(t, s.Delete(t.Context(), "k/milk"))
	must(t, s.DeletePrefix(t.Context(), "k/"))

	trash, _, err := client.Trash(t.Context(), listOf(t), 0, "", api.ReadOptions{})
	must(t, err)
	var titles []string
	for _, e := range trash.Trash {
		titles = append(titles, e.Title)
	}
	slices.Sort(titles)
	if want := []string{"Buy milk", "k/bread"}; !slices.Equal(titles, want) {
		t.Errorf("the trash has %q, want %q", titles, want)
	}
}

// The prefix has more keys and more bytes than one batch can delete.
func (c *kvCluster) testDeletePrefix(t *testing.T) {
	s := c.store(t, c.send)
	must(t, s.DeletePrefix(t.Context(), "k/")) // the list is missing
	must(t, s.Put(t.Context(), "k", "stays"))
	for part := range 11 {
		var puts []kv.Op
		for i := range 100 {
			puts = append(puts, kv.Put(fmt.Sprint("k/", part, "/", i), strings.Repeat("v", 2000)))
		}
		must(t, s.Commit(t.Context(), puts...))
	}

	if err := s.DeletePrefix(t.Context(), ""); err == nil {
		t.Error("the empty prefix was not refused")
	}
	must(t, s.DeletePrefix(t.Context(), "k/"))
	if left, err := s.List(t.Context(), ""); !maps.Equal(left, map[string]string{"k": "stays"}) {
		t.Errorf("%d keys are left, want only k: %v", len(left), err)
	}
}

// The keys get the IDs 1 to 3. Only the first has open work below it that the prefix does not find.
func (c *kvCluster) testDeletePrefixKeepsOpenWork(t *testing.T) {
	client := c.client(t, c.send)
	s := kv.New(client, listOf(t))
	must(t, s.Commit(t.Context(), kv.Put("k/open", "1"), kv.Put("k/done", "2"), kv.Put("k/found", "3")))
	_, _, err := client.PatchList(t.Context(), listOf(t), api.ListPatch{Values: new(false)}, api.WriteOptions{})
	must(t, err)
	for _, subtask := range []api.NewEntry{
		{Title: "Plan", Done: true, More: api.More{Parent: 1}},
		{Title: "My step", More: api.More{Parent: 4}},
		{Title: "Finished", Done: true, More: api.More{Parent: 2}},
		{Title: "Part", More: api.More{Parent: 3, UID: "k/part"}},
	} {
		_, _, err := client.AddEntry(t.Context(), listOf(t), subtask, api.WriteOptions{})
		must(t, err)
	}

	if err := s.DeletePrefix(t.Context(), "k/"); err == nil || !strings.Contains(err.Error(), `"k/open" were kept`) {
		t.Errorf("DeletePrefix gave %v, want an error that names k/open", err)
	}
	if list, _, err := client.List(t.Context(), listOf(t), api.ReadOptions{}); list.Entries != 3 {
		t.Errorf("%d to-dos are left, want k/open with its two subtasks: %v", list.Entries, err)
	}
}

// No error speaks of to-dos, entries or the commands of a batch.
func (c *kvCluster) testErrors(t *testing.T) {
	ctx := t.Context()
	client := c.client(t, c.send)
	s := kv.New(client, listOf(t))
	foreign := kv.New(client, "ann/private")
	must(t, s.Put(ctx, "permanent", "1"))
	_, _, err := client.PutKey(ctx, listOf(t), "milk", api.NewEntry{Title: "Buy milk"}, api.WriteOptions{})
	must(t, err)
	get := func(s *kv.Store, key string) error {
		_, _, err := s.Get(ctx, key)
		return err
	}
	var formerHold kv.Op
	must(t, s.Lead(ctx, "leader", "a", time.Minute, func(_ context.Context, held kv.Op) error {
		formerHold = held
		return s.Commit(ctx, held)
	}))
	noWork := func(context.Context, kv.Op) error { return nil }
	loseKey := func(context.Context, kv.Op) error { return s.Delete(ctx, "leader") }

	otherWords := regexp.MustCompile(`(?i)to-?do\b|to-dos|entr(y|ies)|command|uid|notes|If-Match|DeleteValue|\[\d`)
	for name, tc := range map[string]struct{ err, want error }{
		"a missing key":          {get(s, "missing"), kv.ErrNotFound},
		"a foreign list":         {get(foreign, "k"), api.CodeForbidden},
		"a put to it":            {foreign.Commit(ctx, kv.Put("k", "v")), api.CodeForbidden},
		"an old version":         {s.Commit(ctx, kv.If("permanent", "1.1"), kv.Delete("x")), kv.ErrChanged},
		"a key that exists":      {s.Commit(ctx, kv.If("permanent", "")), kv.ErrChanged},
		"a former leader":        {s.Commit(ctx, formerHold), kv.ErrChanged},
		"a lost key":             {s.Lead(ctx, "leader", "a", time.Minute, loseKey), kv.ErrLockLost},
		"a permanent key":        {s.Lead(ctx, "permanent", "a", time.Minute, noWork), nil},
		"a leader without a key": {s.Lead(ctx, "", "a", time.Minute, noWork), nil},
		"an empty key":           {s.Put(ctx, "", "v"), nil},
		"a get of it":            {get(s, ""), nil},
		"a delete of it":         {s.Delete(ctx, ""), nil},
		"a long key":             {s.Commit(ctx, kv.Put(strings.Repeat("k", 256), "v")), nil},
		"a key with a line end":  {s.Put(ctx, "a\nb", "v"), nil},
		"a large value":          {s.Put(ctx, "k", strings.Repeat("v", 513<<10)), nil},
		"a malformed version":    {s.Commit(ctx, kv.If("k", "what")), nil},
		"no lifetime":            {s.Commit(ctx, kv.Put("k", "v").For(-time.Second)), nil},
		"a delete's lifetime":    {s.Commit(ctx, kv.Delete("k").For(time.Second)), nil},
		"a to-do's lifetime":     {s.Commit(ctx, kv.Put("milk", "v").For(time.Minute)), nil},
		"too many steps":         {s.Commit(ctx, slices.Repeat([]kv.Op{kv.Delete("k")}, 1001)...), nil},
	} {
		t.Logf("%s: %v", name, tc.err)
		switch {
		case tc.err == nil, tc.want != nil && !errors.Is(tc.err, tc.want):
			t.Errorf("%s gave %v, want the error %v", name, tc.err, tc.want)
		case otherWords.MatchString(tc.err.Error()):
			t.Errorf("%s gave %q, which speaks of more than keys and values", name, tc.err)
		}
	}
}
