package httpapi

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"

	"todod/fsm"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/provider"
	"todod/httpapi/signin"
)

// questionPage asks whether the pending account of a flow is the person's own.
const questionPage = "/signin?oidc=confirm"

// redirectTo is the next address of a flow that is not finished.
type redirectTo string

func (d redirectTo) Error() string { return string(d) }

// pageOf returns the path of the page on which an OpenID Connect flow began, with an outcome for that page to explain.
func pageOf(flow *provider.Flow, result outcome) string {
	query := url.Values{"oidc": {string(result)}}
	switch {
	case flow == nil: // the flow is unknown
	case flow.Code != "": // it began with a one-time link
		return "/welcome?" + query.Encode() + "#" + flow.Code
	case flow.Session != "": // a signed-in person was changing their account
		return "/account?" + query.Encode()
	case string(flow.Next) != "/":
		query.Set("next", string(flow.Next))
	}
	return "/signin?" + query.Encode()
}

// getProviderReturn finishes a flow. A person sees this answer, so a failure leads to a page too.
func getProviderReturn(req *request) error {
	req.setHeader("Location", req.locationAfter(req.finishFlow()))
	req.w.Header()["Cache-Control"] = noStore
	req.w.Header()["Referrer-Policy"] = noReferrer
	return req.sendStatus(http.StatusSeeOther)
}

// locationAfter returns where the browser goes after a step of a flow.
func (req *request) locationAfter(f *provider.Flow, err error) string {
	if to, ok := err.(redirectTo); ok {
		return string(to)
	}
	if err != nil {
		return pageOf(f, req.outcomeOf(err))
	}
	return string(f.Next)
}

// outcomeOf maps the error of an OpenID Connect sign-in to the outcome code that the page explains. It logs the errors
// that an admin may have to repair.
func (req *request) outcomeOf(err error) outcome {
	if o, ok := errors.AsType[outcome](err); ok {
		return o
	}
	if refusal, ok := errors.AsType[*problem.Error](err); ok && reasonOutcomes[refusal.Reason] != "" {
		return reasonOutcomes[refusal.Reason]
	}
	req.s.log.Warn("could not finish a sign-in at the provider", "err", err)
	switch {
	case errors.Is(err, provider.ErrUnreachable):
		return outcomeDown
	case errors.Is(err, provider.ErrNotFresh):
		return outcomeNotFresh
	case errors.Is(err, provider.ErrNoAuthTime):
		return outcomeUntimed
	}
	return outcomeFailed
}

// flowFromCookie returns the flow in the request's cookie, or nil.
func (req *request) flowFromCookie(s *providerState) *provider.Flow {
	cookie, err := req.r.Cookie(req.cookieName(flowCookie))
	if err != nil {
		return nil
	}
	return s.Open(cookie.Value)
}

// hasExpired reports whether a flow is too old, or belongs to another session.
func (req *request) hasExpired(f *provider.Flow, s *providerState) bool {
	ofOtherSession := f.Session != "" && f.Session != req.principal
	return s.now.Sub(f.Began) >= provider.FlowLasts || ofOtherSession
}

// finishFlow handles the browser's return from the OpenID Connect provider. It verifies the answer, and signs in or changes
// the account. The error is a redirectTo if the flow needs another step. flow is nil if the answer belongs to none.
func (req *request) finishFlow() (flow *provider.Flow, err error) {
	if _, err := req.r.Cookie(req.cookieName(flowCookie)); err != nil {
		return nil, outcomeExpired
	}
	state, err := req.providerState() // the provider's settings, unrelated to OAuth's parameter "state"
	if err != nil {
		return nil, err
	}

	flow = req.flowFromCookie(&state)
	params := req.r.URL.Query()
	if flow == nil || params.Get("state") != flow.State { // the cookie stays, because it may be that of a later attempt
		return nil, outcomeExpired
	}

	// If the provider refuses the scope "profile", begin again without it.
	if !req.hasExpired(flow, &state) && params.Get("error") == "invalid_scope" && flow.AsksForProfile() {
		flow.NoProfile = true
		retry, err := req.beginFlow(&state.Provider, flow)
		return flow, cmp.Or[error](err, redirectTo(retry.Link))
	}

	account, err := req.verifyAnswer(&state, flow, params)
	// If the flow links a person to an account at the provider, ask first whether that account is theirs. Somebody else
	// may be signed in there, and some providers report even an old sign-in as fresh.
	if err == nil && flow.Links() {
		flow.Pending = account
		return flow, cmp.Or[error](req.setFlowCookie(&state.Provider, flow), redirectTo(questionPage))
	}

	req.deleteCookie(flowCookie)
	if err != nil {
		return flow, err
	}
	return flow, req.applyFlow(&state, flow, account)
}

