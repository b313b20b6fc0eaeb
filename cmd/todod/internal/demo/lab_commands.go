package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/logtable"
	"todod/httpapi/api"
)

const (
	maxLine    = 200 // bytes of a command
	putSeconds = 5   // how long a node may try to commit a put
	cutSeconds = 2   // the same for cut --put, which always waits that long
	logRows    = 8   // the entries that the command log prints
)

// holdWait is how long snapshot waits for a leader to notice that a follower has caught up, and to release its log.
const holdWait = 3 * time.Second

const labHelp = `put NODE KEY          write a key through a node
get NODE KEY [stale]  read a key; with stale, the node reads its own copy and asks nobody
log                   print the last entries of all logs, and the list processes at the leader
kill NODE             kill a node, as kill -9 does
start [NODE]          start a node again; by default the one that was killed last
freeze NODE           suspend a node, as kill -STOP does
thaw NODE             let a frozen node run again
cut NODE [--put KEY]  cut a node off from the others; with --put, just after the leader has stored a put
heal                  connect all nodes again
snapshot NODE         make a node take a snapshot, and cut its log to one entry
join                  add a fourth or a fifth node
help                  print this list
quit                  stop the nodes, and delete their files
NODE is a name such as n2, or leader, or follower. kill, start and thaw also take all.`

// labCommand is a command of the lab.
type labCommand struct {
	usage string
	// args matches the words after the name. Its groups are the arguments of run.
	args *regexp.Regexp
	run  func(s *step, args []string) error
}

func takes(pattern string) *regexp.Regexp { return regexp.MustCompile("^(?:" + pattern + ")$") }

var labCommands = map[string]labCommand{
	"put":      {"put NODE KEY, with one word as the key", takes(`(\S+) (\S+)`), (*step).put},
	"get":      {"get NODE KEY, or get NODE KEY stale", takes(`(\S+) (\S+)( stale)?`), (*step).get},
	"log":      {"log", takes(``), (*step).log},
	"kill":     {"kill NODE, or kill all", takes(`(\S+)`), (*step).kill},
	"start":    {"start, start NODE, or start all", takes(`(\S*)`), (*step).start},
	"freeze":   {"freeze NODE", takes(`(\S+)`), (*step).freeze},
	"thaw":     {"thaw NODE, or thaw all", takes(`(\S+)`), (*step).thaw},
	"cut":      {"cut NODE, or cut leader --put KEY", takes(`(\S+)(?: --put (\S+))?`), (*step).cut},
	"heal":     {"heal", takes(``), (*step).heal},
	"snapshot": {"snapshot NODE", takes(`(\S+)`), (*step).snapshot},
	"join":     {"join", takes(``), (*step).join},
	"help":     {"help", takes(``), (*step).help},
	"quit":     {"quit alone, in the terminal", takes(``), nil}, // the terminal takes a plain quit itself
}

// step is one run of a command.
type step struct {
	*lab
	ctx           context.Context
	before, after cluster  // after is set by awaitSettled
	answer        []string // lines
}

