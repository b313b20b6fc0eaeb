package kv

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"
)

// A value travels as text exactly if the library's JSON of it is no longer than its base64.
func TestValueTravelsInItsShorterForm(t *testing.T) {
	for _, special := range []string{"\x00", "\n", `"`, `\`, "<", "\x7f", "é", "\u2028", "\u2029", "😀"} {
		for letters := range 20 {
			value := strings.Repeat("a", letters) + special
			quoted, _ := json.Marshal(value)
			want := len(quoted)-2 <= len(base64.StdEncoding.EncodeToString([]byte(value)))
			if got := isShortAsText(value); got != want {
				t.Errorf("%q travels as text: %t, want %t", value, got, want)
			}
		}
	}
}
