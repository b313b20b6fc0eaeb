package e2e_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// rollbackStory is a cluster and the person who uses it.
type rollbackStory struct {
	*group
	dir     string // the home and working folder of the commands
	session string // of Ann; "" without accounts
}

// Each story has a node that is out of date. It ends well by the printed steps and those of the manual.
func TestE2EOutOfDate_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	for name, story := range map[string]func(*rollbackStory){
		"clients leave an old copy":    (*rollbackStory).leaveOldCopy,
		"a watch saw an old copy":      (*rollbackStory).watchOldCopy,
		"restarts of the only machine": (*rollbackStory).restartOnlyMachine,
		"the only machine":             (*rollbackStory).rollBackOnlyMachine,
		"a member starts over":         (*rollbackStory).startOver,
		"the voter's folder is kept":   func(s *rollbackStory) { s.mergeFolders("n1") },
		"the other folder is kept":     func(s *rollbackStory) { s.mergeFolders("n2") },
	} {
		for suffix, hasAccounts := range map[string]bool{" without accounts": false, " with accounts": true} {
			t.Run(name+suffix, func(t *testing.T) {
				s := &rollbackStory{group: newGroup(t, 1), dir: t.TempDir()}
				s.nodes[0].awaitPushKey()
				if hasAccounts {
					s.createAnn()
				}
				story(s)
			})
		}
	}
}

func (s *rollbackStory) createAnn() {
	n := s.nodes[0]
	people := &accounts{group: s.group, all: map[string]string{}}
	code := people.code(n.must(http.StatusOK, "POST", "/v1/people", `{"name":"ann"}`))
	welcome := jsonOf(facts{"code": code, "password": testPassword})
	s.session = sessionCookie(n.must(http.StatusOK, "POST", "/v1/welcome", welcome))
}

// command returns a command line of todo or todod. todo knows the addresses of all nodes.
func (s *rollbackStory) command(words ...string) *exec.Cmd {
	cmd := exec.Command(program(s.t, words[0]), words[1:]...)
	cmd.Dir = s.dir
	cmd.Env = []string{"HOME=" + s.dir, "TODO_SERVER=" + strings.Join(s.addrs(), ","), "TODO_TOKEN=" + s.session}
	return cmd
}

// run runs a line that must succeed, and whose output and standard error together must contain a text.
func (s *rollbackStory) run(line, want string) string {
	s.t.Helper()
	stdout, stderr, code := runCommand(s.t, s.command(strings.Fields(line)...))
	if code != 0 || !strings.Contains(stdout+stderr, want) {
		s.t.Fatalf("%s exited with %d, want 0 and %q:\n%s%s", line, code, want, stdout, stderr)
	}
	return stdout
}

// background starts a line, and returns a function that waits for a text in its output and then returns all of that.
func (s *rollbackStory) background(line string) (await func(text string) string) {
	output, err := os.CreateTemp(s.dir, "output")
	must(s.t, err)
	defer output.Close()
	cmd := s.command(strings.Fields(line)...)
	cmd.Stdout, cmd.Stderr = output, output
	process, err := localnode.StartProcess(cmd, nil)
	must(s.t, err)
	s.t.Cleanup(process.Kill)

	return func(text string) string {
		var printed []byte
		waitFor(s.t, line+" to print "+text, func() error {
			printed, _ = os.ReadFile(output.Name())
			if !strings.Contains(string(printed), text) {
				return errors.New(string(printed))
			}
			return nil
		})
		return string(printed)
	}
}

func (s *rollbackStory) join(id string, flags ...string) *node {
	n := newNode(s.t, id)
	n.start()
	waitReady(s.t, n)
	token := repeatCommand(s.t, "token", "--socket", s.nodes[0].socket())
	wantCommand(s.t, 0, append([]string{"join", token, "--server", n.HTTP}, flags...)...)
	s.nodes = append(s.nodes, n)
	return n
}

// takeImage copies the folder of the node during a restart.
func (n *node) takeImage() (image string) {
	n.terminate()
	image = n.t.TempDir()
	n.copyTo(image)
	n.start()
	waitReady(n.t, n)
	return image
}

// leaveOldCopy starts the first of three nodes from an image of its time alone. Its address is the first that todo tries.
func (s *rollbackStory) leaveOldCopy() {
	n1 := s.nodes[0]
	must(s.t, os.WriteFile(filepath.Join(s.dir, "note.txt"), []byte("a note"), 0o600))
	s.run("todo add home Mow", "")
	s.run("todo attach home 1 note.txt", "")
	s.run("todo put home count 0", "")
	image := n1.takeImage()
	n2 := s.join("n2")
	s.join("n3")
	s.run("todo rm home 1", "") // only the image has the attachment now

	n1.rollBack(image)
	said := n1.awaitOldCopy("n1")
	n2.awaitOldCopy("n1")

	// Reads and watches move on.
	awaitChange := s.background("todo watch home --since 1")
	for count := 1; count <= 2; count++ {
		s.run(fmt.Sprint("todo put home count ", count), "")
		s.run("todo get home count", fmt.Sprint(count))
	}
	awaitChange("removed")

	// The copy's data can still be read and saved.
	s.run("todo get home count --consistency stale", "0")
	s.run("todod backup copy.backup --socket "+n1.socket(), "out of date")
	s.run("todo export --all copy.zip", "out of date")
	s.run("todo export home copy.json --attachments files", "1 attachment in files")

	// The printed steps work after a removal too.
	s.run("todod remove n1 --socket "+n2.socket(), "'todod reset --help'")
	token := n2.runPrinted(said, `'todod (token[^']*)' on n[23]`, "--socket", n2.socket())
	n1.terminate()
	n1.runPrinted(said, `'todod (reset --join) TOKEN' here`, token, "--yes", "--data", n1.Data)
	n1.start()
	waitReady(s.t, n1)
	s.run("todo get home count --server "+n1.HTTP, "2")
}

