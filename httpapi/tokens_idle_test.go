package httpapi

import (
	"slices"
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/httpapi/api"
)

// switchOffFor lets time pass while the node is off.
func (h *household) switchOffFor(d time.Duration) {
	h.stop()
	h.pass(d)
	h.start()
}

// wantRings adds a reminder for ann, and checks which of her targets get it.
func (h *household) wantRings(title string, makers ...string) {
	h.t.Helper()
	h.must("ann", "POST", "/v1/lists/l/entries", remindIn(title, time.Minute))
	for i := range makers {
		makers[i] += " " + title
	}
	h.wantSent(2*time.Minute, makers...)
}

// tokenID returns the id under which a token of ann is listed, "" if it is not.
func (h *household) tokenID(name string) string {
	var all api.Credentials
	h.must("ann", "GET", "/v1/tokens", "").decode(&all)
	if i := slices.IndexFunc(all.Tokens, func(c api.Credential) bool { return c.Name == name }); i >= 0 {
		return all.Tokens[i].ID
	}
	return ""
}

func TestTargetsOutlastAnIdleToken(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.token("idle", "ann")
		h.token("bare", "ann")
		var limited api.Token
		h.must("ann", "POST", "/v1/tokens", `{"name":"limited","days":100}`).decode(&limited)
		h.secrets["limited"] = limited.Token
		h.addHook("idle").want(200, "")
		h.addHook("limited").want(200, "")
		browser := fsm.Credential{Hash: fsm.HashSecret("browser"), Person: strings.Repeat("ann", 9)[:26], Idle: sessionIdle.Milliseconds()}
		h.apply(fsm.SignIn{Credential: browser, Password: "ann"}.Command(""))
		h.apply(fsm.Target{ID: "push", Kind: "push", Address: "push"}.Command(fsm.HashSecret("browser")))
		h.wantRings("a", "idle", "limited", "push")

		h.switchOffFor(tokenIdle)
		h.as("idle", "GET", "/v1/lists", "").want(401, "")
		h.token("new", "ann") // this deletes the tokens that have ended
		h.wantRings("b", "idle")
		if h.tokenID("idle") == "" || h.tokenID("bare") != "" || h.tokenID("limited") != "" {
			h.t.Fatalf("of the old tokens, only idle must be listed: %s", h.must("ann", "GET", "/v1/tokens", "").body)
		}

		h.must("ann", "DELETE", "/v1/tokens/"+h.tokenID("idle"), "")
		h.wantRings("c")
	})
}

func TestTargetsThatEndedBeforeVersion5StayEnded(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.apply(fsm.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{Group: 4}.Encode()})
		h.token("ended", "ann")
		h.addHook("ended").want(200, "")
		h.switchOffFor(tokenIdle / 2)
		h.token("later", "ann")
		h.addHook("later").want(200, "")
		h.switchOffFor(tokenIdle/2 + time.Hour)
		h.wantRings("a", "later")

		h.upgrade()
		h.switchOffFor(tokenIdle)
		h.wantRings("b", "later")
	})
}
