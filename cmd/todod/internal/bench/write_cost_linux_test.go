package bench

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"todod/cmd/localnode"
)

// costlyWrite is a request. In its path and body, LIST stands for the client's list and REV for the rev of its last write.
type costlyWrite struct{ method, path, body string }

// batchOf returns a batch of n commands on LIST. Each has the fields that the function returns for 1 to n.
func batchOf(n int, fields func(i int) string) costlyWrite {
	commands := make([]string, n)
	for i := range commands {
		commands[i] = `{"list":"LIST",` + fields(i+1) + "}"
	}
	return costlyWrite{"POST", "/v1/batch", `{"commands":[` + strings.Join(commands, ",") + "]}"}
}

func bulkOf(fields string) costlyWrite {
	return costlyWrite{"POST", "/v1/lists/LIST/bulk", `{"filter":"todo",` + fields + "}"}
}

type writeCase struct {
	name   string
	status int
	steps  []costlyWrite // the last one is measured
}

// writeCases are the most expensive requests that are known, just within the bounds or far beyond them.
func writeCases() []writeCase {
	notes := func(letter string, n int) string { return `"notes":"` + strings.Repeat(letter, n) + `"` }
	largest := `{"title":"todo",` + notes("n", 16_000) + `,"x":{"a":"` + strings.Repeat("x", 96_000) + `"}}`
	one := costlyWrite{"POST", "/v1/lists/LIST/entries", largest}
	adds := batchOf(1000, func(i int) string {
		return fmt.Sprintf(`"op":"add","title":"todo","date":"2430-01-01","remind":["-PT5M"],"uid":"%d",%s`, i, notes("n", 900))
	})
	copies := func(n int) costlyWrite {
		return batchOf(n, func(int) string { return `"op":"copy","id":1,"to":"LIST"` })
	}
	below := func(parent int) costlyWrite {
		return batchOf(1000-parent, func(i int) string { return fmt.Sprintf(`"op":"patch","id":%d,"parent":%d`, parent+i, parent) })
	}
	each := func(fields string) costlyWrite {
		return batchOf(1000, func(i int) string { return fmt.Sprintf(`"id":%d,%s`, i, fields) })
	}
	fill, move := bulkOf(`"op":"patch",`+notes("a", 1900)), bulkOf(`"op":"move","to":"LIST-2"`)
	first, undo := `"op":"place","place":{"first":true}`, costlyWrite{"POST", "/v1/undo", `{"rev":REV}`}
	file := "title,notes\n" + strings.Repeat("todo,"+strings.Repeat("n", 800)+"\n", 3000)
	return []writeCase{
		{"add", 201, []costlyWrite{one}},
		{"put", 200, []costlyWrite{one, {"PUT", "/v1/lists/LIST/entries/1", strings.ReplaceAll(largest, "xx", "yy")}}},
		{"batch-add", 200, []costlyWrite{adds}},
		{"batch-copy", 200, []costlyWrite{one, copies(18)}},
		{"batch-parent", 200, []costlyWrite{adds, fill, below(1), below(2)}},
		{"batch-place", 200, []costlyWrite{adds, batchOf(300, func(i int) string { return fmt.Sprintf(`"id":%d,%s`, i, first) })}},
		{"batch-restore", 200, []costlyWrite{adds, fill, bulkOf(`"op":"delete"`), each(`"op":"restore"`)}},
		{"bulk-patch", 200, []costlyWrite{adds, fill, bulkOf(`"op":"patch","done":true,` + notes("b", 1900))}},
		{"bulk-move", 200, []costlyWrite{adds, fill, move}},
		{"undo", 200, []costlyWrite{adds, fill, move, undo}},
		{"import", 200, []costlyWrite{{"POST", "/v1/lists/LIST/import?format=csv", file}}},
		{"purge-list", 204, []costlyWrite{adds, fill, {"DELETE", "/v1/lists/LIST?purge=true", ""}}},
		{"refused-trees", 409, []costlyWrite{adds, below(1), copies(1000)}},
		{"refused-reads", 409, []costlyWrite{adds, bulkOf(`"op":"patch","notes":""`), each(first)}},
		{"refused-bytes", 409, []costlyWrite{one, copies(1000)}},
	}
}

