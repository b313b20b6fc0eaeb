package browser_test

import (
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp/kb"
)

func TestLocale(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	firstWeekday := func(want string) {
		b.t.Helper()
		b.followLink("/upcoming?by=month")
		b.waitText(".month-grid small", want)
	}
	b.step(t, "the United States", func(t *testing.T) {
		b.setLanguage("en-US")
		b.visit("/list/home")
		b.click(addInput)
		b.write(far("Piano 3/5/2040 3:30 PM"))
		b.keys(kb.Enter)
		b.click(`li.row a[href="/list/home/1"]`)
		b.waitFact("date", far("Mon, Mar 5, 2040, 3:30 PM"))
		b.replace("date", far("Tue, Mar 6, 2040, 3:30 AM"))
		waitStored(t, node, "home", "time", "03:30")
		waitStored(t, node, "home", "date", far("2040-03-06"))
		firstWeekday("Sun")
	})
	b.step(t, "the user's choice wins", func(t *testing.T) {
		b.openSetting("/settings/language")
		b.wait(`document.querySelector(".language select")`)
		b.eval(`["de", "dmy", "24", "1"].forEach((value, i) => document.querySelectorAll(".language select")[i].value = value)`)
		b.click(".language .main")
		b.waitText("h1", "Sprache und Datum")
		firstWeekday("Mo")
		b.followLink("/list/home/1")
		b.waitFact("date", far("Di. 6. März 2040, 03:30"))
		b.eval(`document.cookie = "todod-language=; path=/; max-age=0"`) // as after a long absence
		b.refresh()
		b.wait(`document.documentElement.lang === "de" && document.querySelector("h1")`)
		b.visit("/signin")
		b.waitText("h1", "Anmelden")
	})
	b.step(t, "German is read", func(t *testing.T) {
		b.visit("/list/haus")
		b.click(addInput)
		for _, line := range []string{"Zahnarzt morgen 9 Uhr", "Müll jeden Montag"} {
			b.write(line)
			b.keys(kb.Enter)
		}
		waitStored(t, node, "haus", "repeat", "<nil>|FREQ=WEEKLY;BYDAY=MO")
		b.click(`li.row a[href="/list/haus/1"]`)
		b.waitFact("date", "morgen, 09:00")
		for _, c := range [][2]string{{"heute", "heute, 09:00"}, {far("Sa. 3. März 2040, 10:00"), far("Sa. 3. März 2040, 10:00")}, {"11 Uhr", far("Sa. 3. März 2040, 11:00")}} {
			b.replace("date", c[0])
			b.waitFact("date", c[1])
		}
		// A text that is changed before the node has read it is not stored.
		b.eval(`window.realFetch = fetch, window.gate = Promise.withResolvers(), window.fetch = (...a) => gate.promise.then(() => realFetch(...a))`)
		b.click(factButton("date"))
		b.retype(wordsInput, far("5. März 2040"))
		b.retype(wordsInput, far("4. März 2040 12 Uhr"))
		b.eval(`gate.resolve(), window.fetch = realFetch`)
		b.waitFact("date", far("So. 4. März 2040, 12:00"))
		b.followLink("/filter?f=offen%20%26%20(7%20Tage%20%7C%20kein%20Datum)%20%26%20M%C3%BCll")
		b.waitText(".preview", "Gelesen als: open & ((due>=today")
		b.followLink("/filter?f=f%C3%A4llig%3C")
		b.waitText(".preview .late", "Dieser Filter wurde nicht verstanden")
	})
	b.step(t, "a locale that is none means English", func(t *testing.T) {
		b.eval(`(localStorage.clear(), document.cookie = "todod-language=; path=/; max-age=0")`)
		devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `Object.defineProperty(navigator, "language", {value: "C"})`})
		b.visit("/list/home/1")
		b.waitFact("date", far("Tue 6 Mar 2040, 03:30"))
	})
}
