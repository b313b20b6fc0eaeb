package httpapi

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"todod/fsm/todo"
	"todod/httpapi/format"
)

// reportOmissions counts what the file will leave out, for the header Todod-Left-Out. The list "" stands for all.
func (x *export) reportOmissions(list string) (err error) {
	counts := map[string]int{}
	count := func() error {
		if x.archive != nil {
			return nil
		}
		if x.f.Name != format.JSON && len(x.list.More.Get().SectionNames()) > 0 {
			counts["sections"] = len(x.list.More.Get().SectionNames())
		}
		// Only JSON keeps the zone of a list. That is no loss if the zone just follows the owner, whose times are local anywhere.
		losesZone := x.f.Name != format.JSON && x.list.More.Get().TZ != "" && !x.r.FollowsCaller(x.list.Name)
		return x.each(func(e *todo.Entry) error {
			x.f.CountOmitted(e, counts)
			if losesZone && usesListZone(e.More.Get()) {
				counts["zone"]++
			}
			return nil
		})
	}

	if list != "" {
		err = count()
	} else {
		err = x.eachList(func(own bool) error {
			if own {
				return count()
			}
			counts["shared_lists"]++
			return nil
		})
	}

	var all []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		all = append(all, fmt.Sprintf("%s=%d", name, counts[name]))
	}
	if all != nil {
		x.req.header("Todod-Left-Out", strings.Join(all, ", "))
	}
	return err
}

// usesListZone reports whether a to-do is due, or rings, at a time in the zone of its list.
func usesListZone(m *todo.More) bool {
	if m.Time != "" {
		return m.TZ == ""
	}
	return slices.ContainsFunc(m.Remind, func(remind string) bool { return strings.Contains(remind, "P") }) // a duration, no instant
}
