package clitest

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Examples returns the lines in the help of a command and of its subcommands. They lack the program's name, and have
// single quotes.
func Examples(cmd *cobra.Command) (lines []string) {
	for line := range strings.Lines(cmd.Example) {
		line, _, _ = strings.Cut(line, "  #")
		line = strings.TrimPrefix(strings.TrimSpace(line), "sudo ")
		if args, ok := strings.CutPrefix(line, cmd.Root().Name()+" "); ok {
			lines = append(lines, strings.ReplaceAll(args, `"`, "'"))
		}
	}
	for _, sub := range cmd.Commands() {
		lines = append(lines, Examples(sub)...)
	}
	return lines
}

// WithEachFlag returns a longer line for each flag of cmd, by the flag's name. The flag gets its value from values, or
// else "2". If the line has the flag already, the new value comes first, so that it is the value that may get lost.
func WithEachFlag(cmd *cobra.Command, line string, values map[string]string) map[string]string {
	longer := map[string]string{}
	cmd.InheritedFlags() // merges them into Flags
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		flag := " --" + f.Name + "=" + cmp.Or(f.NoOptDefVal, values[f.Name], "2")
		position := strings.Index(line+" ", " --"+f.Name+" ")
		if position >= 0 && f.NoOptDefVal != "" { // a switch that is on already
			return
		}
		if position < 0 {
			position = strings.Index(line+" -- ", " -- ")
		}
		longer[f.Name] = line[:position] + flag + line[position:]
	})
	return longer
}

// WriteRecorder is a proxy that passes reads on to Node. It records and refuses all writes, so the node's data stays.
type WriteRecorder struct {
	Node         http.Handler
	PassesWrites atomic.Bool // set while a test stores its data

	mu    sync.Mutex
	first string
}

// ServeHTTP passes a read or the dry run of a deletion on, and answers a write with 400.
func (p *WriteRecorder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	plansDeletion := r.Method == http.MethodDelete && r.URL.Query().Get("dry_run") == "true"
	if r.Method == http.MethodGet || r.Method == http.MethodHead || plansDeletion || p.PassesWrites.Load() {
		r.Header["X-Forwarded-For"] = nil // a node without accounts refuses proxies
		p.Node.ServeHTTP(w, r)
		return
	}

	body, _ := io.ReadAll(r.Body)
	keyLength := len(r.Header.Get("Idempotency-Key")) // a client's own keys are random
	p.mu.Lock()
	p.first = cmp.Or(p.first, fmt.Sprintln(r.Method, r.URL, r.Header["If-Match"], r.Header["If-None-Match"], keyLength, string(body)))
	p.mu.Unlock()

	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(http.StatusBadRequest)
	fmt.Fprint(w, `{"status":400,"code":"invalid","outcome":"not_applied","detail":"recorded"}`)
}

// Take returns the first write since the last call, or "" if there was none.
func (p *WriteRecorder) Take() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	first := p.first
	p.first = ""
	return first
}
