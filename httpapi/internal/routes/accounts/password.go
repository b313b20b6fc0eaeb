package accounts

import (
	"net/http"
	"slices"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/openapi"
	"todod/httpapi/internal/signin"
	"todod/httpapi/internal/web"
	"todod/server"
)

var exampleGrants = api.Grants{Grants: []api.Grant{
	{ID: phone.ID, Kind: api.GrantToken, Name: phone.Name, Since: web.ExampleTime, Used: web.ExampleTime},
}}

var PasswordRoutes = []web.Route{
	{Method: http.MethodGet, Path: "/v1/session/password", Serve: getGrants, Params: web.ReadParams, About: web.About{
		ID:    "listGrants",
		Who:   web.Self,
		Does:  "Read the tokens, feeds and links that a new password would end",
		How:   web.Reads,
		Gives: exampleGrants,
	}},
	{Method: http.MethodPut, Path: "/v1/session/password", Serve: web.Accept(putPassword), About: web.About{
		ID:   "changePassword",
		Who:  web.Self,
		Does: "Change your password",
		More: "Your other sessions end. So do your tokens, feeds and links, except those in `keep`, and whatever uses them stops. " +
			"The answer names those that have ended. Your reminder targets get `needs_review`.",
		How:   web.Forwarded,
		Body:  api.NewPassword{Old: "correct horse battery staple", New: "four other words here"},
		Gives: exampleGrants,
		Fails: []api.Code{api.CodeLocked, api.CodeConflict, api.CodeVersion},
	}},
}

var PasswordWords = openapi.Words{
	"NewPassword.old":  {Description: "The password that you have."},
	"NewPassword.new":  {Description: "8 to 256 characters, and not a common password, your name or the old password."},
	"NewPassword.keep": {Description: "The ids of the tokens, feeds and links that stay valid. Default: none."},
	"Grants.grants":    {Description: "Your tokens, and then your feeds and links. Before cluster version 11, a new password ends none."},
	"Grant.id":         {Type: openapi.Types{"string"}, Description: "The id of the token, feed or link."},
	"Grant.kind":       {Description: "What it is.", Enum: []any{api.GrantToken, api.GrantFeed, api.GrantLink}},
	"Grant.name":       {Description: "The name that it was given."},
	"Grant.list":       {Description: "The list that a link shows. Absent if that list is deleted."},
	"Grant.used":       {Description: "When it was last used, to the day, in UTC. Absent if no use is recorded."},
}

// grant is an api.Grant with the hash by which the cluster knows it.
type grant struct {
	api.Grant
	hash string
}

// grantsOf returns the tokens, feeds and links of the view's principal.
func grantsOf(view *server.Reading) (all []grant) {
	person, _ := view.Who()
	for _, c := range view.Credentials(person.ID) {
		if !c.Token {
			continue
		}
		token := api.Grant{ID: credentialID(&c), Kind: api.GrantToken, Name: c.Name, Since: time.UnixMilli(c.Since).UTC()}
		if c.Used != c.Since { // Used begins as the time of creation
			token.Used = time.UnixMilli(c.Used).UTC()
		}
		all = append(all, grant{token, c.Hash})
	}

	for _, p := range view.OwnLinks() {
		link := api.Grant{ID: p.ID(), Kind: api.GrantLink, Name: p.Name, Since: time.UnixMilli(p.Made).UTC()}
		if p.Used != 0 {
			link.Used = time.UnixMilli(p.Used).UTC()
		}
		if p.Feed {
			link.Kind = api.GrantFeed
		} else if lists, _ := view.LinkedLists(&p); len(lists) > 0 {
			link.List = lists[0]
		}
		all = append(all, grant{link, p.Hash})
	}
	return all
}

// planGrants returns the grants that a new password ends, and the hashes of those with the IDs in keepIDs.
func planGrants(view *server.Reading, keepIDs []string) (ending api.Grants, keptHashes []string, err error) {
	all := grantsOf(view)
	for _, id := range keepIDs {
		if !slices.ContainsFunc(all, func(g grant) bool { return g.ID == id }) { // a mistyped ID would end the wrong one
			return ending, nil, &todo.Invalid{Field: "keep", Reason: "must have only ids of your tokens, feeds and links: read them again"}
		}
	}

	ending.Grants = []api.Grant{}
	for _, g := range all {
		if slices.Contains(keepIDs, g.ID) {
			keptHashes = append(keptHashes, g.hash)
		} else if view.PasswordEndsGrants() {
			ending.Grants = append(ending.Grants, g.Grant)
		}
	}
	return ending, keptHashes, nil
}

// getGrants lists what a new password would end.
var getGrants = web.ViewHandler(func(_ *web.Request, view *server.Reading) (api.Grants, error) {
	if !view.HasAccounts() {
		return api.Grants{}, errNoAccounts
	}
	ending, _, err := planGrants(view, nil)
	return ending, err
})

// putPassword changes the caller's password, and responds with the grants that this has ended.
func putPassword(req *web.Request, in *api.NewPassword) (ended api.Grants, err error) {
	person, err := caller(req)
	if err != nil {
		return ended, err
	}
	err = checkPassword(req, person.Name, &person, in.Old)
	switch {
	case err == errBadCredentials:
		return ended, &todo.Invalid{Field: "old", Reason: "is not your password"}
	case err != nil:
		return ended, err
	case signin.SamePassword(in.New, in.Old):
		return ended, &todo.Invalid{Field: "password", Reason: "must differ from the old one"}
	}

	change := fsm.SetPassword{Person: person.ID}
	if change.Password, err = hashOwnPassword(req, &person, in.New); err != nil {
		return ended, err
	}

	// The grants are read after the slow hashes, and not from an earlier view, so that the answer misses none.
	view, err := req.OpenTimedView(server.ReadOptions{Level: server.Linearizable})
	if err != nil {
		return ended, err
	}
	ended, change.Keep, err = planGrants(view, in.Keep)
	view.Close()
	if err != nil {
		return ended, err
	}

	_, err = req.ChangeAccounts(change, req.Principal)
	return ended, err
}

// hashOwnPassword validates and hashes a new password of a person who is signed in.
func hashOwnPassword(req *web.Request, person *fsm.Person, password string) (string, error) {
	dir, err := directoryOf(req)
	if err != nil {
		return "", err
	}
	return hashPassword(req, password, person.Name, dir.profiles[person.ID].DisplayName)
}

// hashPassword validates and hashes a new password of the person with the given names.
func hashPassword(req *web.Request, password string, names ...string) (string, error) {
	ctx, cancel := req.TimeoutContext()
	defer cancel()
	hash, err := passwords.Of(req.Server).Hash(ctx, password)

	isName := func(name string) bool { return name != "" && nameKey(name) == nameKey(password) }
	var reason string
	switch {
	case ctx.Err() != nil:
		return "", errTooManySignIns
	case err != nil:
		reason = "must have 8 to 256 characters"
	case signin.IsCommon(password):
		reason = "is too common"
	case slices.ContainsFunc(names, isName):
		reason = "must not be your name"
	default:
		return hash, nil
	}
	return "", &todo.Invalid{Field: "password", Reason: reason + ": several words are easy to remember and hard to guess"}
}
