package changes

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"todod/deploy/testseed"
	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/feed"
	"todod/httpapi/internal/routes/todos"
	"todod/httpapi/internal/web"
	"todod/httpapi/internal/wire"
	"todod/server"
	"todod/server/nodeerr"
)

func wantEvent(t *testing.T, got []string, rev int, kind, items string) {
	t.Helper()
	at := time.UnixMilli(1_545_217_200_000 + 1 + int64(rev)).UTC().Format(time.RFC3339Nano)
	want := []string{fmt.Sprint("id: 7.", rev), "event: " + kind,
		"data: " + strings.ReplaceAll(fmt.Sprintf(`{"rev":%d,"time":%q,"items":[%s]}`, rev, at, items), "@", strconv.Quote(at))}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got\n%s, want\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestChangeStream(t *testing.T) {
	w := apitest.NewWorld(t)
	w.Add("bob", "before", "")
	all, bob := w.Events("/v1/events", ""), w.Events("/v1/lists/bob/events", "")
	w.Add("ann", "x", "")
	w.Do("PATCH", "/v1/lists/ann/entries/1", `{"done":false}`).Want(200, "") // changes nothing
	w.Do("POST", "/v1/batch", `{"commands":[{"op":"add","list":"ann","title":"y"},{"op":"delete","list":"bob","id":1},{"op":"add","list":"bob","title":"z"}]}`).Want(200, "")
	w.Do("DELETE", "/v1/lists/bob", "").Want(204, "")

	const x = `{"op":"add","list":"ann","id":1,"entry":{"list":"ann","id":1,"title":"x","done":false,"rev":2,"etag":"7.2","created":@,"updated":@}}`
	const y = `{"op":"add","list":"ann","id":2,"entry":{"list":"ann","id":2,"title":"y","done":false,"rev":3,"etag":"7.3","created":@,"updated":@}}`
	const gone = `{"op":"delete","list":"bob","id":1}`
	const z = `{"op":"add","list":"bob","id":2,"entry":{"list":"bob","id":2,"title":"z","done":false,"rev":3,"etag":"7.3","created":@,"updated":@}}`
	const ended = `{"op":"delete_list","list":"bob"}`
	wantEvent(t, all(), 2, "add", x)
	for _, follow := range []struct {
		next  func() []string
		items string
	}{{all, y + "," + gone + "," + z}, {bob, gone + "," + z}} {
		got := follow.next()
		got[2] = strings.ReplaceAll(got[2], ".005Z", ".004Z")
		wantEvent(t, got, 3, "batch", follow.items)
		got = follow.next()
		got[2] = strings.ReplaceAll(got[2], ".006Z", ".005Z")
		wantEvent(t, got, 4, "delete_list", ended)
	}
}

// A stream starts after the requested id, or fails with a clear error.
func TestStreamStartPosition(t *testing.T) {
	w := apitest.NewWorld(t)
	for range 3 {
		w.Add("bob", "x", "")
	}
	for _, c := range []struct {
		since, last string
		first       int
	}{{"0", "", 1}, {"1", "", 2}, {"7.2", "", 3}, {"", "7.1", 2}, {"0", "7.2", 3}, {"", "1", 2}} {
		path := "/v1/events"
		if c.since != "" {
			path += "?since=" + c.since
		}
		if got := w.Events(path, c.last)(); got[0] != fmt.Sprint("id: 7.", c.first) {
			t.Errorf("since %q, last id %q: %q", c.since, c.last, got)
		}
	}
	for _, path := range []string{"/v1/events", "/v1/lists/bob/events"} {
		w.Do("HEAD", path, "").Want(200, "").Has("Content-Type", "text/event-stream; charset=utf-8").Has("Todod-Index", "3")
		for _, since := range []string{"x", "", "-1", "7.", ".1", "7.1.1", "07.1", "7.01", "+1", "7.x", "18446744073709551616", "1%00", "0.1"} {
			w.Do("GET", path+"?since="+since, "").Problem(api.CodeInvalid, "", "since must be")
		}
		w.Do("GET", path, "", "Last-Event-ID: n1.7").Problem(api.CodeInvalid, "", "Last-Event-ID must be")
		w.Do("GET", path+"?since=8.1", "").Problem(api.CodeGone, "", "restore", "Todod-Index")
		w.Do("HEAD", path+"?since=8.1", "").Want(410, "")
		w.Do("GET", path+"?since=4", "").Problem(api.CodeInvalid, "", "must not be above 3")
		w.Do("GET", path+"?since=7.18446744073709551615", "").Problem(api.CodeGone, "", "has lost the changes")
		w.Do("GET", path+"?since=1&since=1", "").Problem(api.CodeInvalid, "")
		w.Do("POST", path, "{}").Want(405, "")
	}
	w.Do("GET", "/v1/lists/%2F/events", "").Problem(api.CodeInvalid, "")

	// A node needs a leader to decide whether an id has a future rev or epoch.
	w.Node.Set(func(g *apitest.GroupState) { g.ReadErr = &nodeerr.Error{Kind: nodeerr.NoLeader, Detail: "no leader"} })
	w.Do("GET", "/v1/events?since=4", "").Problem(api.CodeNoLeader, "")
	w.Do("GET", "/v1/events?since=8.1", "").Problem(api.CodeNoLeader, "")
}

// Once a restore has begun another epoch, streams end, and their ids are gone.
func TestRestoreEndsStreams(t *testing.T) {
	w := apitest.NewWorld(t)
	w.Add("bob", "x", "")
	backup := w.Do("GET", "/v1/backup", "").Want(200, "").Body
	all, bob := w.StreamOf("/v1/events?since=0", ""), w.StreamOf("/v1/lists/bob/events", "")
	apitest.NextEvent(t, all)
	apitest.NextEvent(t, bob)
	if got := apitest.NextEvent(t, all); got[0] != "id: 7.1" {
		t.Errorf("the event is %q, want the id 7.1", got)
	}
	w.Do("POST", "/v1/restore?foreign=true", backup, "Content-Type: application/octet-stream").Want(200, "")
	for _, s := range []*bufio.Scanner{all, bob} {
		for s.Scan() {
			t.Errorf("got %q after the restore, want the end of the stream", s.Text())
		}
	}
	w.Do("GET", "/v1/events", "", "Last-Event-ID: 7.1").Problem(api.CodeGone, "", "restore")
	w.Do("GET", "/v1/events?since=1", "").Problem(api.CodeGone, "", "no longer kept")
	rev := w.Do("GET", "/v1/lists/bob", "").Want(200, "").Header.Get("Todod-Index")
	s := w.StreamOf("/v1/events?since="+rev, "")
	if got := apitest.NextEvent(t, s); got[1] != "id: 8."+rev {
		t.Errorf("the stream begins with %q, want the id 8.%s", got, rev)
	}
}

// A follower of a quiet list receives the current position and can resume from it.
func TestHeartbeatCarriesPosition(t *testing.T) {
	w := apitest.NewWorld(t, func(c *web.Config) { c.Heartbeat = 20 * time.Millisecond })
	bob := w.Events("/v1/lists/bob/events", "")
	w.Add("ann", "x", "")
	for got := bob(); got[1] != "id: 7.1"; got = bob() {
		if len(got) != 2 || got[0] != ": still here" || got[1] != "id: 7.0" {
			t.Fatalf("the frame is %q, want a heartbeat with the id 7.0 or 7.1", got)
		}
	}
	w.Add("bob", "y", "")
	got := bob()
	for strings.HasPrefix(got[0], ":") {
		got = bob()
	}
	if got[0] != "id: 7.2" || got[1] != "event: add" {
		t.Errorf("the frame is %q, want an add with the id 7.2", got)
	}
}

// A client may ask for more heartbeats, but not for fewer. The answer says if it gets them.
func TestPreferredHeartbeat(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t, func(c *web.Config) { c.Heartbeat = time.Minute })
	for prefer, want := range map[string]string{"heartbeat=1": "heartbeat=1", `wait=2, Heartbeat="5"`: "heartbeat=5", "heartbeat=0": "", "heartbeat=61": "", "heartbeat=0.1": "", "wait=1": ""} {
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodHead, "http://"+w.Addr+"/v1/events", nil)
		req.Header.Set("Prefer", prefer)
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if got := resp.Header.Get("Preference-Applied"); resp.StatusCode != http.StatusOK || got != want {
			t.Errorf("%s: status %d, applied %q, want %q", prefer, resp.StatusCode, got, want)
		}
	}
	s := w.StreamOf("/v1/events", "", "Prefer: heartbeat=1") // it ends long before a minute has passed
	apitest.NextEvent(t, s)
	if got := apitest.NextEvent(t, s); got[0] != ": still here" {
		t.Errorf("the frame is %q, want a heartbeat", got)
	}
}

