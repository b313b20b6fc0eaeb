package httpapi

import (
	"cmp"
	"net/http"
	"strings"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/provider"
	"todod/httpapi/openapi"
	"todod/server"
)

const (
	returnPath = "/v1/session/oidc/return" // below /v1, which service workers leave alone
	flowCookie = "-oidc"
	maxNext    = 1000 // bytes, so that a flow fits into a cookie
)

var oidcRoutes = []route{
	{http.MethodGet, "/v1/session/oidc", accept(getSignInWays), nil, about{
		id:    "getSignInWays",
		who:   anyone,
		does:  "Read whether there is a provider to sign in with",
		how:   forwarded,
		gives: api.SignInWays{Label: "Home ID"},
	}},
	{http.MethodPost, "/v1/session/oidc", accept(postProviderSignIn), nil, about{
		id:   "beginProviderSignIn",
		who:  anyone,
		does: "Begin to sign in at the OpenID Connect provider",
		more: "The answer has a cookie for 10 minutes, and the link for the browser. " +
			"At another origin than the cluster's address, the link leads to that address.",
		how:   forwarded,
		body:  api.ProviderSignIn{Next: "/upcoming"},
		gives: api.ProviderLink{Link: "https://id.example/auth?client_id=todod"},
		fails: []api.Code{api.CodeSignedOut, api.CodeLocked, api.CodeConflict, api.CodeGone},
	}},
	{http.MethodDelete, "/v1/session/oidc", accept(deleteSubject), nil, about{
		id:    "unlinkProvider",
		who:   self,
		does:  "Unlink your account from the provider",
		more:  "You need a password first. Your sessions stay.",
		how:   forwarded,
		fails: []api.Code{api.CodeConflict, api.CodeVersion},
	}},
	{http.MethodGet, returnPath, getProviderReturn, nil, about{
		id:     "finishProviderSignIn",
		who:    anyone,
		does:   "The redirect URI, to which the provider sends the browser",
		status: http.StatusSeeOther,
		more: "It reads the provider's `code` and `state`, and ignores other parameters. " +
			"It leads to `next`, or to the page that began, with the reason in `?oidc=`.",
	}},
}

var oidcWords = openapi.Words{
	"SignInWays.label":       {Description: "The name of the provider. Absent if there is none."},
	"SignInWays.linked":      {Description: "You are signed in, and your account is linked to the provider."},
	"SignInWays.no_password": {Description: "You are signed in, and have no password."},
	"SignInWays.account": {Description: "The name that your account at the provider had when you linked it. " +
		"Absent if that is unknown."},
	"SignInWays.pending": {Description: "The name of an account at the provider that this browser may link. " +
		"It is linked only after `confirm`."},
	"ProviderSignIn.confirm": {Description: "Your answer to `pending`: true links that account, and false ends the attempt. " +
		"Other fields are then ignored."},
	"ProviderSignIn.next":     {Description: "The local path to show afterwards. Default: /.", MaxLength: maxNext},
	"ProviderSignIn.code":     {Description: "The code of a one-time link. The sign-in uses it up, and links that person's account."},
	"ProviderSignIn.password": {Description: "Your password, to link your account. It needs your session."},
	"new_password":            {Description: "A first password, which is set after a new sign-in at the provider. It needs your session."},
	"ProviderLink.link":       {Description: "Where the browser goes next."},
}

// outcome says how a sign-in at the provider ended. The pages read it from ?oidc=, and have a sentence for each.
type outcome string

const (
	outcomeMoved    outcome = "moved"   // it must begin at the cluster's address
	outcomeExpired  outcome = "expired" // or it was finished already, or began in another browser
	outcomeDenied   outcome = "denied"
	outcomeDown     outcome = "down"
	outcomeUnknown  outcome = "unknown" // the subject is not linked, or not to this person
	outcomeTaken    outcome = "taken"
	outcomeGone     outcome = "gone" // the one-time link
	outcomeName     outcome = "name" // somebody took the display name meanwhile
	outcomeNotFresh outcome = "stale"
	outcomeUntimed  outcome = "untimed" // the provider can confirm no new sign-in
	outcomeNotMine  outcome = "notMine" // the person said no to the pending account
	outcomeFailed   outcome = "failed"
)