// do parses and runs one line of the lab's commands, and returns the text for the student. A blank line or a comment
// gives "". Concurrent calls run one after the other.
func (l *lab) do(ctx context.Context, line string) string {
	words := strings.Fields(line)
	if len(words) > 0 && strings.HasPrefix(words[0], "#") { // a comment
		return ""
	}
	if len(line) > maxLine {
		return fmt.Sprintf("A command has at most %d characters: type help to see them all.", maxLine)
	}
	if len(words) == 0 {
		return ""
	}
	command, known := labCommands[words[0]]
	if !known {
		return cli.Safe(fmt.Sprintf("There is no command %q: type help to see them all.", words[0]))
	}
	args := command.args.FindStringSubmatch(strings.Join(words[1:], " "))
	if args == nil || command.run == nil { // the arguments do not fit, or the caller handles the command, as with quit
		return "Type " + command.usage + "."
	}

	select {
	case l.commandLock <- struct{}{}:
		defer func() { <-l.commandLock }()
	case <-ctx.Done():
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	s := &step{lab: l, ctx: ctx, before: l.readLogs(ctx)}
	if err := command.run(s, args[1:]); err != nil {
		s.say("%s.", cli.Safe(sentence(err.Error())))
	}
	return strings.Join(s.answer, "\n")
}

func (s *step) say(format string, args ...any) {
	s.answer = append(s.answer, fmt.Sprintf(format, args...))
}

// awaitSettled waits until the nodes have settled.
func (s *step) awaitSettled() (err error) {
	s.after, err = s.settle(s.ctx)
	return err
}

// resolve returns the node that a command's argument names: an ID such as "n2", "leader", or "follower" for the last
// connected follower. Roles are those from before the command.
func (s *step) resolve(word string) (*labNode, error) {
	leader, hasLeader := s.before.leader()
	followers := s.before.names(func(n nodeStatus) bool { return n.connected() && n.id != leader.id })
	switch {
	case s.before.statusOf(word).removed:
		return nil, fmt.Errorf("%s was removed from the cluster, and cannot return: name another node", word)
	case s.node(word) != nil:
		return s.node(word), nil
	case word != "leader" && word != "follower":
		return nil, fmt.Errorf("there is no node %q: name one of n1 to n%d, or leader, or follower", word, len(s.before))
	case !hasLeader:
		return nil, fmt.Errorf("no node leads now, so there is no %s: name one of n1 to n%d", word, len(s.before))
	case word == "leader":
		return s.node(leader.id), nil
	case followers == nil:
		return nil, errors.New("the leader has no follower now: start or thaw a node, or type heal")
	}
	return s.node(followers[len(followers)-1]), nil
}

// resolveAwake is resolve for a node that must run, and must not be frozen.
func (s *step) resolveAwake(word string) (*labNode, error) {
	n, err := s.resolve(word)
	switch {
	case err != nil:
		return nil, err
	case !n.status().running:
		return nil, fmt.Errorf("%s does not run: type start %[1]s first", n.ID)
	case n.status().frozen:
		return nil, fmt.Errorf("%s is frozen: type thaw %[1]s first", n.ID)
	}
	return n, nil
}

var validKey = regexp.MustCompile(`^[\pL\d][\pL\d_-]{0,19}$`)

func checkKey(key string) error {
	if !validKey.MatchString(key) {
		return errors.New("a key in the lab is one word of up to 20 letters and digits, such as milk")
	}
	return nil
}

func (s *step) help([]string) error {
	s.say("%s", labHelp)
	return nil
}

func (s *step) log([]string) error {
	var table strings.Builder
	columns := s.before.columns()
	err := logtable.Print(&table, columns, logtable.Indexes(columns, 0, logRows), s.kind)
	s.say("%s", strings.TrimSuffix(table.String(), "\n"))
	if registry, found := s.registry(s.ctx, s.before); found {
		s.say("List processes at the leader %s: %s.", registry.Leader, processesText(registry))
	}
	return err
}

func (s *step) put(args []string) error {
	key := args[1]
	n, err := s.resolveAwake(args[0])
	if err = cmp.Or(err, checkKey(key)); err != nil {
		return err
	}
	res, err := n.put(s.ctx, key, putSeconds)
	if err = cmp.Or(err, s.awaitSettled()); err != nil {
		return err
	}
	s.tellPut(n.ID, key, res)
	s.tellChanges()
	return nil
}

// get runs the lab command "get NODE KEY [stale]", which reads a key and explains how current the answer is.
func (s *step) get(args []string) error {
	key := args[1]
	stale := args[2] != ""
	n, err := s.resolveAwake(args[0])
	if err = cmp.Or(err, checkKey(key)); err != nil {
		return err
	}
	level := "linearizable"
	if stale {
		level = "stale"
	}
	res, err := n.get(s.ctx, key, level)
	if err != nil {
		return err
	}

	outcome := fmt.Sprintf("%s has %s.", n.ID, key)
	if res.status == http.StatusNotFound {
		outcome = fmt.Sprintf("%s does not have %s.", n.ID, key)
	}
	switch {
	case res.status != http.StatusOK && res.status != http.StatusNotFound:
		s.tellRefusal(n.ID, res)
	case stale:
		applied := n.readLog(s.ctx).log.Applied
		s.say("%s It asked nobody, and read its own copy, to which it has applied the entries up to %d.", outcome, applied)
	default:
		s.say("%s A majority confirmed the leader first, so the answer is current.", outcome)
	}
	return nil
}

// cut runs the lab command "cut NODE [--put KEY]", which disconnects a node from its peers. args are NODE and KEY.
func (s *step) cut(args []string) error {
	n, err := s.resolveAwake(args[0])
	if err != nil {
		return err
	}
	if n.status().cut {
		return fmt.Errorf("%s is cut off already: type heal to connect it again", n.ID)
	}
	if key := args[1]; key != "" {
		return s.cutAtPut(n, key)
	}
	if _, err := n.send(orderCut); err != nil {
		return err
	}
	n.update(func(status *nodeStatus) { status.cut = true })
	s.say("%s is cut off.", n.ID)
	return s.settleAndReport()
}

// cutAtPut puts a key at the leader n, and cuts n off after it has stored the entry but before it sends it. That leaves
// the leader with an entry that no other node has.
func (s *step) cutAtPut(n *labNode, key string) error {
	if leader, _ := s.before.leader(); leader.id != n.ID {
		return fmt.Errorf("only the leader stores a put first, and %s does not lead: type cut leader --put KEY", n.ID)
	}
	if err := checkKey(key); err != nil {
		return err
	}
	if _, err := n.send(orderCutAtPut); err != nil {
		return err
	}
	n.update(func(status *nodeStatus) { status.cut = true })
	res, putErr := n.put(s.ctx, key, cutSeconds)
	_, cutErr := n.send(orderCut) // a refused put has not triggered the cut, so cut in any case
	if err := cmp.Or(putErr, cutErr, s.awaitSettled()); err != nil {
		return err
	}
	s.say("%s is cut off.", n.ID)
	s.tellPut(n.ID, key, res)
	s.tellChanges()
	return nil
}

// heal runs the lab command "heal", which reconnects all nodes that are cut off.
func (s *step) heal([]string) error {
	cutIDs := s.before.names(func(n nodeStatus) bool { return n.cut && !n.removed })
	if cutIDs == nil {
		return errors.New("no node is cut off, so there is nothing to heal")
	}
	for _, id := range cutIDs {
		n := s.node(id)
		n.update(func(status *nodeStatus) { status.cut = false })
		if !n.status().awake() { // start and thaw connect it
			continue
		}
		if _, err := n.send(orderHeal); err != nil {
			return err
		}
	}
	s.say("The network reaches %s again.", joinAnd(cutIDs))
	return s.settleAndReport()
}

// snapshot runs the lab command "snapshot NODE". The node takes a snapshot and truncates its log. The answer names the
// members that can now catch up only by that snapshot.
func (s *step) snapshot(args []string) error {
	n, err := s.resolveAwake(args[0])
	if err != nil {
		return err
	}
	taken, err := n.admin.TakeSnapshot(s.ctx)
	// A leader refuses with a conflict while it keeps its log for a follower that catches up.
	for deadline := time.Now().Add(holdWait); errors.Is(err, api.CodeConflict) && time.Now().Before(deadline); {
		cli.Sleep(s.ctx, settlePause)
		taken, err = n.admin.TakeSnapshot(s.ctx)
	}
	if err != nil {
		return fmt.Errorf("%s took no snapshot: %w", n.ID, err)
	}
	// Behind lists the members that need the snapshot, as far as the node knows. The lab reads each member's log itself,
	// also that of one which is cut off, so correct the list with that.
	for i := range taken.Behind {
		member := &taken.Behind[i]
		member.LastIndex = s.before.statusOf(member.ID).log.LastIndex
		member.Answers = true
	}
	taken.Behind = slices.DeleteFunc(taken.Behind, func(m api.MemberBehind) bool {
		return m.LastIndex >= min(taken.FirstIndex, taken.Index) // the remaining log is enough for this member
	})
	s.answer = logtable.SnapshotSentences(taken)
	return nil
}

// join runs the lab command "join", which adds a node to the cluster and reports the new majority.
func (s *step) join([]string) error {
	if len(s.before) == maxNodes {
		return fmt.Errorf("the lab starts at most %d nodes", maxNodes)
	}
	leader, found := s.before.leader()
	if !found || len(s.before.names(nodeStatus.connected)) < s.before.voters() {
		return errors.New("in the lab a node joins only while all others follow a leader: start, thaw or heal them first")
	}
	n, err := s.addNode(s.ctx, s.node(leader.id))
	if err = cmp.Or(err, s.awaitSettled()); err != nil {
		return err
	}
	s.say("%s has joined at http://%s. It got the data first, and then its vote.", n.ID, n.HTTP)
	s.say("A majority is now %d of %d nodes.", s.after.majority(), s.after.voters())
	s.tellChanges()
	return nil
}

func (s *step) settleAndReport() error {
	if err := s.awaitSettled(); err != nil {
		return err
	}
	s.tellChanges()
	return nil
}
