package httpapi

import (
	"context"
	"encoding/hex"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/openapi"
	"todod/httpapi/signin"
	"todod/server"
	"todod/server/attempts"
)

var sessionRoutes = []route{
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
		id:    "changePassword",
		who:   self,
		does:  "Change your password",
		more:  "Your other sessions end. Tokens stay valid.",
		how:   forwarded,
		body:  api.NewPassword{Old: "correct horse battery staple", New: "four other words here"},
		fails: []api.Code{api.CodeLocked, api.CodeConflict},
	}},
	{http.MethodPost, "/v1/session/token", accept(postPageToken), nil, about{
		id: "makePageToken", who: session, does: "Make a token with which the web page continues at another node",
		more:  "It lasts 15 minutes and ends with the session. Send it as `Authorization: Bearer`; with it you can also get the next one.",
		gives: api.PageToken{Token: "tdp_4QK7_1798106400_9f86d081884c7d65", Ends: exampleTime},
	}},
	{http.MethodPost, "/v1/welcome", accept(postWelcome), nil, about{
		id:   "useLink",
		who:  anyone,
		does: "Choose a password with a one-time link, and sign in",
		more: "Without a password the answer says whose link it is, and the link stays unused. " +
			"A person who has never signed in also gets the `invitation`, and may choose a `display_name`.",
		how:   forwarded,
		body:  api.Welcome{Code: "mfrggzdfmy2tqnrzgezdgnbvgy", Password: "correct horse battery staple"},
		gives: api.Session{Person: &ann},
		fails: []api.Code{api.CodeGone, api.CodeConflict, api.CodeForbidden, api.CodeVersion},
	}},
}

var sessionWords = openapi.Words{
	"Session.person":  {Description: "Who is signed in. Absent in a cluster without accounts."},
	"password":        {Description: "8 to 256 characters."},
	"SignIn.name":     {Description: "Your account name or your display name. Case does not matter. An account name comes first."},
	"NewPassword.old": {Description: "The password that you have."},
	"NewPassword.new": {Description: "8 to 256 characters."},
	"device":          {Description: "How the session is listed. Default: the browser."},
	"Welcome.code":    {Description: "What follows # in the link, up to a dot."},
	"PageToken.token": {Description: "The page token."},
}

const (
	sessionIdle       = 30 * 24 * time.Hour // idle timeout of a session
	pageTokenLifetime = 15 * time.Minute    // lifetime of a page token
	// signInTimeout limits the wait for a password check. It allows for 100 simultaneous sign-ins on two cores.
	signInTimeout  = 10 * time.Second
	cookieLifetime = 400 * 24 * time.Hour // the browsers' maximum; the cluster decides when a session expires
)

// The suffixes of cookie names; see cookieName.
const (
	sessionCookie = ""
	browserCookie = "-browser" // marks a browser that has signed in before
)

// errNoAccounts answers requests about accounts in a cluster that has none.
var errNoAccounts = problem.New(api.CodeConflict, "this cluster has no accounts: 'todod user add NAME' makes the first one")

// errBadCredentials does not reveal whether the person exists.
var errBadCredentials = problem.New(api.CodeSignedOut, "name or password is wrong")

// cookieName returns the name of a cookie of this node. Over HTTPS the prefix __Host- makes browsers refuse cookies that another
// host or an unencrypted page has set. Browsers do not tell the ports of a host apart, so on a loopback address, where several
// clusters may run, the name has the port.
func (req *request) cookieName(suffix string) string {
	if req.isSecure() {
		return "__Host-todod" + suffix
	}
	_, port, _ := strings.Cut(req.r.Host[strings.LastIndexByte(req.r.Host, ']')+1:], ":")
	return "todod-" + port + suffix
}

// isSecure reports whether the browser uses HTTPS.
func (req *request) isSecure() bool {
	if req.r.TLS != nil {
		return true
	}
	return req.s.guard.isProxy(remoteIP(req.r)) && req.r.Header.Get("X-Forwarded-Proto") == "https"
}

// setCookie sets the cookie of this node whose name ends with suffix. A lifetime of 0 deletes the cookie.
func (req *request) setCookie(suffix, value string, lifetime time.Duration) {
	cookie := http.Cookie{
		Name:     req.cookieName(suffix),
		Value:    value,
		Path:     "/",
		MaxAge:   int(lifetime.Seconds()),
		HttpOnly: true,
		Secure:   req.isSecure(),
		SameSite: http.SameSiteLaxMode,
	}
	if lifetime == 0 {
		cookie.MaxAge = -1 // deletes it
	}
	h := req.w.Header()
	h["Set-Cookie"] = append(h["Set-Cookie"], cookie.String())
}

