package deliver

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// maxReason limits the characters that are kept of a service's own explanation.
	maxReason = 120
	// minSecret is the length from which a part of an address counts as a secret.
	minSecret = 6
)

// reasonIn returns the explanation in the body of an error response, or "". It is logged, so it omits the request's secrets.
func reasonIn(body []byte, req *http.Request) string {
	text := strings.TrimSpace(string(body))
	if strings.HasPrefix(text, "<") || !utf8.ValidString(text) { // HTML or binary data
		return ""
	}
	if strings.HasPrefix(text, "{") {
		var in struct{ Reason, ErrorDescription, Message, Error string } // of Apple, Gotify, Discord and Mozilla, ntfy
		_ = json.Unmarshal(body, &in)                                    // fields of other types stay empty
		text = cmp.Or(in.Reason, in.ErrorDescription, in.Message, in.Error)
	}
	// Any long part of the path, the query or the authorization may be a secret.
	secrets := strings.FieldsFunc(req.URL.RequestURI()+" "+req.Header.Get("Authorization"), func(r rune) bool {
		return strings.ContainsRune("/?&= ", r)
	})
	return shortReason(text, slices.DeleteFunc(secrets, func(s string) bool { return len(s) < minSecret })...)
}

// shortReason returns the beginning of a text as one line, without the secrets.
func shortReason(text string, secrets ...string) string {
	for _, secret := range secrets {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, "…")
		}
	}
	words := strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	return fmt.Sprintf("%.*s", maxReason, strings.Join(words, " "))
}
