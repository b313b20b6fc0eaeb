package httpapi

// People type their password into a calendar app, which needs a token. Few apps show the answer, so the log has the refusal too.

const needsToken = "an app needs a token, not your password: run 'todo token --phone', and enter that token as the password"

// sentPassword reports whether a request has Basic authentication with something else than a token.
func (req *request) sentPassword() bool {
	_, _, basic := req.r.BasicAuth()
	return basic && bearer(req.r.Header.Get("Authorization")) == ""
}

// logPassword logs that an app sent a password. It leaves out the user name, which may be the password in a wrong field.
func (req *request) logPassword() {
	if req.s.passwordLog.allows(req.s.cfg.Now()) {
		req.s.log.Info(
			"refused an app that sent a password: it needs a token from 'todo token --phone'",
			"client",
			req.s.guard.clientIP(req.r),
		)
	}
}
