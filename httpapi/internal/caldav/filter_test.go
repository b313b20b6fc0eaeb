package caldav

import (
	"strings"
	"testing"
	"time"
)

func calendar(zone *time.Location, lines ...string) *Component {
	return NewCalendar([]byte("BEGIN:VCALENDAR\r\nBEGIN:VTODO\r\n"+strings.Join(lines, "\r\n")+"\r\nEND:VTODO\r\nEND:VCALENDAR\r\n"), zone)
}

func filter(t *testing.T, inner string) (*Filter, error) {
	t.Helper()
	e, err := Parse([]byte(`<filter xmlns="` + Cal + `"><comp-filter name="VCALENDAR"><comp-filter name="VTODO">` + inner + `</comp-filter></comp-filter></filter>`))
	if err != nil {
		t.Fatal(err)
	}
	return NewFilter(e)
}

// Time ranges match by the table in RFC 4791, section 9.9. All times are in one September: 02T12 is the 2nd at 12:00.
func TestTimeRange(t *testing.T) {
	for _, c := range []struct{ todo, from, to, want string }{
		{"DTSTART:02T12 DUE:04T12", "01T00", "02T12", "no"},
		{"DTSTART:02T12 DUE:04T12", "03T00", "03T01", "yes"},
		{"DTSTART:02T12 DUE:04T12", "04T12", "05T00", "no"},
		{"DTSTART:02T12 DURATION:P2D", "03T00", "03T01", "yes"},
		{"DTSTART:02T12 DURATION:P2D", "04T12", "05T00", "yes"},
		{"DTSTART:02T12 DURATION:P2D", "04T13", "05T00", "no"},
		{"DTSTART:02T12", "02T12", "02T13", "yes"},
		{"DTSTART:02T12", "02T13", "03T00", "no"},
		{"DUE:02T12", "01T00", "02T12", "yes"},
		{"DUE:02T12", "02T12", "03T00", "no"},
		{"DUE;VALUE=DATE:02", "02T23", "03T00", "yes"},
		{"COMPLETED:02T12 CREATED:01T12", "02T00", "03T00", "yes"},
		{"COMPLETED:02T12 CREATED:01T12", "03T00", "04T00", "no"},
		{"COMPLETED:02T12", "02T12", "03T00", "yes"},
		{"CREATED:02T12", "01T00", "02T12", "no"},
		{"CREATED:02T12", "05T00", "06T00", "yes"},
		{"SUMMARY:Milk", "05T00", "06T00", "yes"},
		// Later occurrences count too, also without a date on which the to-do is due.
		{"DUE:02T12 RRULE:FREQ=WEEKLY", "09T00", "09T12", "yes"},
		{"DUE:02T12 RRULE:FREQ=WEEKLY", "10T00", "16T00", "no"},
		{"DUE:02T12 RRULE:FREQ=WEEKLY;COUNT=2", "16T00", "17T00", "no"},
		{"DTSTART;VALUE=DATE:02 RRULE:FREQ=WEEKLY", "09T00", "10T00", "yes"},
		{"DTSTART;VALUE=DATE:02 RRULE:FREQ=WEEKLY", "10T00", "11T00", "no"},
		{"DTSTART:02T12 DURATION:PT1H RRULE:FREQ=DAILY", "09T12", "09T13", "yes"},
		{"DUE:02T12 RRULE:FREQ=HOURLY", "03T00", "03T01", "yes"},
		// Without an end, or without a start.
		{"DUE:02T12", "02T00", "", "yes"},
		{"DUE:02T12", "", "02T00", "no"},
	} {
		at := strings.NewReplacer(":0", ":2013090", "T12", "T120000")
		limits := ""
		for name, value := range map[string]string{"start": c.from, "end": c.to} {
			if value != "" {
				limits += " " + name + `="201309` + value + `0000Z"`
			}
		}
		f, err := filter(t, "<time-range"+limits+"/>")
		if err != nil {
			t.Fatalf("the time range %s was refused: %v", limits, err)
		}
		if got := f.Matches(calendar(time.UTC, strings.Fields(at.Replace(c.todo))...)); got != (c.want == "yes") {
			t.Errorf("%s between %s and %s: %v", c.todo, c.from, c.to, got)
		}
	}
}

// Floating times are in the zone that the client names.
func TestTimeRangeInAZone(t *testing.T) {
	f, err := filter(t, `<time-range start="20130901T220000Z" end="20130901T230000Z"/>`)
	if err != nil {
		t.Fatal(err)
	}
	for hours, want := range map[int]bool{0: false, 2: true} {
		if got := f.Matches(calendar(time.FixedZone("", hours*3600), "DUE:20130902T003000")); got != want {
			t.Errorf("%d hours east: %v", hours, got)
		}
	}
}

func TestPropertiesAndParameters(t *testing.T) {
	todo := calendar(time.UTC, "SUMMARY;LANGUAGE=de:Käse\\, Brot", "CATEGORIES:FAMILY,FINANCE", "CATEGORIES:Home")
	for inner, want := range map[string]bool{
		``:                               true,
		`<prop-filter name="SUMMARY"/>`:  true,
		`<prop-filter name="LOCATION"/>`: false,
		`<prop-filter name="LOCATION"><is-not-defined/></prop-filter>`:                                                       true,
		`<prop-filter name="SUMMARY"><is-not-defined/></prop-filter>`:                                                        false,
		`<prop-filter name="SUMMARY"><text-match>, BROT</text-match></prop-filter>`:                                          true,
		`<prop-filter name="SUMMARY"><text-match>KÄSE</text-match></prop-filter>`:                                            false,
		`<prop-filter name="SUMMARY"><text-match collation="i;unicode-casemap">KÄSE</text-match></prop-filter>`:              true,
		`<prop-filter name="SUMMARY"><text-match collation="i;octet">brot</text-match></prop-filter>`:                        false,
		`<prop-filter name="SUMMARY"><text-match negate-condition="yes">brot</text-match></prop-filter>`:                     false,
		`<prop-filter name="CATEGORIES"><text-match>home</text-match></prop-filter>`:                                         true,
		`<prop-filter name="SUMMARY"><param-filter name="LANGUAGE"><text-match>DE</text-match></param-filter></prop-filter>`: true,
		`<prop-filter name="SUMMARY"><param-filter name="LANGUAGE"><is-not-defined/></param-filter></prop-filter>`:           false,
		`<prop-filter name="CATEGORIES"><param-filter name="LANGUAGE"><is-not-defined/></param-filter></prop-filter>`:        true,
		`<prop-filter name="SUMMARY"/><prop-filter name="LOCATION"/>`:                                                        false,
		`<comp-filter name="VALARM"/>`:                               false,
		`<comp-filter name="VALARM"><is-not-defined/></comp-filter>`: true,
	} {
		f, err := filter(t, inner)
		if err != nil {
			t.Fatalf("the filter %s was refused: %v", inner, err)
		}
		if got := f.Matches(todo); got != want {
			t.Errorf("the filter %s matches: %v, want %v", inner, got, want)
		}
	}
	for inner, want := range map[string]error{
		`<time-range start="20130902T000000Z" end="20130901T000000Z"/>`: errFilter,
		`<time-range start="today"/>`:                                   errFilter,
		`<prop-filter/>`:                                                errFilter,
		`<prop-filter name="A"><text-match collation="i;klingon">a</text-match></prop-filter>`: errCollation,
		`<comp-filter name="VALARM"><time-range start="20130902T000000Z"/></comp-filter>`:      errUnsupported,
	} {
		if _, err := filter(t, inner); err != want {
			t.Errorf("%s: %v, want %v", inner, err, want)
		}
	}
}
