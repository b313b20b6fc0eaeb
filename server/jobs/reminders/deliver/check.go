package deliver

import (
	"net/mail"
	"net/url"
	"slices"
	"strings"

	"todod/fsm"
	"todod/fsm/todo"
)

// maxAddress is the maximum length of an address or a secret in bytes.
const maxAddress = 2048

// allowsScheme reports whether a kind of target may use a URL scheme. Web Push requires HTTPS.
func allowsScheme(kind, scheme string) bool {
	if scheme == "http" {
		return kind != Push
	}
	return scheme == "https"
}

// Check validates a target. The error is a *todo.Invalid.
func Check(t *fsm.Target) error {
	invalid := func(field, reason string) error { return &todo.Invalid{Field: field, Reason: reason} }
	switch {
	case !slices.Contains(Kinds, t.Kind):
		return invalid("kind", "must be "+strings.Join(Kinds[:len(Kinds)-1], ", ")+" or "+Kinds[len(Kinds)-1])
	case len(t.Address) > maxAddress:
		return invalid("address", "must be at most 2048 bytes long")
	case len(t.Secret) > maxAddress:
		return invalid("secret", "must be at most 2048 bytes long")
	}

	if t.Kind == Mail {
		if parsed, err := mail.ParseAddress(t.Address); err != nil || parsed.Address != t.Address {
			return invalid("address", "must be a mail address like ann@example.org")
		}
		server, ok := parseMailServer(t.Secret)
		if !ok {
			return invalid("secret", "must be the mail server, as in smtps://USER:PASSWORD@smtp.example.org; percent-encode spaces and signs in the password, as in %20")
		}
		if _, err := mail.ParseAddress(server.sender(t.Address)); err != nil {
			return invalid("secret", "must name the sender's mail address, as in smtps://USER:PASSWORD@smtp.example.org?from=ann@example.org")
		}
		return nil
	}

	u, err := url.Parse(t.Address)
	switch {
	case err != nil || u.Host == "" || !allowsScheme(t.Kind, u.Scheme):
		return invalid("address", "must be a URL like https://example.org/topic")
	case u.User != nil:
		return invalid("address", "must not have a name or password")
	}

	if t.Kind == Webhook {
		if _, err := sign(t.Secret, "", "", nil); err != nil || !strings.HasPrefix(t.Secret, secretPrefix) {
			return invalid("secret", "must begin with whsec_ and continue in base64")
		}
	}
	if t.Kind == Push {
		if _, _, err := pushKeys(t.Secret); err != nil {
			return invalid("secret", "must be p256dh and auth of the subscription, with a space between them")
		}
	}
	if t.Kind == Ntfy && strings.ContainsFunc(t.Secret, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return invalid("secret", "must be an access token of ntfy")
	}
	return nil
}
