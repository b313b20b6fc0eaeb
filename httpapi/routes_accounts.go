package httpapi

import (
	"net/http"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/openapi"
)

var (
	ann     = api.Person{Name: "ann", Role: "admin", Since: then}
	annLink = api.Link{Person: "eve", Link: "https://todo.example/welcome#mfrggzdfmy2tqnrzgezdgnbvgy", Ends: then}
	phone   = api.Credential{ID: "3f2a9c1d5b7e8f60", Name: "phone", Token: true, Since: then, Used: then}

	personInPath = openapi.Words{"id": {Description: "The name of a person.", MinLength: 1, MaxLength: todo.MaxPersonName, Examples: []any{"eve"}}}
	tokenInPath  = openapi.Words{"id": {Description: "The id of a session or token.", MinLength: 1, MaxLength: 16, Examples: []any{"3f2a9c1d5b7e8f60"}}}
)

var accountRoutes = []route{
	{http.MethodGet, "/signin", getSignIn, nil, about{id: "getSignInPage", who: anyone, does: "The page to sign in", gives: webPage}},
	{http.MethodGet, "/welcome", getWelcome, nil, about{id: "getWelcomePage", who: anyone, does: "The page of a one-time link", gives: webPage}},
	{http.MethodGet, "/first-account", getFirstAccount, nil, about{id: "getFirstAccountPage", who: anyone, does: "The page that creates the first account", gives: webPage}},
	{http.MethodGet, "/v1/session", accept(getSession), nil, about{
		id: "getSession", who: person, does: "Read who is signed in", gives: api.Session{Person: &ann},
	}},
	{http.MethodPost, "/v1/session", accept(postSession), nil, about{
		id: "signIn", who: anyone, does: "Sign in with name and password",
		more: "The answer has a cookie. After 10 wrong passwords there are pauses, which get longer.",
		how:  forwarded, body: api.SignIn{Name: "ann", Password: "correct horse battery staple"}, gives: api.Session{Person: &ann},
		fails: []api.Code{api.CodeSignedOut, api.CodeLocked, api.CodeConflict},
	}},
	{http.MethodDelete, "/v1/session", accept(deleteSession), nil, about{
		id: "signOut", who: person, does: "End the session or token of this request", how: forwarded,
	}},
	{http.MethodPut, "/v1/session/password", accept(putPassword), nil, about{
		id: "changePassword", who: self, does: "Change your password", more: "Your other sessions end. Tokens stay valid.",
		how: forwarded, body: api.NewPassword{Old: "correct horse battery staple", New: "four other words here"}, fails: []api.Code{api.CodeLocked, api.CodeConflict},
	}},
	{http.MethodPost, "/v1/session/token", accept(postPageToken), nil, about{
		id: "makePageToken", who: session, does: "Make a token with which the web page continues at another node",
		more:  "It lasts 15 minutes and ends with the session. Send it as `Authorization: Bearer`; with it you can also get the next one.",
		gives: api.PageToken{Token: "tdp_4QK7_1798106400_9f86d081884c7d65", Ends: then},
	}},
	{http.MethodPost, "/v1/welcome", accept(postWelcome), nil, about{
		id: "useLink", who: anyone, does: "Choose a password with a one-time link, and sign in",
		more: "Without a password the answer only says whose link it is.",
		how:  forwarded, body: api.Welcome{Code: "mfrggzdfmy2tqnrzgezdgnbvgy", Password: "correct horse battery staple"}, gives: api.Session{Person: &ann}, fails: []api.Code{api.CodeGone},
	}},
	{http.MethodGet, "/v1/tokens", getTokens, readParams, about{
		id: "listTokens", who: self, does: "Read your sessions and tokens", how: reads, gives: api.Credentials{Tokens: []api.Credential{phone}},
	}},
	{http.MethodPost, "/v1/tokens", accept(postCredential), nil, about{
		id: "newToken", who: self, does: "Make a token for a program",
		more: "Programs send it as `Authorization: Bearer`, or as the password if they only know names and passwords. It is shown once. A token cannot make tokens, people or shares.\n\n" +
			"A person has at most 100 tokens; a further one is refused. Of more than 100 sessions, the least recently used ends.\n\n" +
			"A token with `lists` can neither see nor change targets, failed reminders and saved filters, and changes no preferences.",
		how: forwarded, body: api.NewCredential{Name: "phone", ReadOnly: true, Lists: []string{"bob"}, Days: 90}, gives: api.Token{Token: "tdd_mfrggzdfmy2tqnrzgezdgnbvgyqk4x7a"},
		fails: []api.Code{api.CodeConflict, api.CodeConflict, api.CodeNotFound},
	}},
	{http.MethodDelete, "/v1/tokens/{id}", accept(deleteCredential), nil, about{
		id: "endToken", who: self, does: "End one of your sessions or tokens", how: forwarded, words: tokenInPath, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodGet, "/v1/people", getPeople, readParams, about{
		id: "listPeople", who: person, does: "Read who has an account", how: reads, gives: api.People{People: []api.Person{ann}},
	}},
	{http.MethodPost, "/v1/people", accept(postPerson), nil, about{
		id: "addPerson", who: admin, does: "Make an account",
		more: "The answer has a one-time link, with which that person chooses a password. The first account of a cluster turns accounts on: that person is an admin and gets all lists, and from then on everybody has to sign in.",
		how:  forwarded, body: api.NewPerson{Name: "eve"}, gives: annLink, fails: []api.Code{api.CodeConflict},
	}},
	{http.MethodPatch, "/v1/people/{id}", accept(patchPerson), nil, about{
		id: "patchPerson", who: admin, does: "Rename a person or change the role", how: forwarded, words: personInPath,
		body: patch{"PersonPatch", api.PersonPatch{}, map[string]any{"role": "admin"}}, gives: ann, fails: []api.Code{api.CodeNotFound, api.CodeConflict},
	}},
	{http.MethodDelete, "/v1/people/{id}", accept(deletePerson), nil, about{
		id: "dismissPerson", who: admin, does: "End an account", more: "The name stays taken. Admins own the lists of that person from then on.",
		how: forwarded, words: personInPath, fails: []api.Code{api.CodeNotFound, api.CodeConflict},
	}},
	{http.MethodPost, "/v1/people/{id}/reset", accept(resetPerson), nil, about{
		id: "resetPerson", who: admin, does: "Make a new one-time link for a person who lost the password", more: "The old password, all sessions and all tokens of that person end at once.",
		how: forwarded, words: personInPath, gives: annLink, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodGet, "/v1/audit", getAudit, pageParams, about{
		id: "audit", who: admin, does: "Read who changed people, rights and nodes, newest first", more: "The newest 10,000 records are kept.",
		how: reads, gives: api.Audit{Records: []api.AuditRecord{{ID: 7, Time: then, Who: "ann", Action: "add person", Person: "eve"}}},
	}},
	{http.MethodGet, "/v1/lists/{list}/shares", getShares, readParams, about{
		id: "listShares", who: reader, does: "Read with whom a list is shared", how: reads, gives: api.Shares{Shares: []api.Share{{Person: "eve", May: "read"}}}, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodPut, "/v1/lists/{list}/shares/{who}", putShare, nil, about{
		id: "share", who: self, does: "Let a person read or write a list", more: "The list is created if it does not exist.",
		how: writes | matches, body: api.May{May: "read"}, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodDelete, "/v1/lists/{list}/shares/{who}", deleteShare, nil, about{
		id: "unshare", who: self, does: "No longer share a list with a person", how: writes | matches, fails: []api.Code{api.CodeNotFound},
	}},
}
