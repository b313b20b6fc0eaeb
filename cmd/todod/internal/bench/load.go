package bench

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"todod/cmd/chart"
	"todod/httpapi/api"
)

// Reads and writes use different dates, so that every read must find exactly readEntries to-dos.
const (
	readDate    = "2018-12-19"
	readEntries = 5 // on readDate, in each list
	writeDate   = "2019-12-19"
)

const (
	retryTimeout   = 10 * time.Second // how long an operation is retried
	attemptTimeout = 3 * time.Second  // timeout per attempt, as in the Go client
	loadPause      = 5 * time.Millisecond
	loadPauseMax   = 200 * time.Millisecond
)

// load is a load generator. Each connection has one request in flight, to one of the lists PREFIX0, PREFIX1 and so on.
type load struct {
	prefix           string
	nodes            []string
	lists            int
	writePercent     int     // of writes
	titleSize        int     // of a title, in bytes
	rate             float64 // operations per second; 0 means unlimited
	idempotencyKeys  bool
	bookRoutes       bool   // use the book's two routes
	byKey            bool   // put and get keyCount keys
	forDemo          bool   // add to-dos that people will see, with readable titles and no date
	consistencyParam string // "&consistency=LEVEL" for the reads, or "" for the default

	begin    time.Time
	quit     chan struct{}
	running  sync.WaitGroup
	workers  []*worker
	recorder chart.Recorder

	mu   sync.Mutex
	acks []time.Duration // when writes were acknowledged; reads if there are no writes
}

// The outcomes of an operation.
const (
	unknown = iota
	acknowledged
	refused
)

// loadOp is one write or read. Times count from the beginning of the load.
type loadOp struct {
	due, sent, done time.Duration // sent refers to the last attempt
	id              uint64
	list            int32
	key             uint16 // with byKey
	day             uint16 // of the year of writeDate, for the book's routes
	write           bool
	outcome         uint8
	timesStored     uint8 // how often the audit found it
}

