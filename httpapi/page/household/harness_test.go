package household_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/evanw/esbuild/pkg/api"

	"todod/cmd/localnode"
	"todod/deploy/need"
	"todod/httpapi/page/internal/texts"
)

// patience is how long the test waits for a page or the node.
const patience = 30 * time.Second

// build makes a todod with the test clock, and bundles device.ts with the page's source. It returns their folder.
func build(t *testing.T) string {
	t.Helper()
	need.Target(t, "household")
	need.Programs(t, "node")
	dir := t.TempDir()
	res := api.Build(api.BuildOptions{EntryPoints: []string{"device.ts"}, Outfile: filepath.Join(dir, "device.mjs"), Bundle: true, Write: true,
		Platform: api.PlatformNode, Format: api.FormatESModule, Banner: map[string]string{"js": texts.Globals("en")},
		Loader: map[string]api.Loader{".css": api.LoaderEmpty}})
	for _, m := range res.Errors {
		t.Fatalf("the build failed: %v", m.Text)
	}
	if out, err := exec.Command("go", "build", "-tags", "chaos", "-ldflags=-s", "-o", dir, "todod/cmd/todod").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return dir
}

// object is the body of a request, or a command for a page.
type object = map[string]any

// person is somebody with a session and one device.
type person struct {
	name, cookie string
	list         string // the shared list, as this person calls it
	zone         *time.Location
	online       bool
	hangs        bool // the link is dead, but the device takes it for working
	closed       bool // the app
	basket       basket
	freshOn      string   // the day on which the filter screen was last checked, "" after a time offline
	queue        []change // made, and not yet at the node
	ticked       []string // the names of the to-dos that those changes tick

	page   *exec.Cmd
	in     io.WriteCloser
	out    *bufio.Reader
	errors bytes.Buffer
}

// screen is what a person sees of the shared lists.
type screen struct {
	Loaded    bool
	Cut       bool  // the page has used up its requests
	Todos     []row // the open ones
	Sections  []string
	Waiting   []int64 // the numbers of the changes in the queue
	Questions []question
	Told      map[int64]string // why a change had no effect, by its number

	Connected     bool
	Items         []itemRow      // of the shopping list, by ID
	Confirmed     map[int64]bool // the changes that the page has reported as stored
	Comments      int            // that wait to be sent
	StuckComments int

	Open       []place // of all lists
	KnowsDates bool    // the page has the later dates of all repeats

	Toast    string   // of the last command
	Filtered []string // the titles that the story's filter finds
}

// place is an open to-do of any list.
type place struct{ List, Name, When string }

type row struct {
	Name, When, Notes, Assignee, Section string
	Tags                                 []string
	Completed                            time.Time
}

// question is a change that waits for its author's decision.
type question struct {
	N                              int64
	Reason, Todo, Field, Value, By string
}

// startNode starts a node whose clock shows the story's time.
func (s *story) startNode() {
	s.writeClock()
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*patience)
	defer cancel()
	nodes, err := localnode.StartCluster(ctx, filepath.Join(s.programs, "todod"), s.dir, 1, func(n *localnode.Node) {
		n.Env = []string{"CHAOS_CLOCK=" + filepath.Join(s.dir, "clock")}
	})
	for _, s.node = range nodes {
		s.t.Cleanup(s.node.Kill)
	}
	s.must(err)
}

func (s *story) writeClock() {
	s.must(os.WriteFile(filepath.Join(s.dir, "clock"), []byte(time.Until(s.now).String()), 0o600))
}

// setClock moves the node's clock to the story's time. It waits until a write in Ann's private list has that time.
func (s *story) setClock() {
	s.writeClock()
	s.waitFor(func() string {
		var e struct{ Updated time.Time }
		s.call(s.people[0], "PUT", "/v1/lists/clock/entries/1", object{"title": time.Now().String()}, &e)
		if e.Updated.Before(s.now) {
			return fmt.Sprint("the node's clock shows ", e.Updated)
		}
		return ""
	})
}

// waitFor waits until problem returns "".
func (s *story) waitFor(problem func() string) {
	s.t.Helper()
	for limit := localnode.NewPatience(patience); ; time.Sleep(10 * time.Millisecond) {
		text := problem()
		if text == "" {
			return
		}
		if limit.HasRunOut(text) {
			s.fail("%s", text)
		}
	}
}

// call sends a request with a person's session, and decodes the answer into out. A new session replaces the person's.
func (s *story) call(p *person, method, path string, body, out any) {
	s.t.Helper()
	var text []byte
	if body != nil {
		text, _ = json.Marshal(body) // an object of plain values
	}
	req, err := http.NewRequestWithContext(s.t.Context(), method, "http://"+s.node.HTTP+path, bytes.NewReader(text))
	s.must(err)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Cookie", p.cookie)
	res, err := http.DefaultClient.Do(req)
	s.must(err)
	defer res.Body.Close()
	answer, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode >= 300 {
		s.fail("%s %s: %s (%v)", method, path, answer, err)
	}
	for _, c := range res.Cookies() {
		if !strings.HasSuffix(c.Name, "-browser") {
			p.cookie = c.Name + "=" + c.Value
		}
	}
	if out != nil {
		s.must(json.Unmarshal(answer, out))
	}
}

// openPage starts a person's page, with the database that an earlier visit has left. env has more variables for device.ts.
func (s *story) openPage(p *person, env ...string) {
	p.page = exec.CommandContext(s.t.Context(), "node", filepath.Join(s.programs, "device.mjs"))
	p.page.Env = append(os.Environ(), "ORIGIN=http://"+s.node.HTTP, "COOKIE="+p.cookie, "LIST="+p.list, "TZ="+p.zone.String(),
		"DATABASE="+filepath.Join(s.dir, p.name+".json"), fmt.Sprint("NOW=", s.now.UnixMilli()), fmt.Sprint("ONLINE=", p.online),
		fmt.Sprint("HANGS=", p.hangs), "FILTER="+s.filter)
	p.page.Env = append(p.page.Env, env...)
	p.page.Stderr = &p.errors
	in, err := p.page.StdinPipe()
	s.must(err)
	out, err := p.page.StdoutPipe()
	s.must(err)
	p.in, p.out = in, bufio.NewReader(out)
	s.must(p.page.Start())
	page := p.page
	s.t.Cleanup(func() { page.Wait() }) // the test's context has ended it
}

func (s *story) closePage(p *person) {
	p.in.Close()
	if err := p.page.Wait(); err != nil {
		s.fail("the page of %s failed: %v\n%s", p.name, err, &p.errors)
	}
}

// do gives a command to a person's page, and returns the screen after it.
func (s *story) do(p *person, name string, args object) (now screen) {
	s.t.Helper()
	command := object{"do": name}
	maps.Copy(command, args)
	hung := time.AfterFunc(2*patience, func() { p.page.Process.Kill() })
	defer hung.Stop()
	err := json.NewEncoder(p.in).Encode(command)
	line, readErr := p.out.ReadBytes('\n')
	if err != nil || readErr != nil {
		s.closePage(p)
		s.fail("the page of %s has ended", p.name)
	}
	s.must(json.Unmarshal(line, &now))
	return now
}