func (req *request) deleteCookie(suffix string) { req.setCookie(suffix, "", 0) }

// postSession signs a person in with name and password.
func postSession(req *request, in *api.SignIn) (out api.Session, err error) {
	dir, err := req.directory()
	if err != nil {
		return out, err
	}
	if len(dir.people) == 0 {
		return out, errNoAccounts
	}
	person, name := dir.resolveSignInName(in.Name) // checking the password of nobody takes the same time
	if err := req.checkPassword(name, &person, in.Password); err != nil {
		return out, err
	}
	return req.startSession(fsm.SignIn{Credential: fsm.Credential{Person: person.ID, Name: in.Device}, Password: person.Password}, person)
}

// checkPassword refuses a wrong password, and any password during a lockout. An attempt counts as failed once hashing starts, not
// while it is queued, because many people may sign in at once from one address.
func (req *request) checkPassword(name string, person *fsm.Person, password string) error {
	attempt := attempts.Attempt{
		Name:    hex.EncodeToString([]byte(fsm.HashSecret(name))),
		Network: network(req.s.guard.clientIP(req.r)),
	}
	if cookie, err := req.r.Cookie(req.cookieName(browserCookie)); err == nil {
		// The cookie identifies a browser in which the person has signed in before.
		attempt.Browser = signin.Browser(cookie.Value, person.Password)
	}

	ctx, cancel := context.WithTimeout(req.r.Context(), signInTimeout)
	defer cancel()
	correct, err := req.s.passwords.Check(ctx, person.Password, password, func() error { return req.countSignIn(attempt) })
	if err != nil && err == ctx.Err() { // it waited too long for its turn
		return errTooManySignIns
	}
	if err != nil {
		return err
	}
	if !correct {
		req.s.metrics.signIns.WithLabelValues("wrong").Inc()
		// The name is not logged, because it may be a password typed into the wrong field.
		req.s.log.Warn("refused a wrong name or password", "client", attempt.Network)
		return errBadCredentials
	}
	attempt.Right = true // corrects the attempt that was counted as failed
	return req.countSignIn(attempt)
}

// countSignIn records an attempt. It fails during a lockout.
func (req *request) countSignIn(attempt attempts.Attempt) error {
	ctx, cancel := req.timeoutContext()
	defer cancel()
	pause, err := req.s.node.CountSignIn(ctx, attempt)
	if err != nil || pause == 0 {
		return err
	}
	req.s.metrics.signIns.WithLabelValues("paused").Inc()
	refusal := problem.New(api.CodeLocked, "too many wrong passwords: try again later")
	refusal.After = pause
	return refusal
}

// putPassword changes the caller's password, which ends their other sessions.
func putPassword(req *request, in *api.NewPassword) (none nothing, err error) {
	person, err := req.caller()
	if err != nil {
		return none, err
	}
	if err := req.checkPassword(person.Name, &person, in.Old); err != nil {
		if err == errBadCredentials {
			err = &todo.Invalid{Field: "old", Reason: "is not your password"}
		}
		return none, err
	}
	ctx, cancel := req.timeoutContext()
	defer cancel()
	hash, err := req.hashPassword(ctx, in.New)
	if err == nil {
		_, err = req.changeAccounts(fsm.SetPerson{Person: fsm.Person{ID: person.ID, Password: hash}}, req.principal)
	}
	return none, err
}

// hashPassword validates and hashes a new password.
func (req *request) hashPassword(ctx context.Context, password string) (string, error) {
	hash, err := req.s.passwords.Hash(ctx, password)
	switch {
	case ctx.Err() != nil:
		return "", errTooManySignIns
	case err != nil:
		return "", &todo.Invalid{
			Field:  "password",
			Reason: "must have 8 to 256 characters: several words are easy to remember and hard to guess",
		}
	}
	return hash, nil
}

var errTooManySignIns = problem.New(api.CodeOverloaded, "too many people are signing in at this node: try again")

// personNamed looks up a person by name. It returns the zero Person if there is none.
func (req *request) personNamed(name string) (p fsm.Person, err error) {
	view, err := req.readAsRoot()
	if err != nil {
		return p, err
	}
	defer view.Close()
	if !view.HasAccounts() {
		return p, errNoAccounts
	}
	p, _ = view.PersonNamed(name)
	return p, nil
}

// readAsRoot opens an unrestricted linearizable view, for requests that have no principal yet.
func (req *request) readAsRoot() (*server.Reading, error) {
	ctx, cancel := req.timeoutContext()
	defer cancel()
	return req.s.node.Read(ctx, server.ReadOptions{Level: server.Linearizable, Principal: fsm.Root})
}

