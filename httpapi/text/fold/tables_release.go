//go:build !next

package fold

// known returns s unchanged in release builds. See tables_next.go.
func known(s string) string { return s }
