package bench

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"todod/httpapi/api"
)

// audit is the result of comparing acknowledged writes with stored to-dos.
type audit struct {
	Acknowledged  int `json:"acknowledged"`
	Stored        int `json:"stored"`
	Unknown       int `json:"unknown"`        // writes with an unknown outcome
	UnknownStored int `json:"unknown_stored"` // those of Unknown that are stored
	Lost          int `json:"lost"`           // acknowledged and not stored
	Doubled       int `json:"doubled"`        // stored more than once
	Refused       int `json:"refused_stored"` // reported as not applied, but stored
	Foreign       int `json:"foreign"`        // stored with the wrong list or ID, or never written
}

func (a audit) equal() bool { return a.Lost+a.Doubled+a.Refused+a.Foreign == 0 }

func (a audit) String() string {
	text := fmt.Sprintf("%s acknowledged, %s stored", thousands(a.Acknowledged), thousands(a.Stored))
	if a.Unknown > 0 {
		text += fmt.Sprintf(" (%d of %d with unknown outcome)", a.UnknownStored, a.Unknown)
	}
	if a.equal() {
		return text + ": equal"
	}
	return text + fmt.Sprintf(": %d lost, %d doubled, %d refused and yet stored, %d wrong", a.Lost, a.Doubled, a.Refused, a.Foreign)
}

// audit compares the stored to-dos with the writes of a stopped load. opt sets the consistency level.
func (l *load) audit(ctx context.Context, c *api.Client, opt api.ReadOptions) (counts audit, err error) {
	if l.byKey {
		return l.auditKeys(ctx, c, opt)
	}

	// The demo audits each node in turn, so forget the counts of an earlier audit.
	for _, w := range l.workers {
		for i := range w.ops {
			w.ops[i].timesStored = 0
		}
	}

	q := api.EntriesQuery{Limit: 1000, Fields: []string{"list", "id", "title"}}
	// A benchmark's writes have dates in 2019.
	if !l.forDemo {
		q.From, q.To = "2019-01-01", "2019-12-31" // leaves out the to-dos that were prepared for reads
	}
	for e, err := range c.AllFound(ctx, l.prefix, q, opt) {
		if err != nil {
			return counts, fmt.Errorf("read what is stored: %w", err)
		}
		l.countStored(&counts, e)
	}

	for _, w := range l.workers {
		for _, op := range w.ops {
			switch {
			case op.write && op.outcome == acknowledged:
				counts.Acknowledged++
				if op.timesStored == 0 {
					counts.Lost++
				}
			case op.write && op.outcome == unknown:
				counts.Unknown++
			}
		}
	}
	return counts, nil
}

// writerOf returns the operation that a title names, or nil.
func (l *load) writerOf(title string) *loadOp {
	name, _, _ := strings.Cut(title, " ")
	if l.forDemo {
		_, name, _ = strings.Cut(strings.TrimSuffix(title, ")"), "(")
	}
	first, second, _ := strings.Cut(name, "-")
	worker, err1 := strconv.Atoi(first)
	n, err2 := strconv.Atoi(second)
	if err1 != nil || err2 != nil || worker < 0 || worker >= len(l.workers) || n < 0 || n >= len(l.workers[worker].ops) {
		return nil
	}
	return &l.workers[worker].ops[n]
}

// countStored adds a stored to-do to the audit's counts. The title names the operation that wrote the to-do.
// Foreign counts the to-dos that no operation wrote, or that have the wrong list or ID. Refused counts those that are
// stored although the node reported the write as not applied.
func (l *load) countStored(counts *audit, e api.Entry) {
	op := l.writerOf(e.Title)
	if op == nil && l.forDemo { // a person has added it in the page
		return
	}
	counts.Stored++
	if op == nil {
		counts.Foreign++
		return
	}
	op.timesStored++
	wrongID := op.outcome == acknowledged && !l.bookRoutes && e.ID != op.id // the book's route returns no ID
	switch {
	case op.timesStored > 1:
		counts.Doubled++
	case op.outcome == refused:
		counts.Refused++
	case !op.write || e.List != l.prefix+strconv.Itoa(int(op.list)) || wrongID:
		counts.Foreign++
	case op.outcome == unknown:
		counts.UnknownStored++
	}
}
