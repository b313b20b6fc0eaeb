package main

import (
	"fmt"
	"os"

	"todod/httpapi/api"
)

// tokenVariable names the variable whose token replaces the saved login. There is no flag, because others can see a command line.
const tokenVariable = "TODO_TOKEN"

// getenv is os.Getenv, except that it returns a space if tokenVariable is set but empty. 'todo mcp' refuses a blank token.
func getenv(name string) string {
	value, set := os.LookupEnv(name)
	if set && value == "" && name == tokenVariable {
		return " "
	}
	return value
}

// signInAdvice adds what to do to an error with api.CodeSignedOut.
func (a *app) signInAdvice(err error) error {
	if e := api.AsError(err); e != nil && a.Token != "" {
		refused := *e
		refused.Detail = "the token in " + tokenVariable + " is wrong or has ended: make a new one with 'todo token', or unset the variable"
		return &refused
	}
	return fmt.Errorf("%w: 'todo login' does that", err)
}
