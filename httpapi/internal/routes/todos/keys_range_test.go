package todos

import (
	"strings"
	"testing"

	"todod/httpapi/internal/apitest"
)

// A resumed upload sends only the rest of a text, which must not replace the whole.
func TestPutOfAPartOfATextIsRefused(t *testing.T) {
	w := apitest.NewWorld(t)
	const key = "/v1/lists/bob/keys/k"
	w.Do("PUT", key, "abcdefghij", "Content-Range: bytes 0-9/10").Want(201, "")
	refusal := w.Do("PUT", key, "ghij", "Content-Range: bytes 6-9/10").Want(400, "")
	if strings.Contains(refusal.Body, "/values") {
		t.Errorf("the refusal advises /values, which refuses a part too: %s", refusal.Body)
	}
	w.Do("PUT", key+"?raw=true", "ghij", "Content-Range: bytes 6-9/10").Want(400, "")
	w.Do("GET", key, "").Want(200, "").Contains("abcdefghij")
}