func (o outcome) Error() string { return string(o) }

// reasonOutcomes maps the reasons of refusals.
var reasonOutcomes = map[string]outcome{
	"not_linked":         outcomeUnknown,
	"linked_to_other":    outcomeTaken,
	"link_invalid":       outcomeGone,
	"display_name_known": outcomeName,
}

// getSignInWays reports whether there is an OpenID Connect provider, and how the caller's account is linked to it.
// It needs neither a leader nor the provider.
func getSignInWays(req *request, _ *nothing) (out api.SignInWays, err error) {
	ctx, cancel := req.timeoutContext()
	defer cancel()
	view, err := req.openView(ctx, server.ReadOptions{Level: server.Auto})
	if isSignedOut(err) { // the sign-in page needs the provider's label too
		view, err = req.s.node.Read(ctx, server.ReadOptions{Level: server.Stale, Principal: fsm.Root})
	}
	if err != nil {
		return out, err
	}
	defer view.Close()

	state, err := providerIn(view)
	person, _ := view.Who()
	out = api.SignInWays{
		Label:      state.Label,
		Linked:     state.Issuer != "" && view.Subject(person.ID).Issuer == state.Issuer,
		NoPassword: person.ID != "" && person.Password == "",
	}
	if out.Linked {
		out.Account = view.SubjectName(person.ID)
	}
	if flow := req.flowFromCookie(&state); flow != nil { // this browser is in the middle of a sign-in
		out.Pending = flow.Pending.Name
	}
	return out, err
}