// streamReader follows changes over connections that keep breaking, and records the revs that it receives.
type streamReader struct {
	path, id string
	last     uint64 // the rev to end with; 0 for none
	revs     []uint64
	received chan struct{} // signalled for each event, if not nil
}

// read reads up to most events, or up to the last rev. It fails on an invalid event.
func (l *streamReader) read(ctx context.Context, addr string, most int) error {
	req, err := http.NewRequestWithContext(ctx, "GET", "http://"+addr+l.path, nil)
	if err != nil {
		return err
	}
	if l.id != "" {
		req.Header.Set("Last-Event-ID", l.id)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	lines := bufio.NewScanner(resp.Body)
	lines.Buffer(nil, 4<<20)
	for id := ""; most > 0 && lines.Scan(); {
		if text, is := strings.CutPrefix(lines.Text(), "id: "); is {
			id = text
		} else if data, is := strings.CutPrefix(lines.Text(), "data: "); is {
			var c api.Change
			if err := json.Unmarshal([]byte(data), &c); err != nil || fmt.Sprint("7.", c.Rev) != id {
				return fmt.Errorf("id %s, %v: %s", id, err, data)
			}
			l.revs, l.id = append(l.revs, c.Rev), id
			most--
			if c.Rev == l.last {
				most = 0
			}
			if l.received != nil {
				l.received <- struct{}{}
			}
		} else if lines.Text() == "" {
			l.id = id
		}
	}
	return lines.Err()
}

// Each change arrives once and in order, despite concurrent writes and broken connections.
func TestStreamsHaveNoGapAndNoRepeat(t *testing.T) {
	w := apitest.NewWorld(t)
	const writers, each = 4, 150
	writes := each
	if testing.Short() {
		writes = each / 10
	}
	var writing, reading sync.WaitGroup
	var mu sync.Mutex
	ofList := map[string][]uint64{} // the revs of each list
	lists := []string{"a", "b", "c"}
	for writer := range uint64(writers) {
		random := testseed.Rand(t, writer)
		writing.Go(func() {
			for range writes {
				two := random.Perm(len(lists))[:2]
				cmd := todo.Command{Ops: []todo.Op{{Kind: todo.Add, List: lists[two[0]], Fields: todo.Fields{Title: strings.Repeat("x", random.IntN(500)+1)}}}}
				if random.IntN(4) == 0 {
					cmd.Ops, cmd.Batch = append(cmd.Ops, todo.Op{Kind: todo.Add, List: lists[two[1]], Fields: todo.Fields{Title: "y"}}), true
				}
				res, err := w.Node.Write(context.Background(), cmd, server.WriteOptions{})
				if err != nil {
					t.Error(err)
					return
				}
				mu.Lock()
				for i := range res.Items {
					ofList[res.Items[i].List] = append(ofList[res.Items[i].List], res.Rev)
				}
				mu.Unlock()
			}
		})
	}
	last := uint64(writers*writes + 1) // one final write to all lists
	tails := []*streamReader{{path: "/v1/events?since=0", last: last}, {path: "/v1/events?since=7.0", last: last}}
	for _, list := range lists {
		tails = append(tails, &streamReader{path: "/v1/lists/" + list + "/events?since=0", last: last})
	}
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	for i, l := range tails {
		random := testseed.Rand(t, uint64(writers+i))
		reading.Go(func() {
			for len(l.revs) == 0 || l.revs[len(l.revs)-1] < last {
				if err := l.read(ctx, w.Addr, random.IntN(300)+1); err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
					t.Errorf("%s, at %s after %d changes: %v", l.path, l.id, len(l.revs), err)
					return
				}
			}
		})
	}
	writing.Wait()
	end := todo.Command{Batch: true}
	for _, list := range lists {
		end.Ops = append(end.Ops, todo.Op{Kind: todo.Add, List: list, Fields: todo.Fields{Title: "z"}})
		ofList[list] = append(ofList[list], last)
	}
	if _, err := w.Node.Write(ctx, end, server.WriteOptions{}); err != nil {
		t.Fatal(err)
	}
	reading.Wait()
	for _, l := range tails {
		want := map[uint64]bool{}
		if name, is := strings.CutPrefix(l.path, "/v1/lists/"); is {
			for _, rev := range ofList[name[:1]] {
				want[rev] = true
			}
		} else {
			for rev := range last {
				want[rev+1] = true
			}
		}
		before := uint64(0)
		for _, rev := range l.revs {
			if rev <= before || !want[rev] {
				t.Fatalf("%s: rev %d after %d", l.path, rev, before)
			}
			before = rev
		}
		if len(l.revs) != len(want) {
			t.Errorf("%s: got %d changes, want %d", l.path, len(l.revs), len(want))
		}
	}
}

