package fsm

import (
	"bytes"
	"slices"
	"testing"

	"todod/fsm/todo"
)

func (n *node) setSecret(p SetSecret) todo.Code {
	n.tb.Helper()
	c := p.Command()
	return n.do(&c)[0].Code
}

// secret returns the value of a secret, "" if there is none.
func (n *node) secret(key string) string {
	v := n.view()
	defer v.Close()
	s, _ := v.Secret(key, testTime+n.elapsed)
	return s.Value
}

// SetSecret stores a value, or deletes it if the value is empty. With Compare, the stored value must equal Old.
func TestSecrets(t *testing.T) {
	n := newNode(t)
	for i, s := range []struct {
		later int64 // ms since the previous step
		set   SetSecret
		want  todo.Code
		value string // after the command
	}{
		{0, SetSecret{Key: "ca/key", Value: "k1"}, todo.OK, "k1"},
		{0, SetSecret{Key: "ca/key", Value: "k2", Compare: true}, todo.Precondition, "k1"},
		{0, SetSecret{Key: "ca/key", Value: "k2", Compare: true, Old: "k1"}, todo.OK, "k2"},
		{0, SetSecret{Key: "ca/key"}, todo.OK, ""},
		// A lock has one holder, who can renew and release it. It also expires.
		{0, SetSecret{Key: "lock/a", Value: "n1", Lasts: 1000, Compare: true}, todo.OK, "n1"},
		{500, SetSecret{Key: "lock/a", Value: "n2", Lasts: 1000, Compare: true}, todo.Precondition, "n1"},
		{0, SetSecret{Key: "lock/a", Value: "n1", Lasts: 1000, Compare: true, Old: "n1"}, todo.OK, "n1"},
		{900, SetSecret{Key: "lock/a", Value: "n2", Lasts: 1000, Compare: true}, todo.Precondition, "n1"},
		{200, SetSecret{Key: "lock/a", Value: "n2", Lasts: 1000, Compare: true}, todo.OK, "n2"},
		{0, SetSecret{Key: "lock/a", Compare: true, Old: "n1"}, todo.Precondition, "n2"},
		{0, SetSecret{Key: "lock/a", Compare: true, Old: "n2"}, todo.OK, ""},
	} {
		n.elapsed += s.later
		if got := n.setSecret(s.set); got != s.want {
			t.Errorf("step %d: got %d, want %d", i, got, s.want)
		}
		if got := n.secret(s.set.Key); got != s.value {
			t.Errorf("after step %d: %q, want %q", i, got, s.value)
		}
	}
	n.flushAndCheck()
}

// Secrets survive a restore, but no backup has them.
func TestSecretsAreNotBackedUp(t *testing.T) {
	n := newNode(t)
	n.do(addCommand("bob", "one"))
	for _, key := range []string{"ca/key", "ca/old", "cb"} {
		n.setSecret(SetSecret{Key: key, Value: "known secret"})
	}
	backup := n.backup()
	if bytes.Contains(backup, []byte("known")) {
		t.Error("a backup has a secret")
	}

	if code := n.restoreAs(Root, backup); code != todo.OK {
		t.Fatalf("the restore gave code %d, want OK", code)
	}
	v := n.view()
	defer v.Close()
	if got := v.SecretKeys("ca/"); !slices.Equal(got, []string{"ca/key", "ca/old"}) {
		t.Errorf("the keys below ca/ are %q, want ca/key and ca/old", got)
	}
}

// Signing everybody out, as after the theft of a machine, also deletes the cluster's secrets.
func TestGlobalSignOutDeletesSecrets(t *testing.T) {
	n := newNode(t)
	n.addPeople("ann")
	for _, key := range []string{"acme/key", "ca", SecretNames} {
		n.setSecret(SetSecret{Key: key, Value: "x"})
	}
	if code := n.account(Root, SignOut{}); code != todo.OK {
		t.Fatalf("signing everybody out gave code %d, want OK", code)
	}
	v := n.view()
	defer v.Close()
	if got := v.SecretKeys(""); !slices.Equal(got, []string{SecretNames}) {
		t.Errorf("%q are left, want only SecretNames", got)
	}
}
