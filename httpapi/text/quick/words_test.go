package quick

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"todod/deploy/testseed"
	"todod/server/calendar/recur"
)

// Words describes a valid RRULE in English, and returns the rule itself if it has no words for it.
func TestWords(t *testing.T) {
	for rule, want := range map[string]string{
		"FREQ=DAILY":                                         "every day",
		"FREQ=DAILY;INTERVAL=3;COUNT=10":                     "every 3 days 10 times",
		"FREQ=WEEKLY;UNTIL=20270131":                         "every week until 2027-01-31",
		"FREQ=WEEKLY;BYDAY=MO":                               "every Monday",
		"FREQ=WEEKLY;BYDAY=MO,WE,FR":                         "every Monday, Wednesday and Friday",
		"FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR":                   "every weekday",
		"FREQ=WEEKLY;INTERVAL=2;BYDAY=TU":                    "every 2 weeks on Tuesday",
		"FREQ=MONTHLY;BYMONTHDAY=-1":                         "every month on the last day",
		"FREQ=MONTHLY;BYMONTHDAY=1,15":                       "every month on the 1st and 15th",
		"FREQ=MONTHLY;BYMONTHDAY=28,29,30;BYSETPOS=-1":       "every month on the 30th",
		"FREQ=MONTHLY;BYMONTHDAY=28,29;BYSETPOS=-1":          "every month on the 29th",
		"FREQ=MONTHLY;BYMONTHDAY=15,28,29,30;BYSETPOS=-1,1":  "every month on the 15th and 30th",
		"FREQ=MONTHLY;BYMONTHDAY=31":                         "every month on day 31",
		"FREQ=MONTHLY;INTERVAL=3;BYDAY=1MO":                  "every 3 months on the 1st Monday",
		"FREQ=MONTHLY;BYDAY=1MO,3MO":                         "every month on the 1st and 3rd Monday",
		"FREQ=MONTHLY;BYDAY=-1FR":                            "every month on the last Friday",
		"FREQ=MONTHLY;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=-1":      "every month on the last weekday",
		"FREQ=YEARLY;BYMONTH=12;BYMONTHDAY=25":               "every 25 December",
		"FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=28,29;BYSETPOS=-1": "every 29 February",
		"FREQ=YEARLY;BYMONTH=11;BYDAY=4TH":                   "every year on the 4th Thursday of November",
		"FREQ=YEARLY;BYWEEKNO=20":                            "FREQ=YEARLY;BYWEEKNO=20",
		"FREQ=WEEKLY;BYDAY=MO;WKST=SU":                       "FREQ=WEEKLY;BYDAY=MO;WKST=SU",
		"FREQ=DAILY;UNTIL=20270131T080000Z":                  "every day until 2027-01-31",
	} {
		if got := Words(rule, ""); got != want {
			t.Errorf("%s: %s, want %s", rule, got, want)
		}
		if _, err := recur.Check(rule); err != nil {
			t.Error(err)
		}
	}

	// "every!" marks a repeat that counts from its completion.
	if got := Words("FREQ=DAILY;INTERVAL=3", "done"); got != "every! 3 days" {
		t.Errorf("the rule in words is %q, want \"every! 3 days\"", got)
	}
}

// A typed repeat round-trips: Words describes its rule in words that parse to the same rule.
func TestWordsRoundTrip(t *testing.T) {
	weekday := rapid.SampledFrom([]string{"monday", "tue", "Wednesday", "thu", "friday", "sat", "sunday"})
	place := rapid.SampledFrom([]string{"1st", "2nd", "3rd", "4th", "last", "first"})
	testseed.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(1, 12).Draw(t, "interval")
		day := nth(rapid.IntRange(1, 31).Draw(t, "day"))
		period := rapid.SampledFrom([]string{
			"days", "weeks", "months", "years",
			"weeks on " + weekday.Draw(t, "weekday"),
			"weeks on " + weekday.Draw(t, "one") + " and " + weekday.Draw(t, "other"),
			"months on the " + day,
			"months on the " + day + " and " + nth(rapid.IntRange(1, 27).Draw(t, "other day")),
			"months on the " + place.Draw(t, "place") + " " + weekday.Draw(t, "weekday"),
			"months on the last day",
			"years on the " + place.Draw(t, "place") + " " + weekday.Draw(t, "weekday") + " of may",
		}).Draw(t, "what")
		end := rapid.SampledFrom([]string{"", " 5 times", " until 2030-01-31"}).Draw(t, "end")
		text := fmt.Sprintf("every %d %s%s", n, period, end)

		rule, _, ok := ParseRepeat(text, Options{At: now})
		if !ok {
			t.Fatalf("%q is not understood", text)
		}
		words := Words(rule, "")
		back, _, _ := ParseRepeat(words, Options{At: now})
		undescribed := strings.HasPrefix(words, "FREQ") // Words fell back to the rule itself
		if back != rule || undescribed {
			t.Fatalf("%q is %s, shown as %q, which is %s", text, rule, words, back)
		}
	})
}
