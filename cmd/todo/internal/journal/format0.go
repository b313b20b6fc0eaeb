package journal

import (
	"encoding/json"
	"os"
	"path/filepath"
	"time"
)

// format0Steps returns the steps in last.json, where release b9f83b5 kept the last change of each list.
func (j Journal) format0Steps() (steps []Step) {
	var all []struct {
		Servers, List, What string
		Rev                 uint64
		Undone              bool // Rev undid it
		At                  time.Time
	}
	content, err := os.ReadFile(filepath.Join(filepath.Dir(j.File), "last.json"))
	if j.File == "" || err != nil || json.Unmarshal(content, &all) != nil {
		return nil
	}
	for _, last := range all {
		s := Step{Cluster: last.Servers, List: last.List, What: last.What, At: last.At}
		if last.Undone {
			s.Undone = []uint64{last.Rev}
		} else if last.Rev != 0 { // a step without revs cannot be undone
			s.Revs = []uint64{last.Rev}
		}
		steps = append(steps, s)
	}
	return steps
}
