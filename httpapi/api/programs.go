package api

import (
	"context"
	"net/url"
)

// NewProgram is the body of POST /v1/programs.
type NewProgram struct {
	Name        string `json:"name"`
	DisplayName string `json:"display_name,omitempty"`
}

// RoleProgram is the Person.Role of a program's account, which never signs in.
const RoleProgram = "program"

// ReasonIsProgram is the Problem.Reason of a CodeConflict for a request that treats a program's account as a person's.
const ReasonIsProgram = "is_program"

// AddProgram creates an account for a program. It needs cluster version 9, and an earlier account of a person.
func (c *Client) AddProgram(ctx context.Context, p NewProgram) (out Person, err error) {
	err = c.post(ctx, "/v1/programs", p, &out)
	return out, err
}

// NewProgramToken makes a token for a program's account. It requires the admin socket.
func (c *Client) NewProgramToken(ctx context.Context, program string, t NewCredential) (out Token, err error) {
	err = c.post(ctx, programTokensPath(program), t, &out)
	return out, err
}

// ProgramTokens returns the tokens of a program's account. EndToken ends one of them.
func (c *Client) ProgramTokens(ctx context.Context, program string) (Credentials, error) {
	return get[Credentials](ctx, c, programTokensPath(program))
}

// EndProgramTokens ends all tokens of a program's account.
func (c *Client) EndProgramTokens(ctx context.Context, program string) error {
	return c.delete(ctx, programTokensPath(program))
}

func programTokensPath(program string) string {
	return "/v1/programs/" + url.PathEscape(program) + "/tokens"
}
