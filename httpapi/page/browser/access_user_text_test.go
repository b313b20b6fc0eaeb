package browser_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"
)

// checkLooks checks the screen with axe-core, on a desk and on a phone.
func (b *tab) checkLooks(axe, name string) {
	b.t.Helper()
	for _, look := range []struct {
		width, height int64
		colours       string
	}{{390, 844, "dark"}, {1280, 800, "light"}} {
		b.size(look.width, look.height, look.colours)
		b.saveScreenshot(fmt.Sprint(name, "-", look.width, "-", look.colours))
		if got := b.violations(axe); got != "" {
			b.t.Errorf("%s, %d wide: %s", name, look.width, got)
		}
	}
}

func TestPastedLinesAndLinks(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	axe := axeCore(t)
	b := open(t, node, "/list/shop")
	const confirm = `.paste .main[aria-disabled="false"]`
	cheddar, reading := "Cheddar 3/4", "3 Apr"
	if time.Now().Month() <= time.April { // a near day is shown without its date
		cheddar, reading = "Cheddar 3/8", "3 Aug"
	}
	b.step(t, "pasted lines get a preview", func(t *testing.T) {
		b.click(addInput)
		b.paste(cheddar + "\r\n- Milk\n- [x] Butter\n\n• Sun cream\n    Factor 50 p1\nBread tomorrow\n")
		b.wait(fmt.Sprintf("document.querySelector(%q)", confirm))
		b.waitText(".paste li", reading)
		b.checkLooks(axe, "paste")
		b.click(".paste li button")
		b.click(confirm)
		waitStored(t, node, "shop", "title", cheddar+"|Milk|Butter|Sun cream|Factor 50|Bread")
		waitStored(t, node, "shop", "done", "false|false|true|false|false|false")
		waitStored(t, node, "shop", "parent", "<nil>|<nil>|<nil>|<nil>|4|<nil>")
		waitStored(t, node, "shop", "date", strings.Repeat("<nil>|", 5)+day(1))
		b.click(`li.row a[href="/list/shop/2"]`)
		if got := b.eval(`[...document.querySelectorAll("[data-note]")].map(e => e.dataset.note).join()`); strings.Contains(got, "elsewhere") {
			t.Errorf("the rows say %q", got)
		}
	})
	b.step(t, "each line is a subtask, also offline", func(t *testing.T) {
		b.click("aside .small input")
		b.setOffline(true)
		b.paste("Oat\nSoy\n\tSweet")
		b.click(confirm)
		b.waitText("aside .sub", "Soy")
		b.setOffline(false)
		waitFor(t, "2 2 8", func() string {
			var parents []any
			for _, id := range []int{7, 8, 9} {
				e, _ := try(t, node, "GET", fmt.Sprint("/v1/lists/shop/entries/", id), nil)
				parents = append(parents, e["parent"])
			}
			return fmt.Sprint(parents...)
		})
	})
	b.step(t, "only safe addresses are links", func(t *testing.T) {
		title := "Read [the docs](" + b.url + "/docs), mailto:ann@example.org or tel:+4315550142. [x](javascript:alert(1)) file:///etc"
		call(t, node, "POST", "/v1/lists/links/entries", object{"title": title, "date": far("2040-03-03")})
		b.followLink("/list/links/1")
		b.waitRows("Read the docs, ann@example.org or +4315550142. [x](javascript:alert(1)) file:///etc")
		for _, where := range []string{"li.row", "aside .links"} {
			got := b.eval(fmt.Sprintf(`[...document.querySelectorAll("%s a[target]")].map(a => a.href).join(" ")`, where))
			if want := b.url + "/docs mailto:ann@example.org tel:+4315550142"; got != want {
				t.Errorf("%s: got %s, want %s", where, got, want)
			}
		}
		b.checkLooks(axe, "links")
		b.eval(`addEventListener("click", e => (window.followed = !e.defaultPrevented && e.target.href, e.preventDefault()), {once: true})`)
		b.click("li.row a[target]")
		b.wait(`window.followed === location.origin + "/docs"`)
	})
	b.step(t, "title and notes grow without field-sizing", func(t *testing.T) {
		b.eval(`(CSS.supports = () => false, document.querySelectorAll("aside textarea").forEach(e => e.style.fieldSizing = "fixed"))`)
		for _, field := range []string{"aside .title", "aside .notes"} {
			b.click(field)
			b.write(strings.Repeat(" and many more words", 30))
			b.wait(fmt.Sprintf(`(e => e.clientHeight > 200 && e.scrollHeight <= e.clientHeight + 1)(document.querySelector(%q))`, field))
		}
	})
	b.step(t, "the other new screens are accessible", func(t *testing.T) {
		b.replace("date", "soon")
		b.waitText(".when-words .late", "is not a date")
		b.checkLooks(axe, "refused")
		b.keys(kb.Escape)
		b.eval(`(e => (e.value = "other", e.dispatchEvent(new Event("change"))))(document.querySelector('[data-field="remind"] select'))`)
		b.wait(`document.querySelector(".reminder-time")`)
		b.checkLooks(axe, "reminder")
		b.keys(kb.Escape)
		b.followLink("/settings/language")
		b.checkLooks(axe, "language")
	})
	b.step(t, "a filter takes everyday words", func(t *testing.T) {
		add(t, node, "shop", "Post office in 8 days @errand")
		for _, c := range [][2]string{{"7+days", "Bread"}, {"@errand", "Post office"}, {"no+date+Cheddar", cheddar}} {
			b.followLink("/filter?f=" + c[0])
			b.waitRows(c[1])
		}
	})
}

