package main

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// heapWatch records how far the live heap has grown at the moments when it is asked. Its tests must not run in parallel.
type heapWatch struct {
	mu          sync.Mutex
	start, peak uint64
	firstWrite  sync.Once
}

func liveHeap() uint64 {
	runtime.GC()
	runtime.GC() // the first only retires the content of each sync.Pool
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}

func (h *heapWatch) measure() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.peak = max(h.peak, liveHeap())
}

// Write drops the text. The first call measures the heap.
func (h *heapWatch) Write(text []byte) (int, error) {
	h.firstWrite.Do(h.measure)
	runtime.KeepAlive(text)
	return len(text), nil
}

// wantOneCopy runs a line at a fake node, and fails if the heap held much more than the values.
func (h *heapWatch) wantOneCopy(t *testing.T, node http.HandlerFunc, stdin io.Reader, line string) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Todod-Index", "1")
		node(w, r)
	}))
	defer server.Close()
	env := map[string]string{"HOME": t.TempDir(), "TODO_SERVER": server.URL, "TODO_TIMEOUT": "1m"}

	var stderr bytes.Buffer
	h.start = liveHeap()
	code := run(t.Context(), strings.Fields(line), stdin, h, &stderr, func(name string) string { return env[name] })
	if code != 0 {
		t.Fatalf("todo %s exits with %d: %s", line, code, &stderr)
	}
	const size = valueCount * valueSize
	if h.peak > h.start+size*13/10 {
		t.Errorf("todo %s held %d KiB for %d KiB of values", line, (h.peak-h.start)>>10, size>>10)
	}
}

const valueCount, valueSize = 32, 300 << 10

func TestGetPrefixHoldsTheValuesOnce(t *testing.T) {
	for _, pair := range []api.Pair{
		{Value: new(strings.Repeat("a\n", valueSize/2))},
		{Base64: bytes.Repeat([]byte{0xff}, valueSize)},
	} {
		var stream bytes.Buffer
		for i := range valueCount {
			pair.Key = fmt.Sprint("k", i)
			event, _ := json.Marshal(api.ValueEvent{Reset: i == 0, Put: []api.Pair{pair}, More: i < valueCount-1})
			fmt.Fprintf(&stream, "id: 1.1\ndata: %s\n\n", event)
		}
		node := func(w http.ResponseWriter, r *http.Request) {
			if !strings.HasSuffix(r.URL.Path, "/watch") {
				io.WriteString(w, `{"name":"app"}`)
				return
			}
			w.Header().Set("Content-Type", "text/event-stream")
			w.Write(stream.Bytes())
		}
		new(heapWatch).wantOneCopy(t, node, nil, "get app --prefix k -o json")
	}
}

// endWatch measures the heap at the end of a reader.
type endWatch struct{ heap *heapWatch }

func (e endWatch) Read([]byte) (int, error) {
	e.heap.measure()
	return 0, io.EOF
}

func TestImportHoldsTheValuesOnce_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	encoded := base64.StdEncoding.EncodeToString(make([]byte, valueSize))
	for _, form := range []struct{ head, row, tail string }{
		{`{"values":[`, `{"key":"%s","bytes":{"base64":"%s"}}`, `]}`},
		{`{"header":{},"kvs":[`, `{"key":"%s","value":"%s"}`, `]}`},
		{`[`, `{"key":"%s","flags":0,"value":"%s"}`, `]`},
	} {
		var rows []string
		for i := range valueCount {
			key := base64.StdEncoding.EncodeToString(fmt.Append(nil, "k", i)) // as etcd needs it
			rows = append(rows, fmt.Sprintf(form.row, key, encoded))
		}
		file := form.head + strings.Join(rows, ",") + form.tail

		heap := new(heapWatch)
		var firstBatch sync.Once
		node := func(w http.ResponseWriter, r *http.Request) {
			io.Copy(io.Discard, r.Body)
			if r.Method == http.MethodPost {
				firstBatch.Do(heap.measure)
			}
			io.WriteString(w, `{}`)
		}
		heap.wantOneCopy(t, node, io.MultiReader(strings.NewReader(file), endWatch{heap}), "import app -")
		runtime.KeepAlive(file)
	}
}
