package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"todod/httpapi/api"
)

func TestPasswordAsksWhichTokensStay(t *testing.T) {
	h := newHousehold(t)
	h.signUp("ann", h)
	tokens := map[string]api.Token{}
	for _, name := range []string{"phone", "stolen"} {
		var token api.Token
		must(t, json.Unmarshal([]byte(h.script("token "+name+" -o json")), &token))
		tokens[name] = token
	}
	wantWorks := func(name string, want bool) {
		t.Helper()
		if out, code := h.try("TODO_TOKEN=" + tokens[name].Token + " lists"); (code == 0) != want {
			t.Errorf("the token %s gives exit code %d, want it to work: %v\n%s", name, code, want, out)
		}
	}
	inScript := func(line, input string) string {
		t.Helper()
		var out bytes.Buffer
		args, env := h.command(line)
		if code := run(t.Context(), args, strings.NewReader(input), &out, &out, env); code != 0 {
			t.Fatalf("todo %s exits with %d:\n%s", line, code, &out)
		}
		return out.String()
	}

	h.want("token", nil, 0, "  -  ") // no token is used yet
	h.want("password", []string{"none", "wrong", "four other words", "four other words"}, 2,
		"the password until now is wrong", "!stay valid")
	h.want("password", []string{"3"}, 2, "will stop", "nightly backups", "LAST USED", `token "stolen"`, "nothing was changed")
	h.want("password", []string{endOfInput}, 1)
	wantWorks("stolen", true)

	// The token that was made last has the number 1.
	h.want("password", []string{"2", "a long and secret password", "four other words", "four other words"}, 0,
		`ended the token "stolen"`, `!ended the token "phone"`)
	wantWorks("phone", true)
	wantWorks("stolen", false)

	out := inScript("password -o json --keep "+tokens["phone"].ID, "four other words\nfive more words than that\n")
	if strings.Join(strings.Fields(out), "") != `{"grants":[]}` {
		t.Errorf("-o json gives %q, want no grants in JSON", out)
	}
	wantWorks("phone", true)
	if out := inScript("password", "five more words than that\nthe last of them all\n"); !strings.Contains(out, `ended the token "phone"`) {
		t.Errorf("a script gets %q, want the name of the token that has ended", out)
	}
	wantWorks("phone", false)
}

func TestPasswordSaysThatAnOldClusterEndsNothing(t *testing.T) {
	for name, previewStatus := range map[string]int{"0.14.0": http.StatusMethodNotAllowed, "held at version 10": http.StatusOK} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			w.Header().Set("Todod-Cluster-Version", "10")
			switch {
			case r.Method == http.MethodPut:
				w.WriteHeader(http.StatusNoContent)
			case r.URL.Path == "/v1/session/password" && previewStatus != http.StatusOK:
				w.Header().Set("Content-Type", "application/problem+json")
				w.WriteHeader(previewStatus)
				fmt.Fprint(w, `{"status":405,"code":"method"}`)
			default:
				fmt.Fprint(w, `{"grants":[],"lists":[],"rev":1}`)
			}
		}))
		t.Cleanup(node.Close)

		var out bytes.Buffer
		args := []string{"password", "--server", node.Listener.Addr().String()}
		code := run(t.Context(), args, strings.NewReader("the old one\nfour other words\n"), &out, &out, func(string) string { return "" })
		for _, want := range []string{"links stay valid", "--end ID", "changed the password"} {
			if code != 0 || !strings.Contains(out.String(), want) {
				t.Errorf("%s: password exits with %d and says %q, want 0 and %q", name, code, &out, want)
			}
		}
	}
}
