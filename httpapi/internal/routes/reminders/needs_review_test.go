package reminders

import (
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/httpapi/internal/apitest"
)

// changePassword applies the command of PUT /v1/session/password, because the householders have no real hashes.
func changePassword(h *apitest.Household, name string) {
	person := fsm.Person{ID: strings.Repeat(name, 9)[:26], Password: "another hash"}
	h.Apply(fsm.SetPerson{Person: person}.Command(fsm.HashSecret(h.Secrets[name])))
}

func TestANewPasswordPausesChangesUntilTheTargetIsKept(t *testing.T) {
	apitest.WithHooks(t, func(h *apitest.Household) {
		changePassword(h, "ann")
		addTitle(h, "a")
		h.WantChanges(time.Minute, "ann", "")
		h.Must("ann", "GET", "/v1/reminders", "").Contains(`"needs_review":true`).Omits("unconfirmed")
		h.Must("ann", "GET", "/v1/people", "").Contains(`"unconfirmed_targets":1`)
		h.Must("bob", "GET", "/v1/reminders", "").Omits("needs_review")

		h.Must("ann", "POST", strings.TrimSuffix(h.ChangesPath("ann"), "/changes")+"/keep", "")
		h.WantChanges(time.Minute, "ann", "ann add l a")
		h.Must("ann", "GET", "/v1/reminders", "").Omits("needs_review")
	})
}

func TestANewPasswordStopsNoReminderOrNotice(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		threeLists(h)
		changePassword(h, "bob")
		h.Must("bob", "GET", "/v1/reminders", "").Contains(`"needs_review":true`)
		remindSoon(h, "ann", "house", "Door", `,"assignee":"bob"`)
		wantReminders(h, 5*time.Minute, "bob Door")
		h.WantNotices(time.Second, "bob assigned Door")
	})
}

func TestANewPasswordAtVersion9MarksNoTarget(t *testing.T) {
	apitest.InOldHousehold(t, 9, func(h *apitest.Household) {
		threeLists(h)
		changePassword(h, "bob")
		h.Must("bob", "GET", "/v1/reminders", "").Omits("needs_review")
	})
}
