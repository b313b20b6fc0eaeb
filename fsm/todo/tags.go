package todo

import (
	"slices"
	"strings"
)

// Retagged returns the tags of a to-do after removing some and adding others, sorted and never nil. A tag to remove
// ignores case, as a filter does, unless the to-do has that very spelling. So one of two spellings can be removed.
func Retagged(tags, add, remove []string) []string {
	result := append([]string{}, add...)
	for _, tag := range tags {
		removesTag := func(unwanted string) bool {
			if slices.Contains(tags, unwanted) {
				return tag == unwanted
			}
			return strings.EqualFold(tag, unwanted)
		}
		if !slices.ContainsFunc(remove, removesTag) {
			result = append(result, tag)
		}
	}
	slices.Sort(result)
	return slices.Compact(result)
}
