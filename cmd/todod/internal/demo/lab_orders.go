package demo

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"slices"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/server"
	"todod/server/events"
)

// order is a line that the lab writes to the standard input of a node. The node answers with a reply on its standard output.
type order string

const (
	orderCut         order = "cut"
	orderCutAtPut    order = "cut-at-put" // cut when the log gets its next put, before that entry leaves the node
	orderHeal        order = "heal"
	orderOpenSession order = "open-session"
	orderEvents      order = "events"   // reply with the events since the last such order
	orderShortcut    order = "shortcut" // reply with the node's term, and why it began that term's election early
)

// reply is one line of JSON.
type reply struct {
	Error    string
	Events   []events.Event
	Term     uint64
	Shortcut string
}

// Obey runs inside a node of the lab. It reads one order a line from in, applies it to the network or the node, and
// writes a JSON reply to out. It returns when in ends or a reply cannot be written.
func (n *Network) Obey(node *server.Node, in io.Reader, out io.Writer) {
	var lastEventSeq uint64 // the number of the last event in a reply
	for lines := bufio.NewScanner(in); lines.Scan(); {
		var r reply
		var err error
		switch order(lines.Text()) {
		case orderCut:
			n.cut()
		case orderCutAtPut:
			err = n.cutAtPut(node)
		case orderHeal:
			n.heal()
		case orderOpenSession:
			err = node.OpenSession(context.Background())
		case orderEvents:
			if node.LastEvent() > lastEventSeq { // else Events would wait
				r.Events, err = node.Events(context.Background(), lastEventSeq)
			}
		case orderShortcut:
			var log server.LogDescription
			log, err = node.DescribeLog(0, 0)
			r.Term, r.Shortcut = log.Term, log.Shortcut
		default:
			r.Error = "unknown order"
		}

		if err != nil {
			r.Error = err.Error()
		}
		for _, e := range r.Events {
			lastEventSeq = e.Seq
		}
		if json.NewEncoder(out).Encode(r) != nil {
			return
		}
	}
}

// cutAtPut relies on the order in which a leader of the lab works: it stores an entry, and only then sends it.
func (n *Network) cutAtPut(node *server.Node) error {
	before, err := node.DescribeLog(0, 0)
	if err != nil {
		return err
	}
	n.cutWhen(func() bool {
		now, _ := node.DescribeLog(before.Last+1, api.MaxLogEntries) // a node that stops has no entries
		return slices.ContainsFunc(now.Entries, func(e server.LogEntry) bool { return e.Operations[todo.Put] > 0 })
	})
	return nil
}
