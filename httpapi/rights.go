package httpapi

import (
	"context"
	"encoding/base64"
	"net/http"
	"strings"

	"todod/fsm"
	"todod/httpapi/api"
	"todod/httpapi/signin"
	"todod/server"
	"todod/server/nodeerr"
)

// right says who may use a route in a cluster with accounts. Without accounts everybody may use all routes.
type right uint8

const (
	anyone  right = iota + 1 // also without signing in: the answer has no data of the cluster
	lists                    // every person. It shows and changes only lists to which they have the right
	reader                   // anybody who may read the list that the request names
	writer                   // anybody who may write to it
	owner                    // its owner
	person                   // every person, also by a token
	session                  // a person in a session, also by its page token
	self                     // a person in a session: no token, and no page token. They must own the list, if there is one
	admin                    // an admin, and root through the admin socket. Tokens of admins only read
)

// unknown is a principal that no cluster knows.
const unknown = "unknown"

// identify finds out on whose behalf the request is made. Only secrets that are not stored as they are need a look at the
// replica. All others are checked where the principal is used.
func (req *request) identify() {
	if fromAdminSocket(req.r) {
		req.principal = fsm.Root
		return
	}
	if given := req.r.Header["Authorization"]; given != nil {
		req.principal = unknown
		if secret := bearer(given[0]); len(given) == 1 && secret != "" {
			req.principal = req.principalOf(secret)
		}
		return
	}
	if req.r.Header["Cookie"] == nil {
		return
	}
	if c, err := req.r.Cookie(req.cookieName("")); err == nil {
		req.principal = fsm.HashSecret(c.Value)
	}
}

// bearer returns the secret in an Authorization header, or "". Programs that only know names and passwords send a token as the
// password. A person's own password is not accepted there: it would lie readable on every device.
func bearer(header string) string {
	scheme, value, _ := strings.Cut(header, " ")
	switch {
	case strings.EqualFold(scheme, "Bearer"):
		return strings.TrimSpace(value)
	case strings.EqualFold(scheme, "Basic"):
		pair, _ := base64.StdEncoding.DecodeString(strings.TrimSpace(value))
		if _, secret, _ := strings.Cut(string(pair), ":"); strings.HasPrefix(secret, signin.TokenPrefix) {
			return secret
		}
	}
	return ""
}

// principalOf returns the principal for a token, a page token or a session that was sent as a token.
func (req *request) principalOf(secret string) string {
	switch {
	case strings.HasPrefix(secret, signin.TokenPrefix) && signin.CheckToken(secret) != nil:
		return unknown
	case !strings.HasPrefix(secret, signin.PageTokenPrefix):
		return fsm.HashSecret(secret)
	}
	token, err := signin.ParsePageToken(secret)
	if err != nil {
		return unknown
	}
	for _, level := range []server.Level{server.Stale, server.Linearizable} { // the session may be newer than this replica
		if session := req.sessionOf(&token, level); session != "" {
			req.page = true
			return session
		}
	}
	return unknown
}

// sessionOf returns the stored hash of the session for which a page token was made, or "" if either has ended.
func (req *request) sessionOf(token *signin.PageToken, level server.Level) string {
	r, err := req.s.node.Read(req.r.Context(), server.ReadOptions{Level: level, Principal: fsm.Root})
	if err != nil {
		return ""
	}
	defer r.Close()
	for _, c := range r.Credentials(token.Person) {
		if !c.Token && token.Proves(c.Hash) && r.Now().Before(token.Ends) {
			return c.Hash
		}
	}
	return ""
}

// authorize refuses a request whose principal may not use the route.
func (req *request) authorize(needs right) error {
	if needs < person { // the replica checks the right to each list, in the state that the request reads or changes
		return nil
	}
	ctx, cancel := req.bounded()
	defer cancel()
	r, err := req.open(ctx, server.ReadOptions{Level: server.Stale})
	if err != nil {
		// A node without a cluster has no data, and no accounts either.
		state := req.s.node.Cluster().State
		if req.admin = state == server.StateEmpty || state == server.StateJoining; req.admin {
			return nil
		}
		return err
	}
	reads := req.r.Method == http.MethodGet || req.r.Method == http.MethodHead
	if r.HasAccounts() && !reads && needs != person { // a node that was cut off must not obey somebody whose right was withdrawn
		r.Close()
		if r, err = req.open(ctx, server.ReadOptions{Level: server.Linearizable}); err != nil {
			return err
		}
	}
	defer r.Close()
	_, by := r.Who()
	req.admin = r.IsAdmin() && by.Lists == nil
	tokens := needs == person || needs == admin && reads
	switch {
	case by.Token && !tokens, req.page && !tokens && needs != session:
		return fail(api.CodeForbidden, "a token cannot do this: sign in with your password")
	case needs == admin && !req.admin:
		return fail(api.CodeForbidden, "only an admin may do this: ask one, or use 'todod' as root on a machine of the cluster")
	}
	return nil
}

// isSignedOut reports whether a node refused a request because nobody is signed in.
func isSignedOut(err error) bool { return err != nil && nodeerr.As(err).Kind == nodeerr.SignedOut }

// isWrongForNobody reports whether a request was refused as invalid although the real reason is that nobody is signed in: the lists of
// other people have names that exist for people alone.
func (req *request) isWrongForNobody(err error) bool {
	return req.principal == "" && !req.started() && asFailure(err).code == api.CodeInvalid && req.isStranger()
}

// isStranger reports whether the cluster has accounts and the request names nobody.
func (req *request) isStranger() bool {
	r, err := req.open(req.r.Context(), server.ReadOptions{Level: server.Stale})
	if err == nil {
		r.Close()
	}
	return isSignedOut(err)
}

// open opens a view that shows what the sender of the request may read. If this replica does not know the session, it waits for all that
// was acknowledged: the person may have signed in at another node a moment ago.
func (req *request) open(ctx context.Context, opt server.ReadOptions) (*server.Reading, error) {
	opt.Principal = req.principal
	r, err := req.s.node.Read(ctx, opt)
	if isSignedOut(err) && req.principal != "" && req.principal != unknown && opt.Level != server.Linearizable {
		opt.Level = server.Linearizable
		r, err = req.s.node.Read(ctx, opt)
	}
	if err == nil && r.SeenLongAgo() {
		go req.s.note(fsm.Seen{}, req.principal)
	}
	return r, err
}

// note has the cluster note something about accounts that no request waits for. If that fails, a later request tries again.
func (s *Server) note(cmd fsm.AccountCommand, principal string) {
	if !s.noting.TryLock() {
		return
	}
	defer s.noting.Unlock()
	ctx, cancel := context.WithTimeout(s.ctx, s.cfg.RequestTimeout)
	defer cancel()
	if _, err := s.node.ChangeAccounts(ctx, cmd, principal); err != nil {
		s.log.Debug("could not note the use of a session", "err", err)
	}
}
