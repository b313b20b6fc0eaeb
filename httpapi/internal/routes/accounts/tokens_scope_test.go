package accounts

import (
	"testing"

	"todod/httpapi/internal/apitest"
)

func TestTokenShowsNoLaterNameOfAnUnsharedList(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		h.Script("add wishes book; share wishes")
		h.Token("only", "bob", "ann/wishes")
		h.Token("mixed", "bob", "ann/wishes", "own")

		h.Script("rename wishes gifts")
		h.Must("bob", "GET", "/v1/tokens", "").Contains(`"lists":["ann/gifts"]`).Contains(`"lists":["ann/gifts","own"]`)

		// An empty array stands for no list. Without the field, the token would seem to be for all.
		h.Script("unshare gifts; rename gifts secret")
		h.Must("bob", "GET", "/v1/tokens", "").Contains(`"lists":[]`).Contains(`"lists":["own"]`).Omits("secret")

		h.Script("share secret")
		h.Must("bob", "GET", "/v1/tokens", "").Contains(`"lists":["ann/secret"]`)
		h.Must("only", "GET", "/v1/lists/ann%2Fsecret/entries", "").Contains("book")
	})
}