// verifyAnswer returns the account that the provider confirms for the authorization code in its answer.
func (req *request) verifyAnswer(state *providerState, flow *provider.Flow, answer url.Values) (account provider.Account, err error) {
	switch {
	case req.hasExpired(flow, state):
		return account, outcomeExpired
	case answer.Get("error") == "access_denied":
		return account, outcomeDenied
	case answer.Get("code") == "":
		return account, problem.New(api.CodeInvalid, "the provider sent no code, but the error %.40q", answer.Get("error"))
	}
	ctx, cancel := req.providerContext()
	defer cancel()
	return state.Verify(ctx, flow, answer.Get("code"), state.now, req.s.log)
}

// confirmPendingAccount ends an OpenID Connect flow that has asked the person whether the account at the provider is
// theirs. It links the account only if isMine is set.
func (req *request) confirmPendingAccount(isMine bool) (*provider.Flow, error) {
	state, err := req.providerState()
	if err != nil {
		return nil, err
	}
	flow := req.flowFromCookie(&state)
	if flow == nil || flow.Pending.ID == "" {
		return nil, outcomeExpired
	}
	req.deleteCookie(flowCookie)
	switch {
	case !isMine:
		return flow, outcomeNotMine
	case req.hasExpired(flow, &state):
		return flow, outcomeExpired
	}
	return flow, req.applyFlow(&state, flow, flow.Pending)
}

// applyFlow signs in, links or sets a first password, with a verified account.
func (req *request) applyFlow(state *providerState, flow *provider.Flow, account provider.Account) error {
	if state.version < providerNameVersion {
		account.Name = ""
	}
	subject := fsm.Subject{Issuer: state.Issuer, ID: account.ID}
	if flow.Session == "" {
		return req.signInAs(subject, account.Name, flow)
	}
	_, err := req.changeAccounts(fsm.SetSubject{Subject: subject, Password: flow.Password, Name: account.Name}, flow.Session)
	return err
}

// signInAs creates a session for a subject that the OpenID Connect provider has verified. It stores a chosen display name
// first, so that a refusal of the name leaves the one-time link unused.
func (req *request) signInAs(subject fsm.Subject, name string, flow *provider.Flow) error {
	secret := signin.NewSecret()
	signIn := fsm.SubjectSignIn{
		Subject: subject,
		Name:    name,
		Session: fsm.Credential{Hash: fsm.HashSecret(secret), Idle: sessionIdle.Milliseconds(), Name: deviceName(req.r.UserAgent())},
	}
	if flow.Code != "" { // the sign-in uses up a one-time link
		signIn.Link = fsm.HashSecret(flow.Code)
	}

	if flow.DisplayName != "" {
		setName, err := req.displayNameOfFlow(flow)
		if err == nil {
			_, err = req.changeAccounts(setName, noPrincipal)
		}
		if err != nil {
			return err
		}
	}

	if _, err := req.changeAccounts(signIn, noPrincipal); err != nil {
		return err
	}
	req.s.metrics.signIns.WithLabelValues("right").Inc()
	req.setCookie(sessionCookie, secret, cookieLifetime)
	return nil
}
