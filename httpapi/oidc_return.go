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

// detour is the next address of a flow that is not finished.
type detour string

func (d detour) Error() string { return string(d) }

// pageOf returns the path of the page on which a flow began, with an outcome for it to explain.
func pageOf(f *provider.Flow, o outcome) string {
	query := url.Values{"oidc": {string(o)}}
	switch {
	case f == nil:
	case f.Code != "":
		return "/welcome?" + query.Encode() + "#" + f.Code
	case f.Session != "":
		return "/account?" + query.Encode()
	case string(f.Next) != "/":
		query.Set("next", string(f.Next))
	}
	return "/signin?" + query.Encode()
}

// getProviderReturn finishes a flow. A person sees this answer, so a failure leads to a page too.
func getProviderReturn(req *request) error {
	req.header("Location", req.placeAfter(req.finishFlow()))
	req.w.Header()["Cache-Control"] = noStore
	req.w.Header()["Referrer-Policy"] = noReferrer
	return req.sendStatus(http.StatusSeeOther)
}

// placeAfter returns where the browser goes after a step of a flow.
func (req *request) placeAfter(f *provider.Flow, err error) string {
	if to, ok := err.(detour); ok {
		return string(to)
	}
	if err != nil {
		return pageOf(f, req.outcomeOf(err))
	}
	return string(f.Next)
}

// outcomeOf returns the outcome for an error, and logs those that an admin may have to repair.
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

// flowIn returns the flow in the request's cookie, or nil.
func (req *request) flowIn(s *providerState) *provider.Flow {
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

// finishFlow verifies the provider's answer and applies the flow's command. The flow is nil if the answer belongs to none.
func (req *request) finishFlow() (f *provider.Flow, err error) {
	if _, err := req.r.Cookie(req.cookieName(flowCookie)); err != nil {
		return nil, outcomeExpired
	}
	s, err := req.providerState()
	if err != nil {
		return nil, err
	}

	f = req.flowIn(&s)
	answer := req.r.URL.Query()
	if f == nil || answer.Get("state") != f.State { // the cookie stays, because it may be that of a later attempt
		return nil, outcomeExpired
	}

	if !req.hasExpired(f, &s) && answer.Get("error") == "invalid_scope" && f.AsksForProfile() {
		f.NoProfile = true
		to, err := req.beginFlow(&s.Provider, f)
		return f, cmp.Or[error](err, detour(to.Link))
	}

	account, err := req.verifyAnswer(&s, f, answer)
	if err == nil && f.Links() { // somebody else may be signed in, and some providers call any sign-in fresh
		f.Pending = account
		return f, cmp.Or[error](req.keepFlow(&s.Provider, f), detour(questionPage))
	}

	req.deleteCookie(flowCookie)
	if err != nil {
		return f, err
	}
	return f, req.applyFlow(&s, f, account)
}

func (req *request) verifyAnswer(s *providerState, f *provider.Flow, answer url.Values) (a provider.Account, err error) {
	switch {
	case req.hasExpired(f, s):
		return a, outcomeExpired
	case answer.Get("error") == "access_denied":
		return a, outcomeDenied
	case answer.Get("code") == "":
		return a, problem.New(api.CodeInvalid, "the provider sent no code, but the error %.40q", answer.Get("error"))
	}
	ctx, cancel := req.providerContext()
	defer cancel()
	return s.Verify(ctx, f, answer.Get("code"), s.now, req.s.log)
}

// answerQuestion ends a flow that has a pending account.
func (req *request) answerQuestion(yes bool) (*provider.Flow, error) {
	s, err := req.providerState()
	if err != nil {
		return nil, err
	}
	f := req.flowIn(&s)
	if f == nil || f.Pending.ID == "" {
		return nil, outcomeExpired
	}
	req.deleteCookie(flowCookie)
	switch {
	case !yes:
		return f, outcomeNotMine
	case req.hasExpired(f, &s):
		return f, outcomeExpired
	}
	return f, req.applyFlow(&s, f, f.Pending)
}

// applyFlow signs in, links or sets a first password, with a verified account.
func (req *request) applyFlow(s *providerState, f *provider.Flow, a provider.Account) error {
	if s.version < providerNameVersion {
		a.Name = ""
	}
	subject := fsm.Subject{Issuer: s.Issuer, ID: a.ID}
	if f.Session == "" {
		return req.signInAs(subject, a.Name, f)
	}
	_, err := req.changeAccounts(fsm.SetSubject{Subject: subject, Password: f.Password, Name: a.Name}, f.Session)
	return err
}

// signInAs creates a session for a verified subject. As in postWelcome, the display name comes first, so that its refusal leaves
// the one-time link unused.
func (req *request) signInAs(subject fsm.Subject, name string, f *provider.Flow) error {
	secret := signin.NewSecret()
	in := fsm.SubjectSignIn{
		Subject: subject,
		Name:    name,
		Session: fsm.Credential{Hash: fsm.HashSecret(secret), Idle: sessionIdle.Milliseconds(), Name: device(req.r.UserAgent())},
	}
	if f.Code != "" {
		in.Link = fsm.HashSecret(f.Code)
	}

	if f.DisplayName != "" {
		naming, err := req.namingOf(f)
		if err == nil {
			_, err = req.changeAccounts(naming, noPrincipal)
		}
		if err != nil {
			return err
		}
	}

	if _, err := req.changeAccounts(in, noPrincipal); err != nil {
		return err
	}
	req.s.metrics.signIns.WithLabelValues("right").Inc()
	req.setCookie(sessionCookie, secret, cookieFor)
	return nil
}
