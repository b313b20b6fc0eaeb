package browser_test

import (
	"strconv"
	"strings"
	"time"
)

// farYear is the first year with the calendar of 2040 that begins over a year from now: a leap year that begins on a Sunday.
// So its days are never overdue or near, and the page always shows them with their year.
var farYear = func() int {
	for year := time.Now().Year() + 2; ; year++ {
		leapDay := time.Date(year, time.February, 29, 0, 0, 0, 0, time.UTC)
		if leapDay.Day() == 29 && leapDay.Weekday() == time.Wednesday {
			return year
		}
	}
}()

// far moves the dates in a text from 2040 and 2041 to farYear and the year after it. They keep their weekdays.
func far(text string) string {
	return strings.NewReplacer("2040", strconv.Itoa(farYear), "2041", strconv.Itoa(farYear+1)).Replace(text)
}
