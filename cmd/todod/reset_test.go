package main

import (
	"os"
	"testing"
)

func TestFindData(t *testing.T) {
	t.Chdir(t.TempDir())
	want := func(given, want string) {
		t.Helper()
		if got := findData(given, "service"); got != want {
			t.Errorf("--data %q: got %s, want %s", given, got, want)
		}
	}
	create := func(path string) {
		if err := os.MkdirAll(path, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	want("", "./data")
	create("service")
	create("data/photos") // no node
	want("", "service")
	want("./data", "./data")
	create("data/n1/node.json")
	want("", "./data")
}
