package scan

import (
	"math"
	"slices"
	"strings"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/text/filter"
)

// ByIndex uses an index to visit the entries of a list that match the filter's "parent:" or "key:" term. It goes in ID order
// from the query's cursor until visit returns false. It reports whether an index was used; if not, nothing was visited.
func ByIndex(view *fsm.View, list string, query *fsm.Query, matcher *filter.Matcher, visit func(*todo.Entry) bool) bool {
	// A query with date bounds is paged in date order, which this scan cannot give.
	if matcher == nil || limitsDates(query) {
		return false
	}
	if parents := matcher.Parents(); parents != nil {
		var ids []uint64
		for _, parent := range parents {
			ids = append(ids, view.Subtasks(list, parent)...)
		}
		slices.Sort(ids)
		visitIDs(view, list, query, slices.Compact(ids), visit)
		return true
	}
	key, isPrefix := matcher.Key()
	if key == "" {
		return false
	}
	if !isPrefix {
		if entry, found := view.UID(list, key); found && entry.ID > query.After.ID {
			visit(&entry)
		}
		return true
	}

	// If n keys have the prefix, a page costs n rows by the index and Limit * Entries / n rows by a plain scan.
	// Above breakEven keys the scan is cheaper, and IDsOfKeys returns no IDs.
	listInfo, _ := view.List(list)
	breakEven := math.Sqrt(float64(query.Limit) * float64(listInfo.Entries))
	ids, usedIndex := view.IDsOfKeys(list, key, int(breakEven))
	visitIDs(view, list, query, ids, visit)
	return usedIndex
}

// visitIDs visits the entries with the given sorted IDs, from the query's cursor until visit returns false.
func visitIDs(view *fsm.View, list string, query *fsm.Query, ids []uint64, visit func(*todo.Entry) bool) {
	for _, id := range ids {
		if id <= query.After.ID {
			continue
		}
		if entry, found := view.Entry(list, id); found && !visit(&entry) {
			break
		}
	}
}

// ScanKeys scans the entries of one list whose keys begin with prefix, in the order of the keys.
func (f *finder) ScanKeys(list, prefix string) {
	f.list = list
	listInfo, _ := f.view.List(list)
	f.bind(FilterZone(&listInfo, f.Zone)) // builds f.matcher for the list's time zone

	// The filter may name a key or a prefix too. Scan by the longer of the two.
	filterKey := ""
	isPrefix := true
	if f.matcher != nil {
		filterKey, isPrefix = f.matcher.Key()
	}
	if strings.HasPrefix(filterKey, prefix) {
		prefix = filterKey
	} else if !strings.HasPrefix(prefix, filterKey) {
		return // no key begins with both
	}

	f.view.ScanKeys(list, prefix, f.After.Key, func(e *todo.Entry) bool {
		if !f.visit(e) {
			return false
		}
		f.last.Key = strings.Clone(e.More.UID) // the UID is the entry's key; the next page resumes after it
		return isPrefix                        // if the filter names one whole key, only the first row can have it
	})
}
