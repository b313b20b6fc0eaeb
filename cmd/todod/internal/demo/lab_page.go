package demo

import (
	"context"
	"embed"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"todod/cmd/todod/internal/logtable"
)

//go:embed page
var pageFiles embed.FS

// maxExchanges is how many commands the page shows with their answers.
const maxExchanges = 50

// page serves the lab's web page.
type page struct {
	lab *lab
	url string

	mu        sync.Mutex
	exchanges []exchange
}

// exchange is a command from the page or the terminal, with its answer.
type exchange struct {
	Number  int    `json:"number"` // from 1
	Command string `json:"command"`
	Answer  string `json:"answer"`
}

// pageState is all that the page shows.
type pageState struct {
	Nodes     []card     `json:"nodes"`
	Exchanges []exchange `json:"exchanges"`
}

// card is a node on the page.
type card struct {
	ID      string `json:"id"`
	Running bool   `json:"running"`
	Cut     bool   `json:"cut"`
	Frozen  bool   `json:"frozen"`
	Note    string `json:"note"`
	Role    string `json:"role"`
	Term    uint64 `json:"term"`
	Vote    string `json:"vote"`
	Commit  uint64 `json:"commit"`
	Cells   []cell `json:"cells"` // for the same indexes in all cards

	Processes string `json:"processes"` // the list processes; "" unless the node leads
}

// cell is one index of a node's log.
type cell struct {
	Index uint64         `json:"index"`
	State logtable.State `json:"state"`
	Term  uint64         `json:"term,omitempty"`
	Label string         `json:"label,omitempty"`

	Purpose   string `json:"purpose,omitempty"`
	ByCluster bool   `json:"by_cluster,omitempty"` // the entry holds no write of a user
}

// servePage serves the page on a free loopback port until ctx ends.
func servePage(ctx context.Context, l *lab) (*page, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen for the lab's page: %w", err)
	}
	host := listener.Addr().String()
	p := &page{lab: l, url: "http://" + host + "/"}
	server := &http.Server{Handler: p.handler(ctx, host), ReadHeaderTimeout: 5 * time.Second}
	go func() { _ = server.Serve(listener) }() // it ends with Close
	context.AfterFunc(ctx, func() { _ = server.Close() })
	return p, nil
}

// handler returns the routes of the page. Commands run under ctx, so that closing a tab interrupts none.
func (p *page) handler(ctx context.Context, host string) http.Handler {
	files, _ := fs.Sub(pageFiles, "page") // the name is valid
	mux := http.NewServeMux()
	mux.Handle("GET /", http.FileServerFS(files))
	mux.HandleFunc("GET /state", p.sendState)
	mux.HandleFunc("POST /command", func(w http.ResponseWriter, r *http.Request) {
		line, err := io.ReadAll(io.LimitReader(r.Body, maxLine+1))
		if err != nil {
			http.Error(w, "the command did not arrive whole: send it again", http.StatusBadRequest)
			return
		}
		p.do(ctx, string(line))
		p.sendState(w, r)
	})
	return guard(host, mux)
}

// guard protects the lab's page from other sites. It refuses cross-origin writes, framing, and foreign host names (DNS
// rebinding).
func guard(host string, next http.Handler) http.Handler {
	_, port, _ := net.SplitHostPort(host)
	next = http.NewCrossOriginProtection().Handler(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Host != host && r.Host != "localhost:"+port {
			http.Error(w, "open the lab at http://"+host+"/", http.StatusMisdirectedRequest)
			return
		}
		w.Header().Set("Content-Security-Policy", "default-src 'self'; img-src data:; frame-ancestors 'none'")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Cache-Control", "no-store")
		next.ServeHTTP(w, r)
	})
}

// do runs a lab command and returns its answer. It also appends both to the page's numbered history, which keeps the
// last maxExchanges.
func (p *page) do(ctx context.Context, line string) string {
	answer := p.lab.do(ctx, line)
	if answer == "" {
		return ""
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	number := 1
	if len(p.exchanges) > 0 {
		number += p.exchanges[len(p.exchanges)-1].Number
	}
	p.exchanges = append(p.exchanges, exchange{number, line, answer})
	p.exchanges = p.exchanges[max(0, len(p.exchanges)-maxExchanges):]
	return answer
}

// sendState responds with all that the page shows, as JSON: the recent commands, and a card with each node's role and
// log.
func (p *page) sendState(w http.ResponseWriter, r *http.Request) {
	// The answers are read before the logs, so that the page shows no answer with older logs.
	p.mu.Lock()
	state := pageState{Exchanges: slices.Clone(p.exchanges)}
	p.mu.Unlock()

	nodes := p.lab.readLogs(context.WithoutCancel(r.Context())) // a cancelled read would mark the nodes as silent
	registry, hasRegistry := p.lab.registry(r.Context(), nodes)
	columns := nodes.columns()
	indexes := logtable.Indexes(columns, 0, shownEntries)
	for i, node := range nodes {
		c := card{
			ID: node.id, Running: node.running, Cut: node.cut, Frozen: node.frozen, Note: node.note(),
			Role: node.log.Role, Term: node.log.Term, Vote: node.log.Vote, Commit: node.log.Commit,
		}
		if hasRegistry && registry.Leader == node.id {
			c.Processes = processesText(registry)
		}
		for _, index := range indexes {
			c.Cells = append(c.Cells, p.cellOf(columns[i], index))
		}
		state.Nodes = append(state.Nodes, c)
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(state) // the page asks again
}

func (p *page) cellOf(column logtable.Column, index uint64) cell {
	state, entry := column.Cell(index)
	c := cell{Index: index, State: state, Term: entry.Term}
	if state == logtable.Committed || state == logtable.Uncommitted {
		c.Label = p.lab.kind(entry)
		c.Purpose = entryPurpose(entry)
		c.ByCluster = isClusterEntry(entry)
	}
	return c
}
