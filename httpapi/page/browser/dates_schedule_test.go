package browser_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

// scheduled adds a to-do and opens it. It returns a function that reads its date, time, zone and repeat.
func scheduled(b *tab, node *localnode.Node, fields map[string]any) func() string {
	b.t.Helper()
	fields["title"] = fmt.Sprint("Chore ", time.Now().UnixNano())
	id := call(b.t, node, "POST", "/v1/lists/home/entries", fields)["id"]
	b.eval(fmt.Sprintf(`(a => (a.href = "/list/home/%v", document.body.append(a), a.click(), a.remove()))(document.createElement("a"))`, id))
	b.waitValue("aside .title", fields["title"].(string))
	return func() (text string) {
		e := call(b.t, node, "GET", fmt.Sprint("/v1/lists/home/entries/", id), nil)
		for _, name := range []string{"date", "time", "tz", "repeat", "repeat_from"} {
			if e[name] != nil {
				text += fmt.Sprint(" ", e[name])
			}
		}
		return text
	}
}

// 3 March 2040 is a Saturday.
func TestScheduleKeepsItsOtherParts(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	type fields = map[string]any
	// 0:30 on 5 March in Kiritimati, at UTC+14, is on the 4th almost everywhere else.
	farAway := time.Date(farYear, 3, 4, 10, 30, 0, 0, time.UTC).In(zone).Format(time.DateOnly)
	for _, c := range []struct {
		name              string
		before            fields
		field, text, want string
	}{
		{"a day keeps the time", fields{"date": day(0), "time": "20:00"}, "date", "tomorrow", day(1) + " 20:00"},
		{"also if the node reads it", fields{"date": day(0), "time": "20:00"}, "date", "in 3 days", day(3) + " 20:00"},
		{"and its zone", fields{"date": far("2040-03-03"), "time": "00:30", "tz": "Pacific/Kiritimati"}, "date", farAway, far("2040-03-05 00:30 Pacific/Kiritimati")},
		{"a time keeps the day", fields{"date": far("2040-03-03")}, "date", "5pm", far("2040-03-03 17:00")},
		{"also in words", fields{"date": far("2040-03-03")}, "date", "at noon", far("2040-03-03 12:00")},
		{"an early time stays early", fields{"date": far("2040-03-03"), "time": "03:30"}, "date", far("5 Mar 2040, 03:30"), far("2040-03-05 03:30")},
		{"the name of its button removes the time", fields{"date": day(1), "time": "20:00"}, "date", "no time", day(1)},
		{"a repeat brings its day and time", fields{"date": far("2040-03-03")}, "repeat", "every monday 7pm", far("2040-03-05 19:00 FREQ=WEEKLY;BYDAY=MO")},
		{"a repeat keeps the time", fields{"date": far("2040-03-03"), "time": "08:00"}, "repeat", "every other week", far("2040-03-03 08:00 FREQ=WEEKLY;INTERVAL=2")},
	} {
		b.step(t, c.name, func(t *testing.T) {
			schedule := scheduled(b, node, c.before)
			b.replace(c.field, c.text)
			waitFor(t, " "+c.want, schedule)
		})
	}
	b.step(t, "a wrong weekday is named, and the text stays", func(t *testing.T) {
		schedule := scheduled(b, node, fields{"date": far("2040-03-03")})
		b.replace("date", far("Sat 4 Mar 2040"))
		b.waitText(".when-words .late", far("that date is Sunday, 4 March 2040"))
		b.waitValue(wordsInput, far("Sat 4 Mar 2040"))
		b.saveScreenshot("refused")
		b.enterWords(far("Sun 4 Mar 2040"))
		waitFor(t, far(" 2040-03-04"), schedule)
	})
	b.step(t, "a reminder takes any time", func(t *testing.T) {
		scheduled(b, node, fields{"date": far("2040-03-03")})
		choose := func(option string) {
			b.pick(`[data-field="remind"] select`, option)
			b.wait(`document.activeElement.closest(".reminder-time")`)
		}
		choose("other")
		b.keys(kb.End + kb.Backspace + "5" + kb.Enter)
		b.waitValue(`[data-field="remind"] select`, "-PT35M")
		choose("add")
		b.press("On a day, at a time")
		for range 9 { // quarters of an hour before 9:00
			b.click(".reminder-time .at .when-stepper button")
		}
		b.click(".reminder-time .main")
		want := fmt.Sprintf("[-PT35M %s]", time.Date(farYear, 3, 3, 6, 45, 0, 0, zone).UTC().Format(time.RFC3339))
		path := "/v1/lists/home/entries/" + b.eval(`location.pathname.split("/")[3]`)
		waitFor(t, want, func() string { return fmt.Sprint(call(t, node, "GET", path, nil)["remind"]) })
	})
	b.step(t, "a reminder's day can be typed", func(t *testing.T) {
		scheduled(b, node, fields{})
		b.pick(`[data-field="remind"] select`, "other")
		b.waitFocusOn(wordsInput)
		b.enterWords("soon")
		b.waitText(".when-words .late", "is not a date")
		b.enterWords("every monday")
		b.waitText(".reminder-time", "Choose a day and a time in the future.")
		b.enterWords(far("11 November 2040 5pm"))
		want := time.Date(farYear, 11, 11, 17, 0, 0, 0, zone).UTC().Format(time.RFC3339)
		b.waitValue(`[data-field="remind"] select`, want)
	})
	b.step(t, "a long unit starts at 1, and a typed number stays", func(t *testing.T) {
		scheduled(b, node, fields{"date": far("2040-03-03")})
		b.pick(`[data-field="remind"] select`, "other")
		const amount = ".reminder-time .before input"
		for _, c := range [][2]string{{"hours", "1"}, {"days", "1"}, {"weeks", "1"}, {"minutes", "30"}} {
			b.press(c[0])
			b.waitValue(amount, c[1])
		}
		b.eval(query(amount) + ".focus()")
		b.keys("2")
		b.press("days")
		b.click(".reminder-time .main")
		b.waitValue(`[data-field="remind"] select`, "-P2D")
	})
	b.step(t, "simple days need no connection", func(t *testing.T) {
		schedule := scheduled(b, node, fields{"date": far("2040-03-03"), "time": "08:00"})
		b.setOffline(true)
		b.replace("date", "Tomorrow")
		b.waitFact("date", "tomorrow, 08:00")
		b.setOffline(false)
		waitFor(t, " "+day(1)+" 08:00", schedule)
	})
}

