package jointoken

import (
	"reflect"
	"strings"
	"testing"
)

// A join token holds a random secret and at most maxAddrs addresses. Its text parses back, also in upper case.
func TestToken(t *testing.T) {
	token := New([]string{"10.0.0.1:7454", "[::1]:7454", "n3:7454", "n4:7454"})
	text := token.String()
	for _, given := range []string{text, Prefix + strings.ToUpper(text[len(Prefix):])} {
		if got, err := Parse(given); err != nil || !reflect.DeepEqual(got, token) || len(got.Addrs) != maxAddrs {
			t.Errorf("%q: %+v, %v, want %+v", given, got, err, token)
		}
	}
	if New(token.Addrs).Secret == token.Secret {
		t.Error("two tokens have the same secret")
	}

	// Each typing error is noticed, and the error does not reveal the token.
	for i := range text {
		changed := []byte(text)
		changed[i]++
		if changed[i] == '8' { // base32 has only the digits 2 to 7
			changed[i] = '2'
		}
		if _, err := Parse(string(changed)); err == nil || strings.Contains(err.Error(), text[20:]) {
			t.Errorf("with another character %d: %v", i, err)
		}
	}

	for _, bad := range []string{"", Prefix, text[:len(text)-1], text + "a", "10.0.0.1:5454"} {
		if _, err := Parse(bad); err == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}

// ParseSecret returns the hash of a generated secret, and ignores white space around it. It refuses any other text,
// even with a single typing error.
func TestSecret(t *testing.T) {
	text := NewSecret()
	hash, err := ParseSecret("\n" + text + "\n")
	if err != nil || len(hash) != 64 {
		t.Errorf("ParseSecret gave %q, %v, want a hash of 64 characters", hash, err)
	}
	if other, _ := ParseSecret(NewSecret()); other == hash {
		t.Error("two secrets are equal")
	}

	typo := text[:20] + "z" + text[21:]
	if typo == text {
		typo = text[:20] + "y" + text[21:]
	}
	for _, bad := range []string{"", "x", text[:len(text)-1], text + "a", typo, "password"} {
		if hash, err := ParseSecret(bad); err == nil {
			t.Errorf("%q has the hash %s", bad, hash)
		}
	}
}

func TestProof(t *testing.T) {
	hash := Hash("secret")
	proof := Proof(hash, Newcomer, []byte("this connection"))
	if !Proves(proof, hash, Newcomer, []byte("this connection")) {
		t.Error("a right proof is refused")
	}
	if Proves(proof, hash, Member, []byte("this connection")) || Proves(proof, hash, Newcomer, []byte("another one")) ||
		Proves(proof, Hash("guess"), Newcomer, []byte("this connection")) ||
		Proves(nil, hash, Newcomer, []byte("this connection")) {
		t.Error("a wrong proof is accepted")
	}
}

func FuzzParse(f *testing.F) {
	f.Add(New([]string{"10.0.0.1:7454"}).String())
	f.Add(Prefix + "aaaa")
	f.Fuzz(func(t *testing.T, text string) {
		if token, err := Parse(text); err == nil && !strings.EqualFold(token.String(), text) {
			t.Errorf("%q became %q", text, token)
		}
	})
}
