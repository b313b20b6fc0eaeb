package show

import (
	"regexp"
	"strings"
)

var (
	durationPart = regexp.MustCompile(`(\d+)([WDHMS])`)
	units        = map[string]string{"W": "week", "D": "day", "H": "hour", "M": "minute", "S": "second"}
)

// formatReminders formats reminders in words, such as "15 minutes before" for -PT15M. Timestamps are left unchanged.
func formatReminders(all []string) string {
	out := make([]string, len(all))
	for i, remind := range all {
		var words string
		for _, part := range durationPart.FindAllStringSubmatch(remind, -1) {
			if n, unit := part[1], units[part[2]]; n == "1" {
				words += n + " " + unit + " "
			} else if n != "0" {
				words += n + " " + unit + "s "
			}
		}
		switch {
		case !strings.Contains(remind, "P"): // a timestamp, not a duration
			out[i] = remind
		case words == "":
			out[i] = "when due"
		case remind[0] == '-':
			out[i] = words + "before"
		default:
			out[i] = words + "after"
		}
	}
	return strings.Join(out, ", ")
}
