package web

import (
	"strings"

	"todod/fsm"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/signin"
	"todod/server"
)

// refuseForeignToken refuses a todod token if the cluster has no accounts. Its sender means another cluster, or one that
// this node has lost with its data folder. Other credentials may be meant for a proxy, and pass.
func (req *Request) refuseForeignToken(required Right) error {
	hasToken := strings.HasPrefix(bearer(req.HTTP.Header.Get("Authorization")), signin.TokenPrefix)
	if !hasToken || required == Anyone || FromAdminSocket(req.HTTP) {
		return nil
	}

	hasAccounts, err := req.hasAccountsAt(server.Stale)
	if err == nil && !hasAccounts { // the first account may be newer than this replica
		hasAccounts, err = req.hasAccountsAt(server.Linearizable)
	}
	if err != nil || hasAccounts {
		return err
	}

	refusal := problem.New(api.CodeSignedOut, "this cluster has no accounts, so the token belongs to another one: "+
		"check the address, and that the node still has its data, or send no token")
	refusal.Reason = api.ReasonNoAccounts
	return refusal
}

func (req *Request) hasAccountsAt(level server.Level) (bool, error) {
	view, err := req.Server.Node.Read(req.HTTP.Context(), server.ReadOptions{Level: level, Principal: fsm.Root, Strict: true})
	if err != nil {
		return false, err
	}
	defer view.Close()
	return view.HasAccounts(), nil
}
