package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

// The built page is committed, so that a build needs only Go. It must match its source.
func TestDistMatchesSource(t *testing.T) {
	files, err := build("../src")
	if err != nil {
		t.Fatal(err)
	}
	dist, err := os.ReadDir("../dist")
	if err != nil || len(dist) != len(files) {
		t.Errorf("dist has %d files, want %d: run make page (%v)", len(dist), len(files), err)
	}
	for name, want := range files {
		if got, err := os.ReadFile(filepath.Join("../dist", name)); err != nil || !bytes.Equal(got, want) {
			t.Errorf("dist/%s does not match src: run make page (%v)", name, err)
		}
	}
}