// mergeFolders rolls a voter back while its non-voter is off, so that both get writes of their own.
// It recovers the node keptID, and brings over the other's to-dos.
func (s *rollbackStory) mergeFolders(keptID string) {
	n1, n2 := s.nodes[0], s.join("n2", "--non-voter")
	s.run("todo add home Both", "")
	image := n1.takeImage()
	s.run("todo put app owner n2", "")
	s.run("todo add home Before", "")
	s.run("todo ls home --server "+n2.HTTP, "Before")
	n2.terminate()

	n1.rollBack(image)
	s.run("todo add home After", "") // it gets the same ID as Before
	s.run("todo put app color blue", "")
	s.run("todo put app owner n1", "")
	n2.start()
	n1.wantExit(73)
	if said := n1.LastLines(1); !strings.Contains(said, "exchange the two machines") {
		s.t.Errorf("the exit offers only one way: %s", said)
	}
	n2.terminate()
	if more := s.countWrites(n1) - s.countWrites(n2); more != 1 {
		s.t.Errorf("recover --show gives n1 %d more writes than n2, want 1", more)
	}

	kept, other := n1, n2
	if keptID == n2.ID {
		kept, other = n2, n1
	}
	s.run("todod recover --yes --data "+kept.Data, "")
	kept.start()
	token := repeatCommand(s.t, "token", "--socket", kept.socket())
	s.run("todod recover --join "+token+" --non-voter --data "+other.Data, "before-recover-1")
	other.start()
	waitReady(s.t, other)

	s.bringOver(other)
	s.run("todo get app color", "blue")
	s.run("todo get app owner", keptID)
	listed := s.run("todo ls home", "")
	for _, title := range []string{"Both", "Before", "After"} {
		if strings.Count(listed, title) != 1 {
			s.t.Errorf("want %s once in the list, got:\n%s", title, listed)
		}
	}
}

// countWrites returns how many writes recover --show finds in the folder of a stopped node.
func (s *rollbackStory) countWrites(n *node) int {
	var shown struct {
		Rev       int
		Unapplied int `json:"unapplied_writes"`
		Skipped   int `json:"skipped_revs"`
	}
	must(s.t, json.Unmarshal([]byte(s.run("todod recover --show -o json --data "+n.Data, "last_write")), &shown))
	return shown.Rev - shown.Skipped + shown.Unapplied
}

// bringOver runs the manual's lines on the old files of a node, with the addresses of the test.
func (s *rollbackStory) bringOver(other *node) {
	trial := newGroup(s.t, 1).nodes[0]
	manual, err := os.ReadFile("../../../deploy/docs/members.md")
	must(s.t, err)
	_, section, _ := strings.Cut(string(manual), "### Bring over")
	section = strings.NewReplacer("127.0.0.1:5456", freeAddr(s.t), "127.0.0.1:7456", freeAddr(s.t),
		"127.0.0.1:5455", trial.HTTP, "n2:5454", other.HTTP).Replace(section)
	lines := regexp.MustCompile(`(?m)^    todod? [^&\n]*`).FindAllString(section, -1)
	recoverCopy, serveCopy, backUp, exportAll, importAll := lines[0], lines[1], lines[2], lines[3], lines[4]

	oldFiles := filepath.Join(other.Data, other.ID, "before-recover-1")
	must(s.t, os.CopyFS(filepath.Join(s.dir, "other", other.ID), os.DirFS(oldFiles)))
	s.run(recoverCopy, "")
	s.background(serveCopy)("became leader")
	s.run(backUp, "")
	s.run("todod restore other.backup --server "+trial.HTTP, "")

	atTrial := *s
	if s.session != "" {
		signIn := jsonOf(facts{"name": "ann", "password": testPassword})
		atTrial.session = sessionCookie(trial.must(http.StatusOK, "POST", "/v1/session", signIn))
	}
	atTrial.run(exportAll, "")
	s.run(importAll, "")
}

// Two watches begin at a node that is then cut off. One knows the other nodes and moves on, and one can only warn.
func TestE2EWatchAtACutOffNode_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	g, cables := newCabledGroup(t, 3)
	s := &rollbackStory{group: g, dir: t.TempDir()}
	n1, n2 := g.nodes[0], g.nodes[1]
	s.createAnn()
	s.run("todo add home Before", "")
	awaitMoving := s.background("todo watch home --since 0")
	awaitStaying := s.background("todo watch home --since 0 --server " + n1.HTTP)
	awaitMoving("Before")
	awaitStaying("Before")

	cables.cut([]*node{n1}, g.others(n1))
	s.run("todo add home After --server "+n2.HTTP, "")
	if printed := awaitMoving("After"); strings.Count(printed, "\n") != 2 {
		t.Errorf("want one line for each of the two changes, got:\n%s", printed)
	}
	awaitStaying("no node is ready")
}
