package main

import (
	"cmp"
	"os"

	"todod/cmd/internal/cli"
)

// getenv is os.Getenv, except that it returns a space if cli.TokenVariable is set but empty. 'todo mcp' refuses a blank
// token.
func getenv(name string) string {
	value, set := os.LookupEnv(name)
	if set && value == "" && name == cli.TokenVariable {
		return " "
	}
	return value
}

// withOldKeyVariable returns an environment in which TODO_KEY sets app.IdempotencyFlag too.
func withOldKeyVariable(env func(string) string) func(string) string {
	return func(name string) string {
		if name == "TODO_IDEMPOTENCY_KEY" {
			return cmp.Or(env(name), env("TODO_KEY"))
		}
		return env(name)
	}
}
