package cli

import (
	"maps"
	"testing"
)

// Release 0.1.0 stored the authority only for the node of the link. Another cluster's nodes must not get it.
func TestAuthorityCoversAllNodesOfASession(t *testing.T) {
	got := (&Connection{}).authorities(map[string]string{
		"https://10.0.0.1": "home", AuthorityOf + "https://10.0.0.1": "ca", "https://10.0.0.2": "home",
		"https://work.example": "work", AuthorityOf + "https://signed-out.example": "other",
	})
	want := map[string]string{"https://10.0.0.1": "ca", "https://10.0.0.2": "ca", "https://signed-out.example": "other"}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