func TestNothingIsSharedUnawares(t *testing.T) {
	t.Parallel()
	people := withAccounts(t, start(t, 1))
	b := people["ann"]
	for _, name := range []string{"Chores", "Trip", "home"} {
		b.post("/v1/lists", fmt.Sprintf(`{"name":%q}`, name), "name")
	}
	sidebar := func() string {
		return b.eval(`[...document.querySelectorAll(".side .lists a")].map(a => a.querySelector("span").textContent + (a.querySelector("small").hidden ? "" : "*")).join(" ")`)
	}
	b.step(t, "lists sort by the alphabet, and case makes no new one", func(t *testing.T) {
		waitFor(t, "Chores home Trip", sidebar)
		b.click(".side h2 button")
		b.waitFocusOn("dialog input")
		b.write("chores")
		b.keys(kb.Enter)
		b.waitText("dialog .late", "Another list has this name.")
		b.keys(kb.Escape)
	})
	b.step(t, "sharing is not beside Cancel", func(t *testing.T) {
		b.followLink("/list/Chores")
		b.click(sharingButton)
		b.wait(`document.querySelector('[aria-label="Add: eve"]:enabled')`)
		b.wait(`!document.querySelector(".share").innerText.includes("Cancel")`)
		b.saveScreenshot("sharing")
		b.click(`[aria-label="Add: eve"]`)
		waitFor(t, "Chores* home Trip", sidebar)
	})
	b.step(t, "Today adds to a private list", func(t *testing.T) {
		b.visit("/")
		b.click(addInput)
		b.write("Present for Eve")
		b.waitValue(".preview select", "home")
		b.waitText(`.preview option[value="Chores"]`, "Chores (shared)")
	})
	eve := people["eve"]
	eve.step(t, "a refusal is German, and shows the notes", func(t *testing.T) {
		b.post("/v1/lists/Chores/entries", `{"title":"Bins"}`, "id")
		eve.setLanguage("de-DE")
		eve.visit("/list/ann%2FChores/1")
		eve.click("aside .notes")
		eve.setOffline(true)
		eve.write("Die blaue Tonne")
		eve.keys(kb.Escape)
		b.eval(`fetch("/v1/lists/Chores/shares/eve", {method: "PUT", headers: {"Content-Type": "application/json"}, body: '{"may":"read"}'})`)
		eve.setOffline(false)
		eve.waitText(".conflict", "Das darfst du nicht.")
		eve.waitText(".conflict pre", "Die blaue Tonne")
		eve.saveScreenshot("refused")
	})
}