// A feed ends with its last follower. The next feed delivers the changes made in between.
func TestFeedsEndWithTheirFollowers(t *testing.T) {
	w := apitest.NewWorld(t)
	for round := 1; round <= 3; round++ {
		ctx, cancel := context.WithCancel(t.Context())
		l := &streamReader{path: "/v1/events?since=0"}
		w.Add("bob", "x", "")
		if err := l.read(ctx, w.Addr, round); err != nil || len(l.revs) != round {
			t.Fatalf("the stream gave the revs %v, %v; want %d of them", l.revs, err, round)
		}
		cancel()
		apitest.WaitUntil(t, "the feed to end", func() bool { return streams.Of(w.Srv).feeds.Followers() == 0 })
	}
}

// drawItem draws an item of any kind that the API has a name for.
func drawItem(t *rapid.T) todo.Item {
	var kinds []todo.Kind
	for k := range todo.Kind(255) {
		if wire.OpName(k) != "other" {
			kinds = append(kinds, k)
		}
	}
	item := todo.Item{Kind: rapid.SampledFrom(kinds).Draw(t, "kind"), List: rapid.SampledFrom([]string{"a", "b\n", "\u2028\xff"}).Draw(t, "list")}
	from := rapid.SampledFrom([]string{"a", "c"}).Draw(t, "from")
	switch item.Kind {
	case todo.AddList, todo.DeleteList, todo.UntrashList, todo.PurgeList:
		return item
	case todo.PatchList, todo.Share:
		item.Origin.List = from
		return item
	case todo.Move, todo.Copy:
		item.Origin = todo.Ref{List: from, ID: 3}
	case todo.Ring:
		item.Alarm = &todo.Alarm{At: rapid.Int64Range(0, 1<<42).Draw(t, "at"), Date: rapid.SampledFrom([]string{"", "2018-12-19"}).Draw(t, "date")}
	}
	item.Entry = todo.Entry{ID: rapid.Uint64Min(1).Draw(t, "id"), Title: rapid.String().Draw(t, "title")}
	return item
}