// The page words a repeat so that the node reads the same rule from it.
func TestRepeatsAreWordedAndReadBack(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	rules := []struct{ date, rule, english, german string }{
		{far("2040-03-05"), far("FREQ=WEEKLY;UNTIL=20410201;BYDAY=MO,WE"), far("every week on Mon, Wed until 1 Feb 2041"), far("jede Woche am Mo, Mi bis 1. Feb. 2041")},
		{far("2040-03-01"), "FREQ=MONTHLY;BYMONTHDAY=1,22", "every month on the 1st and 22nd", "jeden Monat am 1. und 22."},
		{far("2040-03-30"), "FREQ=MONTHLY;BYMONTHDAY=28,29,30;BYSETPOS=-1", "every month on the 30th", "jeden Monat am 30."},
		{far("2040-03-31"), "FREQ=MONTHLY;BYMONTHDAY=-1", "every month on the last day", "jeden Monat am letzten Tag"},
		{far("2040-03-13"), "FREQ=MONTHLY;INTERVAL=2;BYDAY=2TU", "every 2 months on the 2nd Tuesday", "alle 2 Monate am 2. Dienstag"},
		{far("2040-03-30"), "FREQ=MONTHLY;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=-1", "every month on the last weekday", "jeden Monat am letzten Werktag"},
		{far("2040-03-03"), "FREQ=DAILY;COUNT=10", "every day, 10 times", "jeden Tag, 10 Mal"},
		{far("2040-05-13"), "FREQ=YEARLY;BYMONTH=5;BYDAY=2SU", "every year on the 2nd Sunday of May", "jedes Jahr am 2. Sonntag im Mai"},
	}
	for i, language := range []string{"en-GB", "de-DE"} {
		b.setLanguage(language)
		b.visit("/")
		for _, c := range rules {
			text := []string{c.english, c.german}[i]
			b.step(t, text, func(t *testing.T) {
				schedule := scheduled(b, node, map[string]any{"date": c.date})
				b.replace("repeat", text+" ")
				waitFor(t, " "+c.date+" "+c.rule, schedule)
				b.waitFact("repeat", text)
			})
		}
	}
}
