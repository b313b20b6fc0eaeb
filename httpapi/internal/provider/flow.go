package provider

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"time"

	"golang.org/x/oauth2"
)

// FlowLasts is how long a person has to sign in at the provider.
const FlowLasts = 10 * time.Minute

// Flow is one sign-in at the provider. It travels sealed in a cookie, so any node can finish it and the cluster stores nothing.
type Flow struct {
	State, Nonce, Verifier string
	Began                  time.Time
	Redirect               string // the address to which the provider returns
	Next                   []byte // the local path to show afterwards; bytes, because JSON may make a string six times as long

	// A flow without these fields signs in.
	Code        string `json:",omitempty"` // of the one-time link to use
	DisplayName string `json:",omitempty"` // chosen with Code
	Session     string `json:",omitempty"` // the principal whose account to change
	Password    string `json:",omitempty"` // the hash of a first password for Session; without it the flow links

	NoProfile bool    `json:",omitempty"` // the provider has refused that scope
	Pending   Account `json:",omitzero"`  // waits for the person's yes
}

// Links reports whether the flow links a person to an account at the provider.
func (f *Flow) Links() bool { return f.Code != "" || f.Session != "" && f.Password == "" }

// AsksForProfile reports whether the flow asks for the scope that has the account's name.
func (f *Flow) AsksForProfile() bool { return f.Links() && !f.NoProfile }

// NewFlow returns a flow with new random values.
func NewFlow(now time.Time, redirect, next string) *Flow {
	return &Flow{
		State:    rand.Text(),
		Nonce:    rand.Text(),
		Verifier: oauth2.GenerateVerifier(),
		Began:    now,
		Redirect: redirect,
		Next:     []byte(next),
	}
}

// NewKey returns a key for Provider.Key.
func NewKey() []byte {
	key := make([]byte, 32)
	rand.Read(key)
	return key
}

func (p *Provider) sealer() (cipher.AEAD, error) {
	block, err := aes.NewCipher(p.Key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// Seal encrypts and authenticates a flow for a cookie.
func (p *Provider) Seal(f *Flow) (string, error) {
	sealer, err := p.sealer()
	if err != nil {
		return "", err
	}
	plain, err := json.Marshal(f)
	return base64.RawURLEncoding.EncodeToString(sealer.Seal(nil, nil, plain, nil)), err
}

// Open returns the flow in a cookie, or nil if it was not sealed with this provider's key.
func (p *Provider) Open(cookie string) (f *Flow) {
	sealer, err1 := p.sealer()
	sealed, err2 := base64.RawURLEncoding.DecodeString(cookie)
	if err1 != nil || err2 != nil {
		return nil
	}
	if plain, err := sealer.Open(nil, nil, sealed, nil); err != nil || json.Unmarshal(plain, &f) != nil {
		return nil
	}
	return f
}
