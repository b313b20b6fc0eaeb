package recur

import "time"

// day is a date with its position in the month, the year and the week. epochDay counts days from 1970-01-01.
type day struct {
	epochDay          int
	year, month       int
	monthDay, yearDay int
	monthLen, yearLen int
	weekday           time.Weekday
}

func dayOf(n int) day {
	t := time.Unix(int64(n)*secondsADay, 0).UTC()
	d := day{epochDay: n, year: t.Year(), month: int(t.Month()), monthDay: t.Day(), yearDay: t.YearDay(), weekday: t.Weekday()}
	d.setLengths()
	return d
}

// firstOfMonth returns the first of a month in days since 1970. A month beyond December is in a later year.
func firstOfMonth(year, month int) int {
	return int(time.Date(year, time.Month(month), 1, 0, 0, 0, 0, time.UTC).Unix() / secondsADay)
}

func (d *day) setLengths() {
	d.yearLen = yearLen(d.year)
	switch d.month {
	case 2:
		d.monthLen = d.yearLen - 337 // the other months have 337 days
	case 4, 6, 9, 11:
		d.monthLen = 30
	default:
		d.monthLen = 31
	}
}

// advance moves to the next day. That costs a tenth of dayOf.
func (d *day) advance() {
	d.epochDay++
	d.weekday = (d.weekday + 1) % 7
	d.monthDay++
	d.yearDay++
	if d.monthDay <= d.monthLen {
		return
	}
	d.monthDay = 1
	d.month++
	if d.month > 12 {
		d.month, d.yearDay = 1, 1
		d.year++
	}
	d.setLengths()
}

// week returns the number of the week that holds the day, and how many weeks the year of that week has. A week
// belongs to the year that has at least four of its days, as in ISO 8601, but may begin on any weekday.
func (d *day) week(weekStart time.Weekday) (number, weeksInYear int) {
	daysIntoWeek := int(d.weekday-weekStart+7) % 7
	fourthDay := d.yearDay - daysIntoWeek + 3 // the week's fourth day, as a day of the year
	daysInYear := d.yearLen
	switch {
	case fourthDay < 1: // the week belongs to the previous year
		daysInYear = yearLen(d.year - 1)
		fourthDay += daysInYear
	case fourthDay > daysInYear: // the week belongs to the next year
		fourthDay -= daysInYear
		daysInYear = yearLen(d.year + 1)
	}
	number = (fourthDay-1)/7 + 1
	return number, number + (daysInYear-fourthDay)/7
}

func yearLen(year int) int {
	if year%4 == 0 && (year%100 != 0 || year%400 == 0) {
		return 366
	}
	return 365
}
