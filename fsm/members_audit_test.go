package fsm

import (
	"fmt"
	"slices"
	"testing"

	"todod/fsm/machine"
)

// From version 6 the audit log has each join token, join and removal once. Refusals, repeats and new addresses leave no record.
func TestAuditOfMembers(t *testing.T) {
	for version, want := range map[uint64][]string{
		5: nil,
		6: {"ann: make join token ", ": add member n2", "ann: remove member n2", "ann: make join token n2", ": add member n2"},
	} {
		n := newNode(t)
		n.do(versionCommand(version))
		n.addPeople("ann")
		byAnn := func(c *machine.Command) *machine.Command { c.Principal = hashOf("ann"); return c }
		token := func(id, replace string) *machine.Command {
			joinToken := JoinToken{ID: id, End: 1e6, Nodes: 1, Replace: replace}
			return byAnn(&machine.Command{Type: TypeToken, Version: 1, Payload: joinToken.Encode()})
		}
		member := func(folder, http, token string, status Status) *machine.Command {
			return memberCommand(Member{ID: "n2", Folder: folder, HTTP: http, Token: token, Status: status})
		}
		for _, c := range []*machine.Command{
			token("t1", ""),
			token("t1", ""),                       // a repeat
			member("f1", "a:1", "unknown", Known), // refused
			member("f1", "a:1", "t1", Known),
			member("f1", "b:1", "", Known), // a new address
			byAnn(member("f1", "", "", Removed)),
			member("f1", "", "", Removed),  // a repeat
			member("f1", "a:1", "", Known), // refused
			token("t2", "n2"),              // lets a new node replace n2
			member("f2", "a:1", "t2", Known),
		} {
			n.do(c)
		}

		v := n.view()
		records, _ := v.Audit(0, 100)
		var got []string
		for _, a := range slices.Backward(records) {
			if a.Action != AuditAdd { // leave out the creation of ann's account
				got = append(got, fmt.Sprintf("%s: %s %s", a.Who, a.Action, a.Of))
			}
		}
		v.Close()
		if !slices.Equal(got, want) {
			t.Errorf("version %d: got %q, want %q", version, got, want)
		}
	}
}
