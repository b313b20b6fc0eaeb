package main

import (
	"bytes"
	"encoding/json"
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

	h.want("password", []string{"3"}, 2, "will stop", "nightly backups", "LAST USED", `token "stolen"`, "nothing was changed")
	h.want("password", []string{endOfInput}, 1)
	wantWorks("stolen", true)

	// The token that was made last has the number 1.
	h.want("password", []string{"2", "a long and secret password", "four other words", "four other words"}, 0,
		`ended the token "stolen"`, `!ended the token "phone"`)
	wantWorks("phone", true)
	wantWorks("stolen", false)

	inScript("password --keep "+tokens["phone"].ID, "four other words\nfive more words than that\n")
	wantWorks("phone", true)
	if out := inScript("password", "five more words than that\nthe last of them all\n"); !strings.Contains(out, `ended the token "phone"`) {
		t.Errorf("a script gets %q, want the name of the token that has ended", out)
	}
	wantWorks("phone", false)
}
