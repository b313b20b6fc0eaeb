package joining

import (
	"context"
	"encoding/json"

	"todod/server/raft/joining/jointoken"
	"todod/server/raft/peer"
)

// Claim tells a node that the caller is a member of the node's cluster. A node without peers learns from it that it is an old copy.
type Claim struct {
	Proof []byte // that the caller holds a secret of the cluster
	// NoMajority says that the cluster cannot elect a leader without the called node.
	NoMajority bool `json:",omitempty"`
}

// claimRole makes a proof valid for one key in one cluster only.
func claimRole(called peer.Identity) string { return "claim " + called.ClusterID + " " + called.Folder }

// Proves reports whether the claim was made with the secret, for the called node, and on the connection with that binding.
func (c *Claim) Proves(secret string, called peer.Identity, binding []byte) bool {
	return secret != "" && jointoken.Proves(c.Proof, secret, claimRole(called), binding)
}

// Claim sends a Claim to the node called, and reports whether that node answers at addr and yields as an old copy.
func (ask Asker) Claim(ctx context.Context, addr string, called peer.Identity, secret string, noMajority bool) bool {
	who, text, _, err := ask(ctx, addr, func(binding []byte) string {
		claim := Claim{Proof: jointoken.Proof(secret, claimRole(called), binding), NoMajority: noMajority}
		question, _ := json.Marshal(Question{Claim: &claim}) // these types always encode
		return string(question)
	})

	var answer Answer
	if err != nil || json.Unmarshal([]byte(text), &answer) != nil {
		return false
	}
	return answer.OldCopy && who.Folder == called.Folder
}
