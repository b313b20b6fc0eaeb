package httpapi

import (
	"encoding/hex"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/signin"
	"todod/server"
)

const (
	tokenIdle    = 180 * 24 * time.Hour // idle timeout of a token without an expiry date
	maxTokenDays = 3650
	maxTokenName = 100
	maxOfLists   = 100
)

// credentialID identifies a session or token for people. The stored hash itself is never sent.
func credentialID(c *fsm.Credential) string {
	return hex.EncodeToString([]byte(fsm.HashSecret(c.Hash)))[:16]
}

// getTokens lists the caller's sessions and tokens.
var getTokens = view(func(_ *request, r *server.Reading) (api.Credentials, error) {
	out := api.Credentials{Tokens: []api.Credential{}}
	who, by := r.Who()
	for _, c := range r.Credentials(who.ID) {
		one := api.Credential{ID: credentialID(&c), Name: c.Name, Token: c.Token, ReadOnly: c.ReadOnly, Lists: c.Lists,
			Since: time.UnixMilli(c.Since).UTC(), Used: time.UnixMilli(c.Used).UTC(), Current: c.Hash == by.Hash}
		if c.End != 0 {
			ends := time.UnixMilli(c.End).UTC()
			one.Ends = &ends
		}
		out.Tokens = append(out.Tokens, one)
	}
	return out, nil
})

// postCredential creates an API token for the caller.
func postCredential(req *request, in *api.NewCredential) (out api.Token, err error) {
	who, err := req.caller()
	if err != nil {
		return out, err
	}
	switch {
	case who.ID == "":
		return out, problem.New(api.CodeForbidden, "a token belongs to a person: sign in as one")
	case in.Name == "" || len(in.Name) > maxTokenName:
		return out, &todo.Invalid{Field: "name", Reason: "must be 1 to 100 bytes long: say which program or device gets the token"}
	case in.Days < 0 || in.Days > maxTokenDays:
		return out, &todo.Invalid{Field: "days", Reason: "must be from 1 to 3650"}
	case in.Lists != nil && len(in.Lists) == 0:
		return out, &todo.Invalid{Field: "lists", Reason: "must name a list: leave it out for a token that may use all"}
	case len(in.Lists) > maxOfLists:
		return out, &todo.Invalid{Field: "lists", Reason: "must be at most 100"}
	}
	token := signin.NewToken()
	c := fsm.Credential{Hash: fsm.HashSecret(token), Person: who.ID, Name: in.Name, Token: true, ReadOnly: in.ReadOnly, Lists: in.Lists, End: (time.Duration(in.Days) * 24 * time.Hour).Milliseconds()}
	if in.Days == 0 {
		c.Idle = tokenIdle.Milliseconds()
	}
	_, err = req.changeAccounts(fsm.SignIn{Credential: c}, req.principal)
	return api.Token{Token: token}, err
}

// deleteCredential revokes one of the caller's sessions or tokens.
func deleteCredential(req *request, _ *nothing) (none nothing, err error) {
	ctx, cancel := req.bounded()
	defer cancel()
	r, err := req.open(ctx, server.ReadOptions{Level: server.Linearizable})
	if err != nil {
		return none, err
	}
	who, _ := r.Who()
	all := r.Credentials(who.ID)
	r.Close()
	for _, c := range all {
		if credentialID(&c) == req.vars.id {
			_, err = req.changeAccounts(fsm.SignOut{Hash: c.Hash}, req.principal)
			return none, err
		}
	}
	return none, problem.New(api.CodeNotFound, "you have no session or token with that id")
}

// caller returns the person who sent the request.
func (req *request) caller() (p fsm.Person, err error) {
	ctx, cancel := req.bounded()
	defer cancel()
	r, err := req.open(ctx, server.ReadOptions{Level: server.Stale})
	if err != nil {
		return p, err
	}
	defer r.Close()
	if !r.HasAccounts() {
		return p, errNoAccounts
	}
	p, _ = r.Who()
	return p, nil
}
