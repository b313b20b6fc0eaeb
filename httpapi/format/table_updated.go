package format

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"todod/fsm/todo/fold"
	"todod/httpapi/internal/intake"
)

// readUpdated reads the time of the last change. In todod's own table it also keeps the cell for Reflects.
func readUpdated(r *record, e *Entry, cell string) bool {
	if r.t.in.src.Own {
		e.updatedCell = cell
	}
	return r.instant(&e.Updated, cell)
}

// Reflects reports whether the to-do is a row of todod's own table that was exported after the change at updated, and before any
// later one. The row's time must have seconds. A spreadsheet may have reformatted, cut or rounded it.
func (e *Entry) Reflects(updated time.Time) bool {
	if e.updatedCell == "" || e.UID == "" {
		return false
	}
	if at, err := time.Parse(time.RFC3339, e.updatedCell); err == nil && at.Nanosecond() != 0 && instant(at) == e.updatedCell {
		return at.Equal(updated) // the cell is as it was exported, so its missing digits are zeros
	}
	for _, order := range []intake.Orders{intake.DayFirst, intake.MonthFirst | intake.EvenDotted} {
		at, unit := exactTime(e.updatedCell, order)
		if d := updated.Sub(at); unit > 0 && -unit/2 <= d && d < unit {
			return true
		}
	}
	return false
}

// secondsForm matches the seconds of a time of day, with their fraction.
var secondsForm = regexp.MustCompile(`(?:^|[ t,])[0-9]{1,2}[:h][0-5][0-9]:([0-5][0-9])(?:[.,]([0-9]+))?`)

// exactTime reads a time, in UTC unless it has an offset. unit is its precision, or 0 if that is coarser than a second.
func exactTime(cell string, order intake.Orders) (at time.Time, unit time.Duration) {
	if n, ok := intake.ParseDecimal(cell); ok {
		const secondsADay, daysBefore1970, leastDigits = 86_400, 25_569, 5 // a second is 0.000012 days
		switch point := strings.IndexAny(cell, ".,"); {
		case n > intake.MinSerial && n < intake.MaxSerial && point >= 0 && len(cell)-point > leastDigits:
			return time.Unix(int64(math.Round((n-daysBefore1970)*secondsADay)), 0), time.Second
		case n < intake.MaxSerial:
			return at, 0
		}
	}
	if stamp, ok := intake.ParseTimestamp(cell); ok {
		w := wallOf(stamp)
		return w.at.Truncate(time.Second), time.Second
	}
	w, _, ok := parseWall(cell, order)
	m := secondsForm.FindStringSubmatch(fold.String(cell))
	if !ok || m == nil {
		return at, 0
	}
	fraction := strings.TrimRight(m[2][:min(len(m[2]), 3)], "0") // a spreadsheet pads what it has cut
	ms, _ := strconv.Atoi(m[1] + (fraction + "000")[:3])
	return w.instant(time.UTC).Add(time.Duration(ms) * time.Millisecond), time.Second / time.Duration(math.Pow10(len(fraction)))
}
