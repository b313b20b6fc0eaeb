package main

import (
	"strings"
	"testing"

	"github.com/evanw/esbuild/pkg/api"

	"todod/httpapi/page"
	"todod/server/languages"
)

// The script that tells of an old browser has no syntax that such a browser lacks.
func TestGuardRunsInOldBrowsers(t *testing.T) {
	p, err := page.LoadIn(languages.English)
	if err != nil {
		t.Fatal(err)
	}
	_, guard, _ := strings.Cut(string(p.LinkedDocument(nil)), "<script>")
	guard, _, _ = strings.Cut(guard, "</script>")
	old, present := api.Transform(guard, api.TransformOptions{Target: api.ES5}), api.Transform(guard, api.TransformOptions{})
	if !strings.Contains(guard, "too old") || len(old.Errors) > 0 || string(old.Code) != string(present.Code) {
		t.Errorf("the guard is not ECMAScript 5: %v\n%s", old.Errors, guard)
	}
}
