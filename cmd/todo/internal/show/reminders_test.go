package show

import "testing"

func TestFormatValue(t *testing.T) {
	for _, c := range []struct{ field, json, want string }{
		{"remind", `["-P1W","-P1DT2H","PT0S"]`, "1 week before, 1 day 2 hours before, when due"},
		{"remind", `["PT1H0M30S","2030-12-20T08:00:00Z"]`, "1 hour 30 seconds after, 2030-12-20T08:00:00Z"},
		{"remind", `null`, "(none)"},
		{"repeat", `"FREQ=WEEKLY;INTERVAL=2"`, "every 2 weeks"},
		{"title", `"-PT15M"`, "-PT15M"},
	} {
		if got := formatValue(c.field, []byte(c.json)); got != c.want {
			t.Errorf("%s %s: %q, want %q", c.field, c.json, got, c.want)
		}
	}
}
