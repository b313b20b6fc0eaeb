package bench

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/httpapi/api"
)

// sendTo sends a request of the form "METHOD PATH BODY", and copies the answer to out.
func sendTo(n *localnode.Node, request string, out io.Writer) (status int, err error) {
	parts := append(strings.SplitN(request, " ", 3), "")
	req, _ := http.NewRequest(parts[0], "http://"+n.HTTP+parts[1], strings.NewReader(parts[2]))
	req.Header = http.Header{"Content-Type": {"application/json"}, "Depth": {"1"}, "Accept": {"text/html"}, "Accept-Encoding": {"gzip"}}
	if out != io.Discard {
		req.Header.Del("Accept-Encoding")
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, err
	}
	defer res.Body.Close()
	_, err = io.Copy(out, res.Body)
	return res.StatusCode, err
}

// fillWithLargest stores 1,000 to-dos of the largest size in the list big, 100 in its trash, 100 changes of its first one,
// and 1,000 lists with the longest titles. It returns a sync cursor from before the last 300 to-dos.
func fillWithLargest(b *testing.B, n *localnode.Node) (cursor string) {
	do := func(format string, args ...any) string {
		var out strings.Builder
		if status, err := sendTo(n, fmt.Sprintf(format, args...), &out); status/100 != 2 {
			b.Fatalf("the request %q got status %d, %v, want a success: %s", format, status, err, &out)
		}
		return out.String()
	}
	fields := func(i int) string {
		return fmt.Sprintf(`"title":"large","date":"2018-12-19","remind":["2430-01-01T00:00:00Z"],"notes":"%s","x":{"a":"%096000d"}`,
			strings.Repeat(`слово\n`, 1480), i)
	}
	for i := range 110 {
		for page := (api.Synced{More: true}); i == 80 && page.More; cursor = page.Cursor {
			page = api.Synced{}
			_ = json.Unmarshal([]byte(do("GET /v1/lists/big/sync?%s", strings.TrimSuffix("cursor="+cursor, "cursor="))), &page)
		}
		add := `{"op":"add","list":"big",` + fields(0) + `}`
		do(`POST /v1/batch {"commands":[%s%s]}`, add, strings.Repeat(`,{"op":"copy","list":"big","id":1,"to":"big"}`, 9))
	}
	for i := range 100 {
		do("DELETE /v1/lists/big/entries/%d", 2+i)
		do("PATCH /v1/lists/big/entries/1 {%s}", fields(1+i))
	}
	for i := range 1000 {
		do(`POST /v1/lists {"name":"l%d","title":"%s"}`, i, strings.Repeat("𝄞", 1000))
	}
	return cursor
}

// BenchmarkLargestReads sends the most expensive read of each route 16 times at once to a real node. It reports the
// node's highest memory, which should stay below 256 MB, and its CPU time for each request. It needs Linux.
func BenchmarkLargestReads(b *testing.B) {
	n := realNodes(b, 1)[0]
	cursor, words := fillWithLargest(b, n), "слово0"
	for i := range 99 {
		words += fmt.Sprint("|слово", i+1)
	}
	const list, data = "GET /v1/lists/big/", ` xmlns="DAV:" xmlns:c="urn:ietf:params:xml:ns:caldav"><prop><c:calendar-data/></prop>`
	for _, c := range [][2]string{
		{"entries", list + "entries?limit=1000"},
		{"sorted", "GET /v1/entries?limit=1000&sort=title&fields=notes,x"},
		{"filter", "GET /v1/entries?filter=" + url.QueryEscape(words)},
		{"bulk", `POST /v1/lists/big/bulk {"op":"delete","filter":"large","dry_run":true}`},
		{"search", "GET /v1/search?limit=1000&q=lagre"},
		{"sync", list + "sync?limit=1000"},
		{"delta", list + "sync?limit=1000&cursor=" + cursor},
		{"trash", list + "trash?limit=1000"},
		{"alltrash", "GET /v1/trash?limit=1000"},
		{"history", list + "entries/1/history?limit=1000"},
		{"lists", "GET /v1/lists?limit=1000"},
		{"reminders", "GET /v1/reminders"},
		{"book", "GET /entries?list=big&date=2018-12-19"},
		{"page", "GET /list/big"},
		{"export", list + "export?format=ical"},
		{"exportall", "GET /v1/export"},
		{"backup", "GET /v1/backup"},
		{"propfind", "PROPFIND /dav/me/"},
		{"report", "REPORT /dav/me/big/ <sync-collection" + data + "</sync-collection>"},
	} {
		b.Run(c[0], func(b *testing.B) { measureReads(b, n, c[1]) })
	}
}

func measureReads(b *testing.B, n *localnode.Node, request string) {
	const atOnce = 16
	for _, err := range []error{n.Stop(b.Context()), n.Start(), n.Ready(b.Context())} {
		if err != nil {
			b.Fatal(err)
		}
	}
	var served, running atomic.Int64
	cpu, peak := nodesCPU(b.Context(), []string{n.HTTP}), 0
	for b.Loop() {
		var all sync.WaitGroup
		running.Store(atOnce)
		for range atOnce {
			all.Go(func() {
				defer running.Add(-1)
				if status, err := sendTo(n, request, io.Discard); err == nil && status/100 == 2 {
					served.Add(1)
				} else if status != http.StatusServiceUnavailable {
					b.Errorf("a read got status %d, %v; want a success or 503", status, err)
				}
			})
		}
		for tick := time.Tick(5 * time.Millisecond); running.Load() > 0; {
			<-tick
			status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.PID()))
			_, text, _ := strings.Cut(string(status), "RssAnon:")
			kB := 0
			_, _ = fmt.Sscan(text, &kB)
			peak = max(peak, kB)
		}
		all.Wait()
	}
	b.ReportMetric(float64(peak>>10), "peak-MB")
	b.ReportMetric(float64(served.Load())/float64(b.N), "served")
	b.ReportMetric((nodesCPU(b.Context(), []string{n.HTTP})-cpu)*1000/float64(atOnce*b.N), "cpu-ms/request")
}
