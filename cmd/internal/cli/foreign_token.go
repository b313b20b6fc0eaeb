package cli

import (
	"errors"

	"todod/httpapi/api"
)

// IsForeignToken reports whether a cluster without accounts has refused a token.
func IsForeignToken(err error) bool {
	refusal := api.AsError(err)
	return refusal != nil && errors.Is(err, api.CodeSignedOut) && refusal.Reason == api.ReasonNoAccounts
}
