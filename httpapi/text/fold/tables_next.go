//go:build next

package fold

import "strings"

// known simulates a later Unicode version in builds with -tags next. See todo.NFC.
func known(s string) string { return strings.ReplaceAll(s, "\u2fe0", "一") }