func (op *loadOp) date() string {
	return time.Date(2019, 1, 1+int(op.day), 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
}

// worker drives one connection. It switches to the next node when an attempt fails.
type worker struct {
	*load
	number    int
	nodeIndex int // index of its node
	random    *rand.Rand
	conn      net.Conn
	in        *bufio.Reader
	buf       bytes.Buffer
	ops       []loadOp
	retried   map[string]int // retried attempts, by error
	failed    map[string]int // failed operations, by last error
}

// start sends operations over conns connections until stop is called. Cancelling ctx also ends any retries.
func (l *load) start(ctx context.Context, conns int) {
	l.begin = time.Now()
	l.quit = make(chan struct{})
	l.recorder.Step = 100 * time.Millisecond

	for i := range conns {
		w := &worker{
			load:      l,
			number:    i,
			nodeIndex: i % len(l.nodes),
			random:    rand.New(rand.NewPCG(uint64(i), uint64(l.begin.UnixNano()))),
			retried:   map[string]int{},
			failed:    map[string]int{},
		}
		l.workers = append(l.workers, w)
		l.running.Go(func() {
			defer w.closeConn()
			for {
				due, more := w.next(conns)
				if !more || ctx.Err() != nil {
					return
				}
				w.do(ctx, due)
			}
		})
	}
}

// stop ends the load and waits for the requests in flight.
func (l *load) stop() {
	close(l.quit)
	l.running.Wait()
}

// next waits until the next operation is due and returns the start time for its latency. At a fixed rate this is the scheduled
// time, even if earlier requests delayed the worker. The delay of a late timer is excluded.
func (w *worker) next(conns int) (due time.Duration, more bool) {
	due = time.Since(w.begin)
	wait := time.Duration(0)
	if w.rate > 0 {
		slot := w.number + len(w.ops)*conns // the workers take turns in one schedule
		due = time.Duration(float64(slot) / w.rate * float64(time.Second))
		wait = time.Until(w.begin.Add(due))
	}
	if wait <= 0 {
		select {
		case <-w.quit:
			return 0, false
		default:
			return due, true
		}
	}
	select {
	case <-w.quit:
		return 0, false
	case <-time.After(wait):
		return time.Since(w.begin), true
	}
}

// do sends one operation and records its outcome. It retries on the next node if that is safe.
func (w *worker) do(ctx context.Context, due time.Duration) {
	op := loadOp{
		due:   due,
		list:  int32(w.random.IntN(w.lists)),
		write: w.random.IntN(100) < w.writePercent,
		day:   uint16(w.random.IntN(365)),
	}
	if w.byKey {
		op.key = uint16(w.random.IntN(keyCount))
		op.list = int32(int(op.key) % w.lists)
	}

	maybeApplied := false // an earlier try may have been applied
	deadline := time.Now().Add(retryTimeout)
	for pause := loadPause; ; pause = min(pause+loadPause, loadPauseMax) {
		op.sent = time.Since(w.begin)
		failure, retryable := w.try(&op)
		if failure == "" {
			break
		}

		if retryable { // also if this operation is given up, because the next one needs a live connection
			w.closeConn()
			w.nodeIndex = (w.nodeIndex + 1) % len(w.nodes)
		}

		maybeApplied = maybeApplied || op.outcome == unknown
		couldApplyTwice := op.write && !w.idempotencyKeys && op.outcome == unknown
		if !retryable || couldApplyTwice || time.Now().After(deadline) || ctx.Err() != nil {
			w.failed[failure]++
			if maybeApplied {
				op.outcome = unknown
			}
			break
		}

		w.retried[failure]++
		time.Sleep(rand.N(2 * pause))
	}

	op.done = time.Since(w.begin)
	w.ops = append(w.ops, op)
	w.recorder.Note(op.done, op.done-op.due, op.outcome == acknowledged)
	countsForPauses := op.write || w.writePercent == 0 // reads count only in a load without writes
	if op.outcome == acknowledged && countsForPauses {
		w.mu.Lock()
		w.acks = append(w.acks, op.done)
		w.mu.Unlock()
	}
}

func (w *worker) closeConn() {
	if w.conn != nil {
		w.conn.Close()
		w.conn = nil
	}
}

// try sends the operation to the worker's node once, and sets its outcome. failure names the error, or is "". try
// avoids http.Client, which would use more CPU than the nodes.
func (w *worker) try(op *loadOp) (failure string, retryable bool) {
	if w.conn == nil {
		conn, err := net.DialTimeout("tcp", w.nodes[w.nodeIndex], time.Second)
		if err != nil {
			op.outcome = refused
			return "unreachable", true
		}
		w.conn, w.in = conn, bufio.NewReader(conn)
	}

	op.outcome = unknown // from here on the node may apply the request, even if no answer arrives
	err := w.conn.SetDeadline(time.Now().Add(attemptTimeout))
	if err == nil {
		_, err = w.conn.Write(w.request(op))
	}
	var res *http.Response
	if err == nil {
		res, err = http.ReadResponse(w.in, nil)
	}
	if err == nil {
		w.buf.Reset()
		_, err = w.buf.ReadFrom(res.Body)
	}

	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return "timeout", true
	case err != nil:
		return "closed", true
	case res.Close:
		w.closeConn()
	}
	return w.classify(op, res.StatusCode, w.buf.Bytes())
}

// request encodes the operation as an HTTP request. A read or a write uses one of three APIs: the routes of the book
// (/entries and /add_entry), keys and values, or the entries of a list.
func (w *worker) request(op *loadOp) []byte {
	b, host := w.buf.AvailableBuffer(), w.nodes[w.nodeIndex]
	if w.bookRoutes && !op.write {
		return fmt.Appendf(b, "GET /entries?list=%s%d&date=%s%s HTTP/1.1\r\nHost: %s\r\n\r\n",
			w.prefix, op.list, op.date(), w.consistencyParam, host)
	}
	if w.byKey && !op.write {
		return fmt.Appendf(b, "GET /v1/lists/%s%d/keys/%d?%s HTTP/1.1\r\nHost: %s\r\n\r\n",
			w.prefix, op.list, op.key, strings.TrimPrefix(w.consistencyParam, "&"), host)
	}
	if !op.write {
		return fmt.Appendf(b, "GET /v1/lists/%s%d/entries?date=%s%s HTTP/1.1\r\nHost: %s\r\n\r\n",
			w.prefix, op.list, readDate, w.consistencyParam, host)
	}

	title, body := w.nextEntry()
	idempotencyHeader := ""
	if w.idempotencyKeys {
		idempotencyHeader = fmt.Sprintf("Idempotency-Key: load-%s%05d-%09d\r\n", w.prefix, w.number, len(w.ops))
	}

	if w.byKey {
		return fmt.Appendf(b, "PUT /v1/lists/%s%d/keys/%d HTTP/1.1\r\n"+
			"Host: %s\r\n"+
			"Content-Type: application/json\r\n"+
			"%sContent-Length: %d\r\n"+
			"\r\n{\"title\":%q}",
			w.prefix, op.list, op.key, host, idempotencyHeader, len(`{"title":""}`)+len(title), title)
	}
	if w.bookRoutes {
		return fmt.Appendf(b, "POST /add_entry?list=%s%d&date=%s&title=%s HTTP/1.1\r\nHost: %s\r\n%sContent-Length: 0\r\n\r\n",
			w.prefix, op.list, op.date(), url.QueryEscape(title), host, idempotencyHeader)
	}
	return fmt.Appendf(b, "POST /v1/lists/%s%d/entries HTTP/1.1\r\n"+
		"Host: %s\r\n"+
		"Content-Type: application/json\r\n"+
		"%sContent-Length: %d\r\n\r\n%s",
		w.prefix, op.list, host, idempotencyHeader, len(body), body)
}