// startSession creates a session and sets its cookie.
func (req *request) startSession(signIn fsm.SignIn, person fsm.Person) (out api.Session, err error) {
	secret := signin.NewSecret()
	signIn.Hash = fsm.HashSecret(secret)
	signIn.Idle = sessionIdle.Milliseconds()
	if signIn.Credential.Name == "" {
		signIn.Credential.Name = deviceName(req.r.UserAgent())
	}
	dir, err := req.directory()
	if err != nil {
		return out, err
	}

	if _, err := req.changeAccounts(signIn, noPrincipal); err != nil {
		return out, err
	}
	req.s.metrics.signIns.WithLabelValues("right").Inc() // a successful sign-in
	req.setCookie(sessionCookie, secret, cookieLifetime)
	// This cookie gives the browser its own limit of wrong passwords. The password's hash signs it.
	req.setCookie(browserCookie, signin.NewBrowser(signIn.Password), cookieLifetime)
	out.Person = dir.wirePerson(&person)
	out.Person.Invited = false // the directory was read before this sign-in
	return out, nil
}

// postWelcome returns the owner of a one-time code. Given a password, it also consumes the code and signs that person in.
func postWelcome(req *request, in *api.Welcome) (out api.Session, err error) {
	view, err := req.readAsRoot()
	if err != nil {
		return out, err
	}

	linkHash := fsm.HashSecret(in.Code)
	person, ok := view.Linked(linkHash)
	if !ok {
		view.Close()
		return out, problem.Refusal(fsm.LinkInvalid)
	}

	dir := readDirectory(view.View)
	out = api.Session{Person: dir.wirePerson(&person), Invitation: dir.invitation(view.View, person.ID)}
	view.Close()

	if in.Password == "" { // only a preview, which leaves the link unused
		if out.Invitation == nil { // the link of a password reset does not reveal the display name
			out.Person.DisplayName = ""
		}
		return out, nil
	}

	ctx, cancel := req.timeoutContext()
	defer cancel()
	hash, err := req.hashPassword(ctx, in.Password)
	if err != nil {
		return out, err
	}

	if in.DisplayName != "" { // first, so that a refusal leaves the link unused
		setName, err := dir.displayNameCommand(person.ID, in.DisplayName)
		setName.Link = linkHash // the link authorises the change, because nobody is signed in yet
		if err == nil {
			_, err = req.changeAccounts(setName, noPrincipal)
		}
		if err != nil {
			return out, err
		}
	}
	return req.startSession(fsm.SignIn{Credential: fsm.Credential{Name: in.Device}, Link: linkHash, Password: hash}, person)
}

// getSession returns the signed-in person.
func getSession(req *request, _ *nothing) (out api.Session, err error) {
	r, err := req.openTimedView(server.ReadOptions{Level: server.Stale})
	if err != nil {
		return out, err
	}
	defer r.Close()
	if who, _ := r.Who(); who.ID != "" {
		out.Person = readDirectory(r.View).wirePerson(&who)
	}
	return out, nil
}

// deleteSession signs out.
func deleteSession(req *request, _ *nothing) (none nothing, err error) {
	if _, err := req.changeAccounts(fsm.SignOut{Hash: req.principal}, req.principal); err != nil {
		return none, err
	}
	req.deleteCookie(sessionCookie)
	return none, nil
}

// postPageToken makes a token with which the web page can continue at another node.
func postPageToken(req *request, _ *nothing) (out api.PageToken, err error) {
	view, err := req.openTimedView(server.ReadOptions{Level: server.Stale})
	if err != nil {
		return out, err
	}
	defer view.Close()
	person, credential := view.Who()
	if person.ID == "" {
		return out, problem.New(api.CodeForbidden, "only the web page of a person who is signed in needs this")
	}
	out.Ends = view.Now().Add(pageTokenLifetime).UTC().Truncate(time.Second)
	out.Token = signin.NewPageToken(person.ID, credential.Hash, out.Ends)
	return out, nil
}

// network returns the IPv4 address or the IPv6 /64 of a client. A client usually controls its entire /64.
func network(client netip.Addr) string {
	if client.Is6() {
		prefix, _ := client.Prefix(64)
		return prefix.String()
	}
	return client.String()
}

// deviceName names a browser from its User-Agent, so that people recognise it among their sessions.
func deviceName(agent string) string {
	find := func(fallback string, names ...string) string {
		for _, name := range names {
			if strings.Contains(agent, name) {
				return strings.TrimSuffix(name, "/")
			}
		}
		return fallback
	}
	return find("browser", "Firefox/", "Edg/", "Chrome/", "Safari/") + " on " +
		find("another system", "Android", "iPhone", "iPad", "Windows", "Mac", "Linux")
}
