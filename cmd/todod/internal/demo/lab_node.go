package demo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"todod/cmd/localnode"
	"todod/httpapi/api"
)

// NodeCommand is the hidden subcommand of todod that runs a node of the lab.
const NodeCommand = "lab-node"

// labNode is a node of the lab. Only the running command uses it, except for status.
type labNode struct {
	*localnode.Node // its addresses and files; the lab starts the process itself

	admin           *api.Client // through the admin socket, which answers before the node has the cluster's data
	process         *localnode.Process
	orders          io.Writer
	replies         *os.File
	hasSession      bool
	logSizeAtFreeze int // the size of its log file when it was last frozen

	mu    sync.Mutex
	known nodeStatus
}

// nodeStatus is what the lab has done to a node, and what the node has last reported.
type nodeStatus struct {
	id      string
	running bool
	cut     bool
	frozen  bool // it is suspended, so the lab asks it nothing
	voter   bool
	removed bool        // it was a voter, and todod remove has taken it out of the cluster
	answers bool        // it has answered the last request for its log
	log     api.RaftLog // its last answer
}

// connected reports whether the node is a member that the others can reach.
func (s nodeStatus) connected() bool { return s.awake() && !s.cut && !s.removed }

// awake reports whether the node has a process that can answer.
func (s nodeStatus) awake() bool { return s.running && !s.frozen }

// newLabNode returns a node that joins the cluster of another one, or creates a cluster if that is nil.
func newLabNode(program, dir, id string, member *labNode) (*labNode, error) {
	// Marks would add entries that no command has asked for. A list process must not end while the student reads.
	node, err := localnode.New(program, dir, id, "--mark-interval", "8760h", "--expiry", "8760h")
	if err != nil {
		return nil, err
	}
	if member != nil {
		node.Args = append(node.Args, "--join", member.Raft)
	}
	admin, err := api.NewClient([]string{node.HTTP}, api.Options{Socket: filepath.Join(dir, id, "admin.sock")})
	return &labNode{Node: node, admin: admin, known: nodeStatus{id: id}}, err
}

// start starts the node's process, with pipes for the lab's orders (stdin) and the node's replies (stdout). A node that
// was cut off when it was killed is still cut off.
func (n *labNode) start() error {
	args := n.Command()
	args[0] = NodeCommand // the lab's variant of "serve"
	if n.status().cut {
		args = append(args, "--cut")
	}
	cmd := exec.Command(n.Program, args...)
	// The user's TODOD_ variables would set flags of the node.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "TODOD_") })

	log, err := os.OpenFile(n.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("open the log of %s: %w", n.ID, err)
	}
	defer log.Close() // the child has its own descriptors
	replies, stdout, err := os.Pipe()
	if err != nil {
		return err
	}
	defer stdout.Close()
	cmd.Stdout, cmd.Stderr = stdout, log
	if n.orders, err = cmd.StdinPipe(); err != nil {
		return errors.Join(err, replies.Close())
	}

	onExit := func(int) {
		n.update(func(s *nodeStatus) { s.running, s.frozen, s.answers = false, false, false })
		_ = replies.Close() // a dead node sends no reply
	}
	n.update(func(s *nodeStatus) { s.running = true })
	if n.process, err = localnode.StartProcess(cmd, onExit); err != nil {
		onExit(0)
		return err
	}
	n.replies = replies
	n.hasSession = false // each process opens its own client session
	return nil
}

// kill sends SIGKILL, which also ends a frozen process, and waits for the exit.
func (n *labNode) kill() { n.process.Kill() }

func (n *labNode) status() nodeStatus {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.known
}

func (n *labNode) update(change func(*nodeStatus)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change(&n.known)
}

// readLog asks a node for its log if it is awake, and returns its status.
func (n *labNode) readLog(ctx context.Context) nodeStatus {
	if !n.status().awake() {
		return n.status()
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	log, err := n.admin.RaftLog(ctx, 0, shownEntries)

	n.mu.Lock()
	defer n.mu.Unlock()
	n.known.answers = err == nil
	if err == nil {
		n.known.log = log
	}
	return n.known
}

// readMembers asks a node for Raft's members. It returns nil if the node does not answer.
func (n *labNode) readMembers(ctx context.Context) []api.Member {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	c, _ := n.admin.Cluster(ctx)
	return c.Members
}

// send gives the node an order, and waits for its reply.
func (n *labNode) send(o order) (r reply, err error) {
	_, err = fmt.Fprintln(n.orders, o)
	if err == nil {
		err = n.replies.SetReadDeadline(time.Now().Add(stepTimeout))
	}
	if err == nil {
		err = json.NewDecoder(n.replies).Decode(&r) // only one reply is under way, so the decoder reads no other
	}
	if err != nil {
		n.kill() // a late reply would be taken for that of the next order
		return r, fmt.Errorf("%s does not answer the lab, and was killed: %w", n.ID, err)
	}
	if r.Error != "" {
		return r, fmt.Errorf("%s says: %s", n.ID, r.Error)
	}
	return r, nil
}

// response is a node's answer to a put or a get.
type response struct {
	status int
	detail string // of an error
}

// requests sends each request once, on a connection of its own, and through no proxy.
var requests = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

// keyURL returns the address of a key of the lab's list.
func (n *labNode) keyURL(key string) string { return "http://" + n.HTTP + "/v1/lists/lab/keys/" + key }

// put writes a key, and lets the node try for a number of seconds. It never retries.
func (n *labNode) put(ctx context.Context, key string, seconds int) (response, error) {
	header := http.Header{"Content-Type": {"application/json"}, "Prefer": {fmt.Sprintf("wait=%d", seconds)}}
	return n.request(ctx, http.MethodPut, n.keyURL(key), fmt.Sprintf(`{"title":%q}`, key), header)
}

// get reads a key at a consistency level.
func (n *labNode) get(ctx context.Context, key, level string) (response, error) {
	return n.request(ctx, http.MethodGet, n.keyURL(key)+"?consistency="+level, "", http.Header{})
}

// request sends one HTTP request to the node, and returns the status and the detail of an error response.
func (n *labNode) request(ctx context.Context, method, url, body string, header http.Header) (response, error) {
	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return response{}, err
	}
	req.Header = header
	res, err := requests.Do(req)
	if err != nil {
		return response{}, fmt.Errorf("%s does not answer: %w", n.ID, err)
	}
	defer res.Body.Close()
	var problem api.Problem
	_ = json.NewDecoder(res.Body).Decode(&problem) // the status is enough
	return response{res.StatusCode, problem.Detail}, nil
}
