package accounts

import (
	"errors"
	"net/http"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/openapi"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/web"
	"todod/server"
)

var programInPath = openapi.Words{"id": {
	Description: "The name of a program's account.",
	MinLength:   1,
	MaxLength:   todo.MaxPersonName,
	Examples:    []any{"billing"},
}}

var ProgramRoutes = []web.Route{
	{Method: http.MethodPost, Path: "/v1/programs", Serve: web.Accept(postProgram), About: web.About{
		ID:   "addProgram",
		Who:  web.Admin,
		Does: "Make an account for a program",
		More: "It never signs in, and is never an admin, an assignee or the first account. " +
			"Lists are shared with it as with a person, and `/v1/people` lists, renames and ends it. It needs cluster version 9.",
		How:   web.Forwarded,
		Body:  api.NewProgram{Name: "billing"},
		Gives: api.Person{Name: "billing", Role: api.RoleProgram, Since: web.ExampleTime},
		Fails: []api.Code{api.CodeConflict},
	}},
	{Method: http.MethodGet, Path: "/v1/programs/{id}/tokens", Serve: getProgramTokens, Params: web.ReadParams, About: web.About{
		ID:    "listProgramTokens",
		Who:   web.Admin,
		Does:  "Read the tokens of a program's account",
		More:  "To end one of them, send its id to `DELETE /v1/tokens/{id}`.",
		How:   web.Reads,
		Words: programInPath,
		Gives: api.Credentials{Tokens: []api.Credential{phone}},
		Fails: []api.Code{api.CodeNotFound, api.CodeConflict},
	}},
	{Method: http.MethodPost, Path: "/v1/programs/{id}/tokens", Serve: web.Accept(postProgramToken), About: web.About{
		ID:    "newProgramToken",
		Who:   web.Admin,
		Does:  "Make a token for a program's account",
		More:  "`todod user token` calls this. It works through the node's admin socket alone.",
		How:   web.Forwarded,
		Words: programInPath,
		Body:  api.NewCredential{Name: "billing", ReadOnly: true, Lists: []string{"ann/app"}},
		Gives: api.Token{Token: "tdd_mfrggzdfmy2tqnrzgezdgnbvgyqk4x7a", ID: phone.ID},
		Fails: []api.Code{api.CodeNotFound, api.CodeConflict},
	}},
	{Method: http.MethodDelete, Path: "/v1/programs/{id}/tokens", Serve: web.Accept(deleteProgramTokens), About: web.About{
		ID:    "endProgramTokens",
		Who:   web.Admin,
		Does:  "End all tokens of a program's account",
		How:   web.Forwarded,
		Words: programInPath,
		Fails: []api.Code{api.CodeNotFound, api.CodeConflict},
	}},
}

var ProgramWords = openapi.Words{
	"Share.program":   {Type: web.Truth, Description: "The account is a program's, which cannot be assigned to-dos."},
	"NewProgram.name": {Description: "One word without / and :. Case does not matter.", MinLength: 1, MaxLength: todo.MaxPersonName},
}

// postProgram creates an account that never signs in.
func postProgram(req *web.Request, in *api.NewProgram) (out api.Person, err error) {
	name, err := todo.PersonName(in.Name)
	if err != nil {
		return out, &todo.Invalid{Field: "name", Reason: err.(*todo.Invalid).Reason}
	}
	program := fsm.Person{ID: fsm.NewID(), Name: name, Role: fsm.Program}

	dir, err := directoryOf(req)
	if err != nil {
		return out, err
	}
	if err := dir.checkAccountName(program.ID, name); err != nil {
		return out, err
	}
	setName, err := dir.displayNameCommand(program.ID, in.DisplayName)
	if err != nil {
		return out, err
	}

	res, err := req.ChangeAccounts(fsm.SetPerson{Person: program}, req.Principal)
	if err != nil {
		return out, err
	}
	if setName.Name != "" {
		_, err = req.ChangeAccounts(setName, req.Principal)
	}
	return api.Person{Name: name, Role: api.RoleProgram, Since: time.UnixMilli(res.Time).UTC(), DisplayName: setName.Name}, err
}

// getProgramTokens lists the tokens of the program in the path.
func getProgramTokens(req *web.Request) error {
	name, err := nameInPath(req)
	if err != nil {
		return err
	}
	return web.ViewHandler(func(_ *web.Request, view *server.Reading) (api.Credentials, error) {
		account, _ := view.PersonNamed(name)
		if err := checkIsProgram(account); err != nil {
			return api.Credentials{}, err
		}
		return credentialsOf(view, account.ID), nil
	})(req)
}

// postProgramToken creates a token for the program in the path.
func postProgramToken(req *web.Request, in *api.NewCredential) (out api.Token, err error) {
	if !web.FromAdminSocket(req.HTTP) {
		return out, problem.New(api.CodeForbidden,
			"this works only on a machine of the cluster: run 'todod user token' there, as root and without --server")
	}
	program, err := programOfPath(req)
	if err != nil {
		return out, err
	}
	if in.Purpose != "" {
		return out, &todo.Invalid{Field: "purpose", Reason: "must be left out, because only an admin's token reads backups or metrics"}
	}

	out, err = storeToken(req, program.ID, in)
	refusal, refused := errors.AsType[*problem.Error](err)
	switch {
	case refused && refusal.Reason == problem.Refusal(todo.NoList).Reason:
		refusal.Detail = "a list is missing, or not shared with " + program.Name + ": let its owner run 'todo share LIST " + program.Name + "'"
	case refused && refusal.Reason == problem.Refusal(fsm.TokensFull).Reason:
		refusal.Detail = program.Name + " has 100 tokens already: see them with 'todod user tokens " + program.Name + "', and end one"
	}
	return out, err
}

// deleteProgramTokens revokes all tokens of the program in the path.
func deleteProgramTokens(req *web.Request, _ *web.Nothing) (none web.Nothing, err error) {
	program, err := programOfPath(req)
	if err != nil {
		return none, err
	}
	_, err = req.ChangeAccounts(fsm.SignOut{Person: program.ID}, req.Principal)
	return none, err
}

// programOfPath returns the account that the path names. It fails unless that is a program's.
func programOfPath(req *web.Request) (fsm.Person, error) {
	name, err := nameInPath(req)
	if err != nil {
		return fsm.Person{}, err
	}
	account, err := personNamed(req, name)
	if err != nil {
		return account, err
	}
	return account, checkIsProgram(account)
}

// checkIsProgram refuses an account that is missing, removed or a person's.
func checkIsProgram(account fsm.Person) error {
	switch {
	case account.ID == "" || account.Role == fsm.Dismissed:
		missing := problem.Refusal(fsm.NoPerson)
		missing.Detail = "no program has that name: make its account with 'todod user add NAME --program'"
		return missing
	case account.Role != fsm.Program:
		return problem.New(api.CodeConflict,
			"%s is a person, who makes tokens with 'todo token': for a program, run 'todod user add NAME --program'", account.Name)
	}
	return nil
}
