package httpapi

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"todod/fsm"
)

func TestEachPersonWithoutATargetIsToldOfARestoreOnce(t *testing.T) {
	inHousehold(t, func(h *household) {
		restore := func() {
			h.pass(time.Second)
			h.apply(fsm.SetSetting{Name: fsm.SettingRestored, Value: fmt.Sprint(time.Now().UnixMilli())}.Command(""))
			h.pass(time.Second)
		}
		want := func(when, people string) {
			t.Helper()
			var told []string
			for _, who := range []string{"ada", "ann", "bob", "eve"} {
				if h.secrets[who] != "" && strings.Contains(h.must(who, "GET", "/v1/preferences", "").body, `"targets_lost":true`) {
					told = append(told, who)
				}
			}
			if got := strings.Join(told, " "); got != people {
				t.Errorf("%s, %q are told, want %q", when, got, people)
			}
		}
		h.upgrade()
		want("without a restore", "")
		restore()
		h.apply(fsm.SetPerson{Person: fsm.Person{ID: strings.Repeat("eve", 9)[:26], Name: "eve", Password: "eve"}}.Command(fsm.Root))
		h.signIn("eve", "eve")
		want("after one", "ada ann bob")
		h.must("ann", "PATCH", "/v1/preferences", `{"targets_lost":false}`)
		h.must("bob", "POST", "/v1/reminders/targets", `{"kind":"ntfy","address":"https://ntfy.example/bob"}`)
		want("after ann's answer and bob's target", "ada")
		restore()
		want("after the next one", "ada ann eve")
	})
}
