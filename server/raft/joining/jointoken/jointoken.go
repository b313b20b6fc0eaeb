// Package jointoken encodes the tokens with which new nodes join a cluster. A token's secret is never sent. Both sides of a
// connection prove that they know it, and the proofs are bound to that connection.
package jointoken

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"encoding/hex"
	"errors"
	"strings"
)

// Prefix is the prefix of every token.
const Prefix = "todod1-"

// Token is a token with its secret.
type Token struct {
	ID     string   // identifies the token in the cluster
	Secret string   // 16 random bytes
	Addrs  []string // the peer addresses of up to maxAddrs members
}

const (
	idBytes, secretBytes, sumBytes = 5, 16, 4
	// maxAddrs is how many members a token names. It works while one of them is up.
	maxAddrs = 3
)

var (
	encoding = base32.StdEncoding.WithPadding(base32.NoPadding)
	errBad   = errors.New("this is not a join token: copy the whole line that 'todod token' printed")
)

// New returns a token with a new secret. It names at most maxAddrs of the addresses.
func New(addrs []string) Token {
	b := make([]byte, idBytes+secretBytes)
	rand.Read(b)
	return Token{ID: encoding.EncodeToString(b[:idBytes]), Secret: string(b[idBytes:]), Addrs: addrs[:min(len(addrs), maxAddrs)]}
}

// Is reports whether text has the token prefix.
func Is(text string) bool { return strings.HasPrefix(text, Prefix) }

// String returns the token as text, which contains the secret.
func (t Token) String() string {
	id, _ := encoding.DecodeString(t.ID)
	b := append(append(id, t.Secret...), strings.Join(t.Addrs, ",")...)
	sum := sha256.Sum256(b)
	return Prefix + strings.ToLower(encoding.EncodeToString(append(b, sum[:sumBytes]...)))
}

// Parse reads a token. After Prefix comes the base32 form of: ID | secret | addresses with commas | checksum. The error
// does not contain the text.
func Parse(text string) (t Token, err error) {
	b, err := encoding.DecodeString(strings.ToUpper(strings.TrimPrefix(text, Prefix)))
	if !Is(text) || err != nil || len(b) <= idBytes+secretBytes+sumBytes {
		return t, errBad
	}
	b, checksum := b[:len(b)-sumBytes], b[len(b)-sumBytes:]
	if sum := sha256.Sum256(b); string(sum[:sumBytes]) != string(checksum) {
		return t, errBad
	}
	addrs := strings.Split(string(b[idBytes+secretBytes:]), ",")
	t = Token{ID: encoding.EncodeToString(b[:idBytes]), Secret: string(b[idBytes : idBytes+secretBytes]), Addrs: addrs}
	if !strings.EqualFold(t.String(), text) { // reject non-canonical base32
		return Token{}, errBad
	}
	return t, nil
}

// secretPrefix is the prefix of the secret in --secret-file.
const secretPrefix = "todod-secret-"

// errBadSecret omits the input, which may be a secret.
var errBadSecret = errors.New("this is not what 'todod secret' prints: make a new one")

// NewSecret returns a non-expiring secret for --secret-file.
func NewSecret() string {
	b := make([]byte, 32)
	rand.Read(b)
	sum := sha256.Sum256(b)
	return secretPrefix + strings.ToLower(encoding.EncodeToString(append(b, sum[:sumBytes]...)))
}

// ParseSecret returns the hash of the secret in a file.
func ParseSecret(text string) (hash string, err error) {
	text = strings.TrimSpace(text)
	digits, ok := strings.CutPrefix(text, secretPrefix)
	b, err := encoding.DecodeString(strings.ToUpper(digits))
	if !ok || err != nil || len(b) != 32+sumBytes {
		return "", errBadSecret
	}
	if sum := sha256.Sum256(b[:32]); string(sum[:sumBytes]) != string(b[32:]) {
		return "", errBadSecret
	}
	return Hash(string(b[:32])), nil
}

// Hash returns the SHA-256 of a secret. The cluster stores only this hash.
func Hash(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}

// The roles of the two sides. A proof is valid for one role only.
const (
	Newcomer = "newcomer"
	Member   = "member"
)

// Proof returns an HMAC that proves knowledge of a secret's hash. binding is the connection's TLS channel binding.
func Proof(hash, role string, binding []byte) []byte {
	h := hmac.New(sha256.New, []byte(hash))
	h.Write([]byte(role + "\x00"))
	h.Write(binding)
	return h.Sum(nil)
}

// Proves checks a proof in constant time.
func Proves(proof []byte, hash, role string, binding []byte) bool {
	return hmac.Equal(proof, Proof(hash, role, binding))
}
