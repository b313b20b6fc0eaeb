package signin

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"

	"strings"
)

// TokenPrefix begins every token, so that people and secret scanners recognise it.
const TokenPrefix = "tdd_"

const (
	secretLen = 26 // characters of base32, 130 random bits
	sumLen    = 6  // characters of the checksum
)

// NewSecret returns 130 random bits as 26 letters and digits: a session or the code of a link.
func NewSecret() string { return strings.ToLower(rand.Text()) }

// NewToken returns a new token. Store its hash and show it once.
func NewToken() string {
	secret := NewSecret()
	return TokenPrefix + secret + sum(secret)
}

// CheckToken verifies the form and checksum of a token, which catches incomplete copies. The error does not contain the text.
func CheckToken(text string) error {
	secret, ok := strings.CutPrefix(text, TokenPrefix)
	if !ok || len(secret) != secretLen+sumLen || sum(secret[:secretLen]) != secret[secretLen:] {
		return errToken
	}
	return nil
}

func sum(secret string) string {
	h := sha256.Sum256([]byte(TokenPrefix + secret))
	return strings.ToLower(base32.StdEncoding.EncodeToString(h[:])[:sumLen])
}
