package format

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"todod/httpapi/internal/intake"
	"todod/httpapi/text/fold"
)

// readUpdated reads the time of the last change. In todod's own table it also keeps the cell for Reflects.
func readUpdated(r *record, e *Entry, cell string) bool {
	if r.table.in.exportedByTodod() {
		e.updatedCell = cell
	}
	return r.instant(&e.Updated, cell)
}

// Reflects reports whether the to-do is from todod's own table or JSON, and was exported after the change at updated and before
// any later one. The row's time must have seconds. A spreadsheet may have reformatted, cut or rounded it.
func (e *Entry) Reflects(updated time.Time) bool {
	if e.updatedCell == "" || e.UID == "" {
		return false
	}
	if at, err := time.Parse(time.RFC3339, e.updatedCell); err == nil && at.Nanosecond() != 0 && instant(at) == e.updatedCell {
		return at.Equal(updated) // the cell is as it was exported, so its missing digits are zeros
	}
	// A spreadsheet may have written the day or the month first.
	for _, order := range []intake.Orders{intake.DayFirst, intake.MonthFirst | intake.EvenDotted} {
		at, unit := exactTime(e.updatedCell, order)
		// The true time is up to half a unit earlier if the cell was rounded, or under a unit later if it was cut.
		if d := updated.Sub(at); unit > 0 && -unit/2 <= d && d < unit {
			return true
		}
	}
	return false
}

// secondsForm matches the seconds of a time of day, with their fraction.
var secondsForm = regexp.MustCompile(`(?:^|[ t,])[0-9]{1,2}[:h][0-5][0-9]:([0-5][0-9])(?:[.,]([0-9]+))?`)

// exactTime reads a cell as an instant, in UTC unless the cell has an offset. unit is the precision of the cell, such as a
// second or a millisecond. It is 0 if the cell is no time, or has no seconds.
func exactTime(cell string, order intake.Orders) (at time.Time, unit time.Duration) {
	if days, ok := intake.ParseDecimal(cell); ok && days < intake.MaxSerial {
		return exactSerial(cell, days)
	}
	if stamp, ok := intake.ParseTimestamp(cell); ok {
		return wallOf(stamp).at.Truncate(time.Second), time.Second
	}
	return exactWall(cell, order)
}

// exactSerial is exactTime for a spreadsheet's serial number, which counts the days since 30 December 1899.
func exactSerial(cell string, days float64) (at time.Time, unit time.Duration) {
	const (
		secondsADay    = 86_400
		daysBefore1970 = 25_569
		leastDecimals  = 5 // a second is 0.000012 days
	)
	point := strings.IndexAny(cell, ".,")
	hasSeconds := point >= 0 && len(cell[point+1:]) >= leastDecimals
	if days <= intake.MinSerial || !hasSeconds {
		return time.Time{}, 0
	}
	seconds := math.Round((days - daysBefore1970) * secondsADay)
	return time.Unix(int64(seconds), 0), time.Second
}

// exactWall is exactTime for a written date and time, such as 5/6/2026 9:30:15.25.
func exactWall(cell string, order intake.Orders) (at time.Time, unit time.Duration) {
	minute, _, ok := parseWall(cell, order)
	m := secondsForm.FindStringSubmatch(fold.String(cell))
	if !ok || m == nil {
		return time.Time{}, 0
	}

	seconds, decimals := m[1], m[2]
	decimals = decimals[:min(len(decimals), 3)] // todod stores milliseconds
	decimals = strings.TrimRight(decimals, "0") // a spreadsheet replaces the digits that it drops with zeros
	unit = time.Second / time.Duration(math.Pow10(len(decimals)))
	units, _ := strconv.Atoi(seconds + decimals)
	return minute.instant(time.UTC).Add(time.Duration(units) * unit), unit
}
