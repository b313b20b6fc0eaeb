package app

import (
	"slices"
	"strings"
)

// Spread gives each of the space-separated words of a key its own entry.
func Spread[V any](table map[string]V) map[string]V {
	all := map[string]V{}
	for words, value := range table {
		for word := range strings.FieldsSeq(words) {
			all[word] = value
		}
	}
	return all
}

// AppendMissing appends the names that all lacks.
func AppendMissing(all []string, names ...string) []string {
	for _, name := range names {
		if !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	return all
}
