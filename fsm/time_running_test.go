package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// wantKept purges what is due, and checks whether the to-do 1 of the list bob is in the trash, and the to-do 2 has its history.
func (n *node) wantKept(when string, wantTrash, wantHistory bool) {
	n.tb.Helper()
	n.do(purgeCommand(10))
	v := n.view()
	defer v.Close()
	_, inTrash := v.Trashed("bob", 1)
	_, hasHistory := v.rows.oldestTrace(0)
	if inTrash != wantTrash || hasHistory != wantHistory || n.r.HasExpired(n.r.Time()) {
		n.tb.Fatalf("%s: got trash %v and history %v, want %v and %v, and nothing more to purge",
			when, inTrash, hasHistory, wantTrash, wantHistory)
	}
}

func newNodeWithTrashAndHistory(t *testing.T) *node {
	t.Parallel()
	n := newCurrentNode(t)
	n.do(addCommand("bob", "a"), addCommand("bob", "b"), todoCommand(deleteOp("bob", 1)), todoCommand(titleOp("bob", 2, "c")))
	return n
}

func TestTrashAndHistoryAgeOnlyByRunningTime(t *testing.T) {
	n := newNodeWithTrashAndHistory(t)
	n.passTime(10 * dayMS)
	n.setTime(TimeConfirmed, n.elapsed+400*dayMS)
	n.passTime(2 * dayMS)
	n.wantKept("at a wrong date", true, true)

	n.setTime(TimeCorrected, 12*dayMS)
	n.passTime((todo.TrashDays-12)*dayMS - 1)
	n.wantKept("just before the end of the trash", true, true)
	n.passTime(1)
	n.wantKept("at the end of the trash", false, true)
	n.passTime((todo.HistoryDays - todo.TrashDays) * dayMS)
	n.wantKept("at the end of the history", false, false)
}

// The machine is off for eight hours each night. The trash of 30 days lasts at most 32 nights longer, which is under 11 days.
func TestTrashEmptiesOnAMachineThatIsOffEveryNight(t *testing.T) {
	n := newNodeWithTrashAndHistory(t)
	for day := 1; day <= 41; day++ {
		n.passTime(16 * hourMS)
		n.setTime(TimeJumped, n.elapsed+8*hourMS)
		if day <= 30 {
			n.wantKept("within 30 days", true, true)
		}
	}
	n.wantKept("after 41 days", false, true)
}

// newNodeWithExpiringAccess returns a node at which Ann has a token, a session and a link that each last for 30 days.
// The token "dated" has made a target.
func newNodeWithExpiringAccess(t *testing.T) *node {
	t.Parallel()
	const month = 30 * dayMS
	n := newCurrentNode(t)
	n.addPeople("ann")
	n.do(as("ann", addOp("l", "a")))
	n.account(hashOf("ann"),
		createToken("idle", Credential{Person: "ann", Idle: month}),
		createToken("dated", Credential{Person: "ann", End: month}),
		SignIn{Credential: Credential{Hash: hashOf("session"), Person: idOf("ann"), Idle: month}},
		MakeLink{Hash: hashOf("link"), Lasts: month, Lists: []string{"l"}})
	n.account(hashOf("dated"), Target{ID: "of the token", Kind: "ntfy"})
	return n
}

// tidyAccess sends the commands that delete Ann's expired credentials, links and targets. It returns how many of those from
// newNodeWithExpiringAccess are still stored.
func (n *node) tidyAccess() (stored int) {
	n.signInAgain("ann")
	n.account(hashOf("ann"), MakeLink{Hash: hashOf("another"), Lists: []string{"l"}}, Target{ID: "another", Kind: "ntfy"})

	v := n.view()
	defer v.Close()
	for _, key := range []string{
		textKey(tabCredential, hashOf("idle")), textKey(tabCredential, hashOf("dated")), textKey(tabCredential, hashOf("session")),
		textKey(tabLink, hashOf("link")), targetKey("", "of the token"),
	} {
		if v.rows.Get(key) != nil {
			stored++
		}
	}
	return stored
}

func TestWrongDateRefusesCredentialsButDeletesNone(t *testing.T) {
	n := newNodeWithExpiringAccess(t)
	wantValid := func(when string, want bool) {
		t.Helper()
		for _, secret := range []string{"idle", "dated", "session"} {
			if got := n.isSignedIn(secret); got != want {
				t.Errorf("%s: %q is valid: %v, want %v", when, secret, got, want)
			}
		}
	}

	n.setTime(TimeConfirmed, 400*dayMS)
	wantValid("at the wrong date", false)
	if stored := n.tidyAccess(); stored != 5 {
		t.Errorf("at the wrong date, %d rows are left, want all 5", stored)
	}

	n.setTime(TimeCorrected, hourMS)
	wantValid("after the correction", true)
}

func TestCredentialsAreDeletedAfterTheirRunningTime(t *testing.T) {
	n := newNodeWithExpiringAccess(t)
	n.passTime(30 * dayMS)
	if stored := n.tidyAccess(); stored != 0 {
		t.Errorf("after 30 days, %d rows are left, want none", stored)
	}
}