// nextEntry returns the title and the JSON of the next to-do. The title names the worker and the operation, for writerOf.
func (w *worker) nextEntry() (title, body string) {
	n := len(w.ops)
	if w.forDemo {
		title = fmt.Sprintf("%s (%d-%d)", chores[(w.number+n)%len(chores)], w.number, n)
		return title, fmt.Sprintf(`{"title":%q}`, title)
	}
	title = fmt.Sprintf("%d-%d ", w.number, n)
	title += strings.Repeat("x", max(w.titleSize-len(title), 1))
	return title, fmt.Sprintf(`{"title":%q,"date":%q}`, title, writeDate)
}

// classify sets the outcome of op from a response, and checks that the body of a success fits the request. failure is
// "" after a success, and otherwise names the error for the report.
func (w *worker) classify(op *loadOp, status int, body []byte) (failure string, retryable bool) {
	switch {
	case status == http.StatusOK && w.bookRoutes: // /add_entry answers "OK", and /entries lines that begin with the date
		wrongWrite := op.write && string(body) != "OK"
		wrongRead := !op.write && len(body) > 0 && !bytes.HasPrefix(body, []byte(op.date()))
		if wrongWrite || wrongRead {
			return "wrong_answer", false
		}
		op.outcome = acknowledged
		return "", false
	case status == http.StatusOK && w.byKey:
		if !bytes.Contains(body, fmt.Appendf(nil, `"uid":"%d"`, op.key)) {
			return "wrong_answer", false
		}
		op.outcome = acknowledged
		return "", false
	case status == http.StatusCreated && op.write:
		_, id, _ := bytes.Cut(body, []byte(`"id":`))
		id, _, _ = bytes.Cut(id, []byte(","))
		op.id, _ = strconv.ParseUint(string(id), 10, 64) // the audit catches an id of 0
		op.outcome = acknowledged
		return "", false
	case status == http.StatusOK && !op.write:
		// Only a linearizable read is sure to see all prepared to-dos.
		if w.consistencyParam == "" && bytes.Count(body, []byte(`"id":`)) != readEntries {
			return "wrong_answer", false
		}
		op.outcome = acknowledged
		return "", false
	}

	// A status above 500, or a node's 429, is a passing condition, so another try may succeed.
	var problem api.Problem
	if json.Unmarshal(body, &problem) != nil || problem.Code == "" {
		return fmt.Sprintf("http_%d", status), status > http.StatusInternalServerError
	}
	if problem.Outcome == api.NotApplied {
		op.outcome = refused
	}
	return problem.Code, status == http.StatusTooManyRequests || status > http.StatusInternalServerError
}

// acknowledged returns how many writes were acknowledged so far.
func (l *load) acknowledged() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.acks)
}

// longestPause returns the longest gap between acknowledged writes that ended in [from, to).
func (l *load) longestPause(from, to time.Duration) (longest time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	slices.Sort(l.acks) // workers may append out of order
	first, _ := slices.BinarySearch(l.acks, from)
	for i := max(first, 1); i < len(l.acks) && l.acks[i] < to; i++ {
		longest = max(longest, l.acks[i]-l.acks[i-1])
	}
	return longest
}
