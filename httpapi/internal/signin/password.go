// Package signin creates and verifies credentials: passwords, tokens, sessions and one-time links. It stores nothing. The cluster
// stores only hashes.
package signin

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"runtime"
	"strings"
	"unicode/utf8"

	"golang.org/x/crypto/argon2"
	"golang.org/x/text/unicode/norm"
)

// The cost of a password hash, as OWASP recommends it: about 70 ms of one core.
const (
	argonMemory = 19 << 10 // KiB
	argonTime   = 2
	saltBytes   = 16
	hashBytes   = 32
	// argonPrefix begins every hash in the PHC string format. It names the cost, so a later release can raise it and still
	// check older hashes.
	argonPrefix = "$argon2id$v=19$m=19456,t=2,p=1$"
)

// The length of a password in characters. The upper limit only keeps the input small.
const (
	minPassword = 8
	maxPassword = 256
)

var errPassword = errors.New("a password has 8 to 256 characters: several words are easy to remember and hard to guess")

// Passwords hashes and checks passwords, on at most half of the cores at a time, so that sign-ins do not slow down everything
// else. Its methods may be called concurrently.
type Passwords struct{ slots chan struct{} }

// NewPasswords returns a Passwords for this machine.
func NewPasswords() *Passwords {
	return &Passwords{make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2))}
}

// Hash returns the hash of a new password. It fails if the password is too short or too long, or with the error of ctx.
func (p *Passwords) Hash(ctx context.Context, password string) (string, error) {
	if n := utf8.RuneCountInString(password); n < minPassword || n > maxPassword || !utf8.ValidString(password) {
		return "", errPassword
	}
	salt := make([]byte, saltBytes)
	rand.Read(salt)
	sum, err := p.sum(ctx, password, salt, nil)
	if err != nil {
		return "", err
	}
	return argonPrefix + base64.RawStdEncoding.EncodeToString(salt) + "$" + base64.RawStdEncoding.EncodeToString(sum), nil
}

// Check reports whether password matches hash. An empty or unknown hash matches nothing but takes as long, so timing does not
// reveal who has an account. Check calls begin once it has a slot, and stops if begin returns an error.
func (p *Passwords) Check(ctx context.Context, hash, password string, begin func() error) (bool, error) {
	rest, known := strings.CutPrefix(hash, argonPrefix)
	saltText, sumText, _ := strings.Cut(rest, "$")
	salt, err1 := base64.RawStdEncoding.DecodeString(saltText)
	want, err2 := base64.RawStdEncoding.DecodeString(sumText)
	if !known || err1 != nil || err2 != nil || len(salt) != saltBytes || len(want) != hashBytes {
		known, salt, want = false, make([]byte, saltBytes), make([]byte, hashBytes)
	}
	if len(password) > maxPassword*utf8.UTFMax {
		known, password = false, ""
	}
	sum, err := p.sum(ctx, password, salt, begin)
	return known && subtle.ConstantTimeCompare(sum, want) == 1, err
}

// SamePassword reports whether two texts count as one password.
func SamePassword(a, b string) bool { return norm.NFC.String(a) == norm.NFC.String(b) }

// sum waits for a slot and hashes the password. It normalises to NFC, because keyboards encode accents in two ways.
func (p *Passwords) sum(ctx context.Context, password string, salt []byte, begin func() error) ([]byte, error) {
	select {
	case p.slots <- struct{}{}:
		defer func() { <-p.slots }()
		if begin != nil {
			if err := begin(); err != nil {
				return nil, err
			}
		}
		return argon2.IDKey(norm.NFC.Bytes([]byte(password)), salt, argonTime, argonMemory, 1, hashBytes), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
