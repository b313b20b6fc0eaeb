//go:build next

package fsm

import (
	"strings"

	"todod/fsm/todo"
)

// With -tags next this file simulates the next release, for tests with two releases in one cluster. That release knows one
// more format: a command that adds a title beginning with "next:" has version 2, which is version 1 and one more byte.

// MaxVersion is the highest version of a cluster that this program can belong to.
const MaxVersion = 2

var testTodo = []uint64{2}

// TodoCommand returns a command on lists, without session or key, in the lowest version that can express it.
func TodoCommand(cmd *todo.Command) Command {
	c := Command{Type: TypeTodo, Version: 1, Payload: EncodeTodo(cmd)}
	for i := range cmd.Ops {
		if strings.HasPrefix(cmd.Ops[i].Fields.Title, "next:") {
			c.Version, c.Payload = 2, append(EncodeTodo(cmd), 'n')
			break
		}
	}
	return c
}

func (c *Command) decodeTodo() (todo.Command, error) {
	payload := c.Payload
	if c.Version == 2 {
		if len(payload) == 0 || payload[len(payload)-1] != 'n' {
			return todo.Command{}, ErrDamaged
		}
		return DecodeTodo(payload[:len(payload)-1])
	}
	return DecodeTodo(payload)
}
