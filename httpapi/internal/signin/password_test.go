package signin

import (
	"context"
	"strings"
	"testing"
)

func TestPasswords(t *testing.T) {
	p, ctx := NewPasswords(), t.Context()
	hash, err := p.Hash(ctx, "caf\u00e9 am See")
	if err != nil {
		t.Fatal(err)
	}
	if again, _ := p.Hash(ctx, "caf\u00e9 am See"); again == hash {
		t.Error("two hashes of a password are equal: they have no salt")
	}
	for _, c := range []struct {
		hash, password string
		fits           bool
	}{
		{hash, "caf\u00e9 am See", true},
		{hash, "cafe\u0301 am See", true}, // the same letters, composed by another keyboard
		{hash, "cafe am See", false},
		{hash, "", false},
		{hash, strings.Repeat("x", 1<<20), false},
		{"", "caf\u00e9 am See", false},
		{argonPrefix + "$", "", false},
		{strings.Replace(hash, "m=19456", "m=4294967295", 1), "caf\u00e9 am See", false}, // from a forged backup
	} {
		if fits, err := p.Check(ctx, c.hash, c.password, nil); fits != c.fits || err != nil {
			t.Errorf("%q with %.20q: %v, %v", c.hash, c.password, fits, err)
		}
	}
	for _, bad := range []string{"", "1234567", strings.Repeat("x", 257), "12345678\xff"} {
		if _, err := p.Hash(ctx, bad); err == nil || bad != "" && strings.Contains(err.Error(), bad) {
			t.Errorf("the password %.20q gave %v, want a refusal that does not quote it", bad, err)
		}
	}
}

// A password that waits for a slot does not outlive its request.
func TestPasswordsWaitForASlot(t *testing.T) {
	p := NewPasswords()
	for range cap(p.slots) {
		p.slots <- struct{}{}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if fits, err := p.Check(ctx, "", "password", nil); fits || err != context.Canceled {
		t.Errorf("got %v, %v", fits, err)
	}
}

func BenchmarkPassword(b *testing.B) {
	p := NewPasswords()
	for b.Loop() {
		_, _ = p.Check(b.Context(), "", "correct horse battery staple", nil)
	}
}
