package consensus

import (
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// maxDescribedBytes ends a description of the log once that many bytes of entries were read. Entries have up to a few MiB.
const maxDescribedBytes = 4 << 20

// LogDescription is this node's Raft state with a part of its log.
type LogDescription struct {
	Role    string // leader, follower or candidate
	Term    uint64
	Vote    string // the candidate that got this node's vote in Term, or ""
	Leader  string // "" if unknown
	First   uint64 // the index of the first entry; Last+1 if a snapshot has replaced all entries
	Last    uint64
	Commit  uint64 // the highest index that this node knows to be committed
	Applied uint64
	Entries []LogEntry // by ascending index, without gaps

	// Shortcut is why this node began the election of Term without waiting for a timeout, such as "the leader n1 is dead".
	// It is "" if the node did not.
	Shortcut string
}

// EntryKind is the kind of a log entry.
type EntryKind string

// The kinds of log entry.
const (
	EntryCommands      EntryKind = "commands"
	EntryNoop          EntryKind = "noop" // the first entry of a leader's term
	EntryConfiguration EntryKind = "configuration"
	EntryOther         EntryKind = "other"
)

// LogEntry describes a log entry. The log holds to-dos, password hashes and tokens, so nothing of a command may be added here.
type LogEntry struct {
	Index, Term   uint64
	Kind          EntryKind
	Voters        []string          // of a configuration, sorted
	Operations    map[todo.Kind]int // how many operations on to-dos of each kind
	OtherCommands int               // how many commands are not on to-dos

	// ClusterCommands counts those of the other commands that the cluster proposes for itself, by name.
	ClusterCommands map[string]int
}

// clusterCommandNames names the types of command that the cluster proposes for itself. The API has these names.
var clusterCommandNames = map[machine.Type]string{
	fsm.TypeTerm:     "term",
	fsm.TypeSession:  "session",
	fsm.TypeMember:   "member",
	fsm.TypeVersion:  "version",
	fsm.TypeSecret:   "secret",
	machine.TypeMark: "mark",
	fsm.TypeSweep:    "sweep",
	fsm.TypePurge:    "purge",
}

// DescribeLog describes up to limit entries that begin at the index from, or the last ones if from is 0. It returns fewer
// entries if they exceed maxDescribedBytes. It needs no leader.
func (g *Group) DescribeLog(from uint64, limit int) LogDescription {
	desc := LogDescription{Role: strings.ToLower(g.raft.State().String()), Leader: g.LeaderID()}
	desc.Term, desc.Vote = g.logs.CurrentVote()
	desc.Shortcut = g.shortcutTo(desc.Term)

	// The commit index is read before the entries, so none that is replaced meanwhile counts as committed.
	// Raft's own is 0 after a start, and does not rise with a snapshot.
	desc.Applied, _ = g.replica.Applied()
	desc.Commit = max(g.raft.CommitIndex(), desc.Applied)
	desc.First, desc.Last = g.logBounds()

	backwards := from == 0
	index := max(from, desc.First)
	if backwards {
		index = desc.Last
	}
	for size := 0; desc.First <= index && index <= desc.Last && len(desc.Entries) < limit && size < maxDescribedBytes; {
		var entry raft.Log
		if g.logs.GetLog(index, &entry) != nil {
			break // it was deleted meanwhile; the log itself reports damage
		}
		size += len(entry.Data)
		desc.Entries = append(desc.Entries, describeEntry(&entry))
		if backwards {
			index--
		} else {
			index++
		}
	}
	if backwards {
		slices.Reverse(desc.Entries)
	}
	return desc
}

// logBounds returns LogDescription.First and LogDescription.Last.
func (g *Group) logBounds() (first, last uint64) {
	applied, _ := g.replica.Applied()
	first, _ = g.logs.FirstIndex() // the log itself reports errors
	last, _ = g.logs.LastIndex()
	if first == 0 || last < applied {
		return applied + 1, applied
	}
	return first, last
}

// describeEntry summarizes a log entry for an operator, without any content of its commands.
func describeEntry(entry *raft.Log) LogEntry {
	desc := LogEntry{Index: entry.Index, Term: entry.Term, Kind: EntryOther}
	switch entry.Type {
	case raft.LogNoop:
		desc.Kind = EntryNoop
	case raft.LogConfiguration:
		desc.Kind = EntryConfiguration
		desc.Voters = idsOf(voters(raft.DecodeConfiguration(entry.Data)))
		slices.Sort(desc.Voters)
	case raft.LogCommand:
		if _, commands, err := machine.DecodeLogEntry(entry.Data); err == nil {
			desc.Kind = EntryCommands
			desc.Operations, desc.OtherCommands = countOperations(commands)
			desc.ClusterCommands = countClusterCommands(commands)
		}
	}
	return desc
}

// countClusterCommands counts the commands that clusterCommandNames has, by name.
func countClusterCommands(commands []machine.Command) map[string]int {
	counts := map[string]int{}
	for _, c := range commands {
		if name, found := clusterCommandNames[c.Type]; found {
			counts[name]++
		}
	}
	return counts
}

// countOperations counts the operations on to-dos by kind. others counts the commands of any other type, and those
// that cannot be decoded.
func countOperations(commands []machine.Command) (operations map[todo.Kind]int, others int) {
	operations = map[todo.Kind]int{}
	for _, c := range commands {
		var decoded todo.Command
		if c.Type == fsm.TypeTodo {
			decoded, _ = fsm.DecodeTodo(c.Payload)
		}
		if len(decoded.Ops) == 0 {
			others++
		}
		for i := range decoded.Ops {
			operations[decoded.Ops[i].Kind]++
		}
	}
	return operations, others
}
