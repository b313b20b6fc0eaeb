package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"todod/httpapi/api"
)

func TestNeedVersion(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Todod-Cluster-Version", "2")
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, "{}")
	}))
	defer node.Close()
	c, err := api.NewClient([]string{node.URL}, api.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := NeedVersion(t.Context(), c, 2, Feature{Name: "snoozing"}); err != nil {
		t.Errorf("at the version of the feature: %v", err)
	}
	for f, code := range map[Feature]int{{Name: "flying"}: Failed, {Name: "flying", Exit: Conflict, Instead: "walk"}: Conflict} {
		err := NeedVersion(t.Context(), c, 3, f)
		if err == nil || Code(err) != code || !strings.HasPrefix(err.Error(), "flying needs version 3 of the cluster, which is at 2: ") || !strings.HasSuffix(err.Error(), f.Instead) {
			t.Errorf("%+v: got %v with exit code %d, want %d", f, err, Code(err), code)
		}
	}
}
