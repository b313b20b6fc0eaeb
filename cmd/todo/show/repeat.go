package show

import (
	"todod/cmd/internal/cli"
	"todod/fsm/todo/quick"
)

// Repeat formats a repeat rule in the words that users type. It returns an unusual rule as it is.
func Repeat(rule, from string) string { return cli.Safe(quick.Words(rule, from)) }
