package todos

import (
	"strings"
	"testing"

	"todod/httpapi/internal/apitest"
)

// 'todo put --ttl' of 0.11.0 sends only the first 16,385 bytes of a longer input. Other clients may mean that size.
func TestValueThatAnOlderTodoHasCutIsRefused(t *testing.T) {
	w := apitest.NewWorld(t)
	path, value := apitest.ValueAt("k")+"?ttl=60", strings.Repeat("x", 16_385)
	const asText, asBytes = "Content-Type: text/plain; charset=utf-8", "Content-Type: application/octet-stream"

	w.Do("PUT", path, value, "User-Agent: todo/0.11.0", asText).Want(400, "").Contains("upgrade todo")
	w.Do("PUT", path, value, "User-Agent: todo/0.12.0", asBytes).Want(201, "")
	w.Do("PUT", path, value, "User-Agent: curl/8.0", asText).Want(204, "")
}