// isLocalPath reports whether a browser stays on this site when it is sent to path.
func isLocalPath(path string) bool {
	odd := func(r rune) bool { return r <= ' ' || r >= 0x7f }
	return len(path) <= maxNext && strings.HasPrefix(path, "/") && !strings.HasPrefix(path, "//") &&
		!strings.HasPrefix(path, `/\`) && !strings.ContainsFunc(path, odd)
}

// isAtOrigin reports whether the browser shows a page of an origin.
func (req *request) isAtOrigin(origin string) bool {
	own := "http://" + req.r.Host
	if req.isSecure() {
		own = "https://" + req.r.Host
	}
	return strings.EqualFold(own, origin) || strings.EqualFold(req.r.Header.Get("Origin"), origin)
}

// postProviderSignIn begins an OpenID Connect flow, and returns the link to which the browser goes next.
// Beginning a flow writes nothing to the log.
func postProviderSignIn(req *request, in *api.ProviderSignIn) (out api.ProviderLink, err error) {
	if in.Confirm != nil { // the answer to "is this your account?" ends an earlier flow
		return api.ProviderLink{Link: req.locationAfter(req.confirmPendingAccount(*in.Confirm))}, nil
	}

	in.Next = cmp.Or(in.Next, "/")
	if err := checkProviderSignIn(in); err != nil {
		return out, err
	}

	state, err := req.providerState()
	switch {
	case err != nil:
		return out, err
	case state.Issuer == "":
		return out, &problem.Error{
			Code:   api.CodeConflict,
			Reason: "no_provider",
			Detail: "this cluster has no sign-in provider: use your password",
		}
	case state.address == "":
		return out, errNoAddress
	}

	flow := provider.NewFlow(state.now, state.address+returnPath, in.Next)
	if in.Code != "" { // the code of a one-time link
		flow.Code = in.Code
		flow.DisplayName = in.DisplayName
		_, err = req.displayNameOfFlow(flow) // only validates; the name is stored when the flow ends
	} else if givesPassword(in) { // a signed-in person links their account, or sets a first password
		err = req.bindToSession(flow, in)
	}
	if err != nil {
		return out, err
	}

	// The provider redirects to the cluster's address, which would not get a cookie that was set at another origin. So
	// send the browser there first.
	if !req.isAtOrigin(state.address) {
		return api.ProviderLink{Link: state.address + pageOf(flow, outcomeMoved)}, nil
	}
	return req.beginFlow(&state.Provider, flow)
}

// checkProviderSignIn refuses a request that is wrong in itself.
func checkProviderSignIn(in *api.ProviderSignIn) error {
	givesBothPasswords := in.Password != "" && in.NewPassword != ""
	switch {
	case !isLocalPath(in.Next):
		return &todo.Invalid{Field: "next", Reason: "must be an escaped path on this site of at most 1,000 characters, such as /upcoming"}
	case in.Code != "" && givesPassword(in), givesBothPasswords:
		return problem.New(api.CodeInvalid, "give only one of code, password and new_password")
	case in.DisplayName != "" && in.Code == "":
		return &todo.Invalid{Field: "display_name", Reason: "needs the code of an invitation"}
	}
	return nil
}

// givesPassword reports whether the request has the current password or a new one.
func givesPassword(in *api.ProviderSignIn) bool { return in.Password != "" || in.NewPassword != "" }

// beginFlow returns the link to the provider's sign-in page, and keeps the flow in a cookie.
func (req *request) beginFlow(p *provider.Provider, flow *provider.Flow) (out api.ProviderLink, err error) {
	ctx, cancel := req.providerContext()
	defer cancel()
	if out.Link, err = p.Link(ctx, flow); err != nil {
		req.s.log.Warn("could not begin a sign-in at the provider", "err", err)
		return out, &problem.Error{
			Code:   api.CodeConflict,
			Reason: "provider_down",
			Detail: "the sign-in provider does not answer: try again later, or use your password",
		}
	}
	return out, req.setFlowCookie(p, flow)
}

func (req *request) setFlowCookie(p *provider.Provider, f *provider.Flow) error {
	cookie, err := p.Seal(f)
	if err == nil {
		req.setCookie(flowCookie, cookie, provider.FlowLasts)
	}
	return err
}

// displayNameOfFlow checks the one-time link of a sign-in flow, and returns the command that sets the chosen display name.
// The command is zero if no name was chosen.
func (req *request) displayNameOfFlow(flow *provider.Flow) (setName fsm.SetDisplayName, err error) {
	view, err := req.readAsRoot()
	if err != nil {
		return setName, err
	}
	defer view.Close()

	linkHash := fsm.HashSecret(flow.Code)
	person, ok := view.Linked(linkHash)
	if !ok {
		return setName, problem.Refusal(fsm.LinkInvalid)
	}
	if flow.DisplayName == "" {
		return setName, nil
	}

	dir := readDirectory(view.View)
	if dir.profiles[person.ID].Stage != fsm.Invited { // only a person who has never signed in may choose a name here
		return setName, problem.Refusal(fsm.Forbidden)
	}
	setName, err = dir.displayNameCommand(person.ID, flow.DisplayName)
	setName.Link = linkHash
	flow.DisplayName = setName.Name // the clean form, whose size is limited
	return setName, err
}

// bindToSession makes an OpenID Connect flow change the caller's account: it links the account to the provider, or sets a
// first password. Linking needs the caller's password, so a stolen session is not enough.
func (req *request) bindToSession(flow *provider.Flow, in *api.ProviderSignIn) error {
	if err := cmp.Or(req.checkExpectedPerson(), req.authorize(self)); err != nil {
		return err
	}

	person, err := req.caller()
	flow.Session = req.principal
	switch {
	case err != nil:
		return err
	case in.Password != "": // the caller wants to link the account
		err = req.checkPassword(person.Name, &person, in.Password)
		if err == errBadCredentials {
			return &problem.Error{
				Code:   api.CodeInvalid,
				Reason: "wrong_password",
				Field:  "password",
				Detail: "that is not your password: type it again",
			}
		}
		return err
	case person.Password != "":
		return problem.New(api.CodeConflict, "you have a password already: change it with the old one")
	}

	// The caller wants a first password. It is stored once the provider has confirmed them.
	ctx, cancel := req.timeoutContext()
	defer cancel()
	flow.Password, err = req.hashPassword(ctx, in.NewPassword)
	return err
}

func deleteSubject(req *request, _ *nothing) (none nothing, err error) {
	_, err = req.caller()
	if err == nil {
		_, err = req.changeAccounts(fsm.SetSubject{}, req.principal)
	}
	return none, err
}
