package signin

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strconv"
	"strings"
	"time"
)

// PageTokenPrefix begins a page token.
const PageTokenPrefix = "tdp_"

// PageToken lets the web page fail over to another node, which does not receive its cookie. It is bound to a session and lasts a
// few minutes. It is not stored. Its HMAC is keyed with the stored hash of the session, so every node can verify it and it
// expires with the session.
type PageToken struct {
	Person string // ID
	Ends   time.Time
	sum    string
}

// NewPageToken returns a page token for a session, given by its stored hash.
func NewPageToken(person, session string, ends time.Time) string {
	t := PageToken{Person: person, Ends: ends}
	return t.text() + "_" + t.sign(session)
}

// ParsePageToken parses a page token. Do not trust the result until Proves has verified it.
func ParsePageToken(text string) (t PageToken, err error) {
	parts := strings.Split(strings.TrimPrefix(text, PageTokenPrefix), "_")
	if len(parts) != 3 {
		return t, errToken
	}
	end, err := strconv.ParseInt(parts[1], 10, 64)
	t = PageToken{Person: parts[0], Ends: time.Unix(end, 0), sum: parts[2]}
	if err != nil || t.text()+"_"+t.sum != text {
		return t, errToken
	}
	return t, nil
}

// Proves reports whether the token was made for a session, given by its stored hash.
func (t *PageToken) Proves(session string) bool {
	return hmac.Equal([]byte(t.sum), []byte(t.sign(session)))
}

func (t *PageToken) text() string {
	return PageTokenPrefix + t.Person + "_" + strconv.FormatInt(t.Ends.Unix(), 10)
}

func (t *PageToken) sign(session string) string { return sign(session, t.text()) }

// sign returns an HMAC in hexadecimal digits.
func sign(key, text string) string {
	h := hmac.New(sha256.New, []byte(key))
	h.Write([]byte(text))
	return hex.EncodeToString(h.Sum(nil))
}

// NewBrowser returns a device cookie for a browser in which a person signed in. Later attempts from that browser are rate limited
// separately. The cookie is signed with the password hash, so it cannot be forged and a new password revokes it.
func NewBrowser(passwordHash string) string {
	id := NewSecret()
	return id + "_" + sign(passwordHash, "browser "+id)
}

// Browser returns the ID in a device cookie, or "" if the cookie was not issued for this person.
func Browser(mark, passwordHash string) string {
	id, sum, _ := strings.Cut(mark, "_")
	if passwordHash == "" || !hmac.Equal([]byte(sum), []byte(sign(passwordHash, "browser "+id))) {
		return ""
	}
	return id
}

var errToken = errors.New("this is no token of todod: copy all of it")
