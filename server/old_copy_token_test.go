package server

import (
	"strings"
	"testing"

	"todod/server/nodeerr"
)

// An old copy admits nobody, so a machine with its token would wait forever. The refusal names the member to ask,
// also for the copy's own replacement.
func TestOldCopyMakesNoJoinToken(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, s *sim) {
		s.claim(s.newClaimant(s.claimantOf("n1").secret)) // convinces n1 that it is an old copy

		for _, replace := range []string{"", "n1", "n2"} {
			_, err := s.node("n1").CreateToken(t.Context(), defaultNodeCount, replace)
			if kindOf(err) != nodeerr.Joining || !strings.Contains(err.Error(), "ask n2 instead") {
				t.Errorf("a token that replaces %q gave %v, want the advice to ask n2", replace, err)
			}
		}
	})
}