// BenchmarkWriteCost sends each case to a real node with the advised memory. It reports the time in Apply and the node's CPU time
// for one request, and the peak of anonymous memory during 16 at once. The goals are 250 ms and 256 MB. Use -benchtime 1x.
func BenchmarkWriteCost(b *testing.B) {
	n := realNodes(b, 1)[0]
	n.Env, n.Args = []string{"GOMEMLIMIT=192MiB"}, []string{"--request-timeout", "1m"}
	for _, c := range writeCases() {
		b.Run(c.name, func(b *testing.B) {
			n.Kill()
			n.Data = b.TempDir()
			defer n.Kill()
			if err := n.Start(); err != nil {
				b.Fatal(err)
			}
			if err := localnode.Until(b.Context(), func() error { return n.Ready(b.Context()) }); err != nil {
				b.Fatal(err)
			}
			c.measure(b, n)
		})
	}
}

func (c *writeCase) measure(b *testing.B, n *localnode.Node) {
	var revs [17]string
	last := c.steps[len(c.steps)-1]
	for client := range revs {
		for _, step := range c.steps[:len(c.steps)-1] {
			revs[client] = step.send(b, n, client, revs[client], 0)
		}
	}
	applied, cpu := metric(b.Context(), n.HTTP, "todod_apply_seconds_sum"), nodesCPU(b.Context(), []string{n.HTTP})
	last.send(b, n, 16, revs[16], c.status)
	b.ReportMetric(1000*(metric(b.Context(), n.HTTP, "todod_apply_seconds_sum")-applied), "apply-ms")
	b.ReportMetric(1000*(nodesCPU(b.Context(), []string{n.HTTP})-cpu), "cpu-ms")
	var clients sync.WaitGroup
	atOnce := 16
	if c.name == "import" {
		atOnce = 8 // more are refused
	}
	for client := range atOnce {
		clients.Go(func() { last.send(b, n, client, revs[client], c.status) })
	}
	b.ReportMetric(peakAnonMB(n.PID(), clients.Wait), "peak-MB")
	b.ReportMetric(0, "ns/op")
}

// send returns the rev of the answer, which must have the status, or with 0 any that means success.
func (w costlyWrite) send(b *testing.B, n *localnode.Node, client int, rev string, status int) string {
	fill := strings.NewReplacer("LIST", fmt.Sprint("l", client), "REV", rev).Replace
	req, _ := http.NewRequestWithContext(b.Context(), w.method, "http://"+n.HTTP+fill(w.path), strings.NewReader(fill(w.body)))
	req.Header.Set("Content-Type", "application/json")
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		b.Error(err)
		return ""
	}
	defer res.Body.Close()
	if body, err := io.ReadAll(res.Body); err != nil || res.StatusCode != status && (status != 0 || res.StatusCode >= 300) {
		b.Errorf("%s %s answered %d %.300s, %v; want status %d (0 for any success)",
			w.method, w.path, res.StatusCode, body, err, status)
	}
	return res.Header.Get("Todod-Rev")
}

// peakAnonMB samples the memory of a process, without mapped files, until wait returns.
func peakAnonMB(pid int, wait func()) (peak float64) {
	done := make(chan struct{})
	go func() { wait(); close(done) }()
	for tick := time.Tick(2 * time.Millisecond); ; {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		if _, rest, ok := strings.Cut(string(status), "RssAnon:"); ok {
			kb, _ := strconv.ParseFloat(strings.Fields(rest)[0], 64)
			peak = max(peak, kb*1024/1e6)
		}
		select {
		case <-done:
			return peak
		case <-tick:
		}
	}
}
