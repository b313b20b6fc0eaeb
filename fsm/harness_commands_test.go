package fsm

import (
	"time"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// todoCommand returns a command without a principal. Several operations form a batch.
func todoCommand(ops ...todo.Op) *machine.Command {
	return new(TodoCommand(&todo.Command{Ops: ops, Batch: len(ops) > 1}))
}

// addCommand returns the command for addOp.
func addCommand(list, title string) *machine.Command { return todoCommand(addOp(list, title)) }

// sessionCommand returns the command that opens a client session for one boot of a node.
func sessionCommand(node, boot string) *machine.Command {
	return &machine.Command{Type: TypeSession, Version: 1, Payload: Session{node, boot}.Encode()}
}

// memberCommand returns the command that records a change of a cluster member.
func memberCommand(m Member) *machine.Command {
	return &machine.Command{Type: TypeMember, Version: 1, Payload: m.Encode()}
}

// joinTokenCommand returns the command that stores a join token for a number of nodes, with the hash "h-" + id.
// replace is the removed member whose ID a new node may take, or "".
func joinTokenCommand(id string, lasts time.Duration, nodes uint64, replace string) *machine.Command {
	token := JoinToken{ID: id, Hash: "h-" + id, End: lasts.Milliseconds(), Nodes: nodes, Replace: replace}
	return &machine.Command{Type: TypeToken, Version: 1, Payload: token.Encode()}
}

// versionCommand returns the command that raises the cluster version.
func versionCommand(clusterVersion uint64) *machine.Command {
	return &machine.Command{Type: TypeVersion, Version: 1, Payload: Version{clusterVersion}.Encode()}
}

// markCommand returns the command at which nodes compare their hashes. It changes no list.
func markCommand() *machine.Command { return &machine.Command{Type: machine.TypeMark, Version: 1} }

// sweepCommand returns the command for one step of background cleanup, limited to a number of rows.
func sweepCommand(rows uint64) *machine.Command {
	return &machine.Command{Type: TypeSweep, Version: 1, Payload: Sweep{Rows: rows}.Encode()}
}

// purgeCommand returns the command that deletes expired trash and history, limited to a number of rows.
func purgeCommand(rows uint64) *machine.Command {
	return &machine.Command{Type: TypePurge, Version: 1, Payload: Purge{rows}.Encode()}
}

// numbered gives c a number in a client session, and returns c. low is the session's lowest unanswered number.
func numbered(c *machine.Command, session, number, low uint64) *machine.Command {
	c.Session, c.Number, c.Low = session, number, low
	return c
}

// keyed gives c an idempotency key, and returns c.
func keyed(c *machine.Command, key string) *machine.Command {
	c.Key = key
	return c
}