// The hand-written encoder of changes matches encoding/json.
func TestChangeEncoderMatchesEncodingJSON(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		c := fsm.Change{Rev: rapid.Uint64().Draw(t, "rev"), Time: rapid.Int64Range(0, 253402300799999).Draw(t, "time")}
		want := api.Change{Rev: c.Rev, Time: time.UnixMilli(c.Time).UTC(), Items: []api.BatchChange{}}
		for range rapid.IntRange(1, 4).Draw(t, "items") {
			c.Items = append(c.Items, drawItem(t))
		}
		want.Items = todos.BatchResult(&fsm.Result{Epoch: 7, Items: c.Items}).Results
		for i, it := range c.Items { // no batch has reminders
			if it.Alarm != nil {
				want.Items[i].Reminder = &api.Alarm{At: time.UnixMilli(it.Alarm.At).UTC(), Date: it.Alarm.Date}
			}
		}
		for _, list := range []string{"", "a", "b\n", "c", "\u2028\xff", "nobody's"} {
			some := want
			if list != "" {
				some.Items = nil
				for i, item := range want.Items {
					if c.Items[i].List == list || c.Items[i].Left().List == list {
						some.Items = append(some.Items, item)
					}
				}
			}
			got := string(feed.NewEvent(7, &c).Of(list))
			if len(some.Items) == 0 {
				if got != "" {
					t.Fatalf("of %q: %s", list, got)
				}
				continue
			}
			var data strings.Builder
			enc := json.NewEncoder(&data)
			enc.SetEscapeHTML(false)
			if err := enc.Encode(some); err != nil {
				t.Fatal(err)
			}
			kind := "batch"
			if len(some.Items) == 1 {
				kind = some.Items[0].Op
			}
			if whole := fmt.Sprintf("id: 7.%d\nevent: %s\ndata: %s\n", c.Rev, kind, data.String()); got != whole {
				t.Fatalf("got\n%s, want\n%s", got, whole)
			}
		}
	})
}
