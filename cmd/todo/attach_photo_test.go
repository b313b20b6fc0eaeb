package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAttachRemovesTheLocationUnlessExact(t *testing.T) {
	h := newHousehold(t, "add home Tap")
	const photo = "internal/photo/testdata/gps.jpg"
	original, err := os.ReadFile(photo)
	must(t, err)

	if out := h.script("attach home 1 " + photo); !strings.Contains(out, "without its location") {
		t.Errorf("attach says %q, want a word about the location", out)
	}
	if stored := h.script("attach home 1 --get 1 -"); strings.Contains(stored, "Secretville") {
		t.Error("the stored photo has its location")
	}

	if out := h.script("attach home 1 --exact " + photo); strings.Contains(out, "location") {
		t.Errorf("attach --exact says %q, want no word about the location", out)
	}
	if h.script("attach home 1 --get 2 -") != string(original) {
		t.Error("--exact has changed the photo")
	}

	heic := filepath.Join(t.TempDir(), "tap.heic")
	must(t, os.WriteFile(heic, []byte("\x00\x00\x00\x18ftypheic"), 0o600))
	if out := h.script("attach home 1 '" + heic + "'"); !strings.Contains(out, "keeps its location") {
		t.Errorf("attach says %q, want a word that a HEIC cannot be cleaned", out)
	}
}
