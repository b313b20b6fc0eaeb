package bench

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"todod/cmd/internal/cli"
	"todod/cmd/localnode"
	"todod/httpapi/api"
)

// realNodes builds todod from this tree and starts n nodes.
func realNodes(b *testing.B, n int) []*localnode.Node {
	b.Helper()
	bin := b.TempDir()
	if err := localnode.Build(bin); err != nil {
		b.Fatal(err)
	}
	nodes, err := localnode.StartCluster(b.Context(), filepath.Join(bin, "todod"), b.TempDir(), n)
	b.Cleanup(func() {
		for _, n := range nodes {
			n.Kill()
		}
	})
	if err != nil {
		b.Fatal(err)
	}
	return nodes
}

// BenchmarkNewNode measures the time from starting an empty node to its first acknowledged write.
func BenchmarkNewNode(b *testing.B) {
	n := realNodes(b, 1)[0]
	for b.Loop() {
		b.StopTimer()
		n.Kill()
		if err := os.RemoveAll(filepath.Join(n.Data, n.ID)); err != nil {
			b.Fatal(err)
		}
		n.Args = nil
		b.StartTimer()
		if err := n.Start(); err != nil {
			b.Fatal(err)
		}
		if err := localnode.Until(b.Context(), func() error {
			_, _, err := n.Client().AddEntry(b.Context(), "bob", api.NewEntry{Title: "Dentist"}, api.WriteOptions{})
			return err
		}); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkRestart measures the time to first read, the memory and the disk usage of a node with 1,000,000 to-dos.
func BenchmarkRestart(b *testing.B) {
	n := realNodes(b, 1)[0]
	title := strings.Repeat("x", 100)
	for i := range 1000 {
		var batch api.Batch
		for range 1000 {
			batch.Commands = append(batch.Commands, api.Command{Op: "add", List: fmt.Sprintf("list-%d", i), EntryPatch: api.EntryPatch{Title: &title}})
		}
		if _, _, err := n.Client().Batch(b.Context(), batch, api.WriteOptions{}); err != nil {
			b.Fatal(err)
		}
	}
	for b.Loop() {
		b.StopTimer()
		if err := n.Stop(b.Context()); err != nil {
			b.Fatal(err)
		}
		b.StartTimer()
		if err := n.Start(); err != nil {
			b.Fatal(err)
		}
		if err := localnode.Until(b.Context(), func() error {
			_, _, err := n.Client().Entries(b.Context(), "list-7", api.EntriesQuery{Limit: 1}, api.ReadOptions{})
			return err
		}); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(metric(b.Context(), n.HTTP, "process_resident_memory_bytes")/1e6, "MB-resident")
	disk := 0.0
	files, err := filepath.Glob(filepath.Join(n.Data, n.ID, "*.db"))
	if err != nil {
		b.Fatal(err)
	}
	for _, file := range files {
		var st syscall.Stat_t
		if err := syscall.Stat(file, &st); err != nil {
			b.Fatal(err)
		}
		disk += float64(st.Blocks) * 512 / 1e6
	}
	b.ReportMetric(disk, "MB-disk")
}

// BenchmarkIdle measures the CPU usage of three idle nodes.
func BenchmarkIdle(b *testing.B) {
	var addrs []string
	for _, n := range realNodes(b, 3) {
		addrs = append(addrs, n.HTTP)
	}
	cli.Sleep(b.Context(), 3*time.Second) // let startup work finish
	began, before := time.Now(), nodesCPU(b.Context(), addrs)
	for b.Loop() {
		cli.Sleep(b.Context(), 10*time.Second)
	}
	b.ReportMetric((nodesCPU(b.Context(), addrs)-before)/time.Since(began).Seconds(), "cores")
}

// BenchmarkWritesDuringSignIns measures the latency of 200 writes a second, with and without 100 concurrent sign-ins.
func BenchmarkWritesDuringSignIns(b *testing.B) {
	n := realNodes(b, 1)[0]
	root, err := api.NewClient(nil, api.Options{Socket: filepath.Join(n.Data, n.ID, "admin.sock")})
	if err != nil {
		b.Fatal(err)
	}
	const password = "correct horse battery staple"
	secret := ""
	for i := range 100 {
		link, err := root.AddPerson(b.Context(), api.NewPerson{Name: fmt.Sprint("p", i)})
		if err != nil {
			b.Fatal(err)
		}
		_, code, _ := strings.Cut(link.Link, "#")
		if _, secret, err = n.Client().Welcome(b.Context(), api.Welcome{Code: code, Password: password}); err != nil {
			b.Fatal(err)
		}
	}
	web := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 200}, Timeout: 30 * time.Second}
	post := func(path, body string) int {
		req, err := http.NewRequest("POST", "http://"+n.HTTP+path, strings.NewReader(body))
		if err != nil {
			b.Fatal(err)
		}
		req.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + secret}}
		res, err := web.Do(req)
		if err != nil {
			b.Error(err)
			return 0
		}
		defer res.Body.Close()
		_, _ = io.Copy(io.Discard, res.Body)
		return res.StatusCode
	}
	writes := func(name string, most time.Duration, until <-chan struct{}) {
		var took []time.Duration
		var mu sync.Mutex
		var all sync.WaitGroup
		tick, end := time.NewTicker(5*time.Millisecond), time.After(most)
		defer tick.Stop()
		for i := 0; ; i++ {
			select {
			case due := <-tick.C:
				all.Go(func() {
					if status := post(fmt.Sprintf("/v1/lists/list-%d/entries", i%50), `{"title":"Dentist"}`); status != http.StatusCreated {
						b.Errorf("a write was answered with %d", status)
					}
					mu.Lock()
					defer mu.Unlock()
					took = append(took, time.Since(due))
				})
				continue
			case <-until:
			case <-end:
			}
			break
		}
		all.Wait()
		slices.Sort(took)
		for _, p := range []int{50, 99} {
			b.ReportMetric(float64(took[len(took)*p/100].Microseconds())/1000, fmt.Sprintf("ms-p%d-%s", p, name))
		}
	}
	for b.Loop() {
		writes("alone", 8*time.Second, nil)
		done, began := make(chan struct{}), time.Now()
		var people sync.WaitGroup
		var right atomic.Int32
		for i := range 100 {
			people.Go(func() {
				if post("/v1/session", fmt.Sprintf(`{"name":"p%d","password":%q}`, i, password)) == http.StatusOK {
					right.Add(1)
				}
			})
		}
		go func() {
			people.Wait()
			close(done)
		}()
		writes("signing-in", time.Minute, done)
		b.ReportMetric(time.Since(began).Seconds(), "s-for-sign-ins")
		b.ReportMetric(float64(right.Load()), "signed-in")
	}
}
