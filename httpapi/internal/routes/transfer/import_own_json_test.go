package transfer

import (
	"net/http"
	"strings"
	"testing"

	"todod/httpapi/internal/apitest"
)

const jsonOfBob = "/v1/lists/bob/export?format=json"

func TestOneJSONExportIsEditedTwice(t *testing.T) {
	w := apitest.NewWorld(t)
	w.Post("bob", `{"title":"Milk","notes":"two"}`)
	w.Post("bob", `{"title":"Tax"}`)
	export := w.Get(jsonOfBob)
	w.PatchBob(1, `{"notes":"three"}`)
	w.Do("DELETE", "/v1/lists/bob/entries/2", "")

	wantImport(w, "", export, "0 0 2 0 0", "Milk (three)", "differs: notes", `"Tax" stays in the trash`)
	wantImport(w, "", strings.Replace(export, "Milk", "Oat milk", 1), "0 1 1 0 0", "Oat milk (three)")
	wantImport(w, "", strings.Replace(export, "Milk", "Soy milk", 1), "0 1 1 0 0", "Soy milk (three)")
	wantImport(w, "overwrite=true", export, "1 1 0 0 0", "Milk (two) / Tax")
}

func TestJSONExportsIntoAnotherCluster(t *testing.T) {
	home, away := apitest.NewWorld(t), apitest.NewWorld(t)
	home.Post("bob", `{"title":"Milk","notes":"two"}`)
	first := home.Get(jsonOfBob)
	home.PatchBob(1, `{"title":"Oat milk","notes":"three"}`)
	second := home.Get(jsonOfBob)

	away.Node.Now = home.Node.Now + 1000
	wantImport(away, "", first, "1 0 0 0 0", "Milk (two)")
	wantImport(away, "", first, "0 0 1 0 0", "Milk (two)")
	away.PatchBob(1, `{"notes":"mine"}`)
	wantImport(away, "", second, "0 1 0 0 0", "Oat milk (mine)")
	wantImport(away, "", first, "0 0 1 0 0", "Oat milk (mine)")
	wantImport(away, "", second, "0 0 1 0 0", "Oat milk (mine)")
}

func TestCopyOfABinaryValueFollowsJSONExports(t *testing.T) {
	const path = "/v1/lists/bob/values/k"
	home, away := apitest.NewWorld(t), apitest.NewWorld(t)
	away.Node.Now = home.Node.Now + 1000
	for _, value := range []string{"\xffone", "\xfftwo", "text", "\xffthree"} {
		home.Do("PUT", path, value)
		away.Do("POST", "/v1/lists/bob/import", home.Get(jsonOfBob)).Want(http.StatusOK, "")
		if got := away.Get(path); got != value {
			t.Errorf("the copy has the value %q, want %q", got, value)
		}
	}
}
