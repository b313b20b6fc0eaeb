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
}

func TestAttachAsksBeforeItSendsWhatItCannotClean(t *testing.T) {
	h := newHousehold(t, "add home Tap")
	const text, heic = "internal/photo/testdata/plain.txt", "internal/photo/testdata/ask.heic"
	h.wantRemark("attach home 1 "+text+" "+heic, 2, "--exact")
	h.want("attach home 1 "+heic, []string{"n"}, 1, "where it was taken")
	h.want("attach home 1 "+heic, []string{""}, 1)
	if shown := h.script("show home 1"); strings.Contains(shown, "ask.heic") || strings.Contains(shown, "plain.txt") {
		t.Fatalf("a file was sent without consent:\n%s", shown)
	}

	h.want("attach home 1 "+heic, []string{"y"}, 0, "ask.heic")
	h.wantRemark("attach home 1 --exact "+heic, 0, "")
	h.wantRemark("attach home 1 "+text, 0, "")
}

func TestRefusedAttachCallsNoPhotoSent(t *testing.T) {
	h := newHousehold(t, "add home Tap")
	out, code := h.try("attach home 1 internal/photo/testdata/gps.jpg internal/photo/testdata/ask.heic")
	if code != 2 || strings.Contains(out, "gps.jpg") {
		t.Errorf("attach exits with %d and says %q, want 2 and no word about gps.jpg", code, out)
	}
}

func TestAttachMeasuresAPhotoAfterCleaning(t *testing.T) {
	h := newHousehold(t, "add home Tap")
	photo, err := os.ReadFile("internal/photo/testdata/gps.jpg")
	must(t, err)
	withVideo := filepath.Join(t.TempDir(), "motion.jpg")
	must(t, os.WriteFile(withVideo, append(photo, make([]byte, 11<<20)...), 0o600))

	h.wantRemark("attach home 1 --exact '"+withVideo+"'", 2, "more than 10 MiB")
	h.wantRemark("attach home 1 '"+withVideo+"'", 0, "without its location")
}
