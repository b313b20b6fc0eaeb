package browser_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"todod/cmd/localnode"
)

// A tapScreen is a screen with rows, each of which has a control that takes it off the screen.
// In its texts, LIST stands for a list of its own, TITLE for the title of a row, and ID for its number.
type tapScreen struct {
	name, path string
	requests   []string // that make a row, each as "METHOD PATH BODY"
	open       func(*tab)
	control    string // within a row
	untapped   string // the path whose answer has the titles of the rows that were not tapped
}

func tapScreens(hookURL string) []tapScreen {
	const (
		list    = "/v1/lists/LIST"
		entries = list + "/entries"
		open    = entries + "?done=false"
		done    = entries + "?done=true"
		box     = ".tick input"
	)
	dueIn := func(days int) []string {
		return []string{"POST " + entries + fmt.Sprintf(` {"title":"TITLE","date":%q,"assignee":"eve"}`, day(days))}
	}
	plain := []string{"POST " + entries + ` {"title":"TITLE"}`}
	ticked := []string{"POST " + entries + fmt.Sprintf(` {"title":"TITLE","date":%q,"done":true}`, day(0))}
	tickedPlain := []string{"POST " + entries + ` {"title":"TITLE","done":true}`}
	deleted := append(dueIn(0), "DELETE "+entries+"/ID ")
	snoozed := append(dueIn(0), "PUT "+entries+fmt.Sprintf(`/ID/snooze {"until":%q}`, day(3)+"T12:00:00Z"))
	deletedLists := []string{`POST /v1/lists {"name":"TITLE"}`, "DELETE /v1/lists/TITLE "}
	sections := []string{"POST " + list + `/sections {"name":"TITLE"}`}
	links := []string{"POST " + list + `/links {"name":"TITLE"}`}
	tokens := []string{`POST /v1/tokens {"name":"TITLE"}`}
	targets := []string{`POST /v1/reminders/targets {"kind":"ntfy","address":"` + hookURL + `/TITLE"}`}
	asItIs := clicking()
	unfold := clicking("details.more:not([hidden]) > summary svg")
	awaitTests := func(b *tab) { b.wait(`document.querySelector(".targets")?.innerText.split("arrived").length === 5`) }
	editSections := func(b *tab) { b.fromListMenu("Sections") }

	return []tapScreen{
		{"trash", "/trash", deleted, asItIs, "button", "/v1/trash"},
		{"deleted lists", "/trash", deletedLists, asItIs, "button", "/v1/lists?deleted=true"},
		{"list", "/list/LIST", plain, asItIs, box, open},
		{"board", "/list/LIST?by=board", plain, asItIs, box, open},
		{"by day", "/list/LIST?by=day", dueIn(1), asItIs, box, open},
		{"Done", "/list/LIST?by=done", tickedPlain, asItIs, box, done},
		{"fold of a list", "/list/LIST", ticked, unfold, box, done},
		{"Today", "/", dueIn(0), asItIs, box, open},
		{"fold of Today", "/", ticked, unfold, box, done},
		{"Upcoming", "/upcoming", dueIn(1), asItIs, box, open},
		{"Week", "/upcoming?by=week", dueIn(0), asItIs, box, open},
		{"Mine", "/mine", dueIn(2), asItIs, box, open},
		{"search", "/search?q=row", ticked, asItIs, box, done},
		{"filter of open", "/filter?f=open", plain, asItIs, box, open},
		{"filter of done", "/filter?f=done", ticked, asItIs, box, done},
		{"sections", "/list/LIST", sections, editSections, "button:last-child", list},
		{"links", "/list/LIST", links, clicking(sharingButton, linksButton), "button", list + "/links"},
		{"tokens", "/account", tokens, asItIs, "button", "/v1/tokens"},
		{"snoozes", "/settings/reminders", snoozed, asItIs, "button", "/v1/reminders"},
		{"targets", "/settings/reminders", targets, awaitTests, "button:last-child", "/v1/reminders"},
	}
}

// controlJS finds the control in the row with a title.
const controlJS = `[...document.querySelectorAll("main li, dialog li")].filter((row) => row.checkVisibility() &&
	(row.textContent + row.querySelector("input")?.value).includes(%q)).map((row) => row.querySelector(%q)).findLast(Boolean)`

// unevenTitlesJS finds the titles of tapped rows without facts whose middle is not that of their box.
const unevenTitlesJS = `[...document.querySelectorAll(".row.tapped .content:not([data-note]):has(.meta:empty) > a")].filter((title) => {
	const middle = (node) => node.getBoundingClientRect().y + node.getBoundingClientRect().height / 2;
	return Math.abs(middle(title) - middle(title.closest(".row").querySelector(".tick b"))) > 2;
}).map((title) => title.textContent)`

// tapQuickly taps three of four rows where they stood at first, and returns the title of the fourth.
// It taps a button once or twice. A box would take a second tap as the opposite of the first.
func (b *tab) tapQuickly(s tapScreen, titles []string, random *rand.Rand, tap func(x, y float64)) (untapped string) {
	b.t.Helper()
	control := func(row int) string { return fmt.Sprintf(controlJS, titles[row], s.control) }
	for row := range titles {
		b.wait(control(row))
	}
	b.centreOf(control(1), "center")
	defer b.stopClock()()
	b.advance(time.Second) // the rows have just appeared

	var x, y [4]float64
	for row := range titles {
		x[row], y[row] = b.centreOf(control(row), "nearest")
	}
	order := random.Perm(len(titles))
	for _, row := range order[:3] {
		taps := 1
		if strings.HasPrefix(s.control, "button") {
			taps += random.IntN(2)
		}
		for range taps {
			tap(x[row], y[row])
			b.advance(time.Duration(300+random.IntN(400)) * time.Millisecond)
		}

		for other := range titles {
			moved := fmt.Sprintf(`((r) => !r || Math.abs(r.y + r.height / 2 - %f) > 2)(%s?.getBoundingClientRect())`, y[other], control(other))
			if b.eval(moved) == "true" {
				b.saveScreenshot("moved")
				b.t.Fatalf("after a tap on %s, %s has left its place", titles[row], titles[other])
			}
		}
	}
	b.expect("titles that are not level with their boxes", unevenTitlesJS, "")
	b.saveInAllLooks("tapped")
	return titles[order[3]]
}

// On every screen, quick taps on different rows all count, and none hits another row.
func TestQuickTapsAllCount(t *testing.T) {
	t.Parallel()
	hook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(hook.Close)
	for seed, device := range []string{"finger", "mouse"} {
		t.Run(device, func(t *testing.T) {
			t.Parallel()
			people := withAccounts(t, start(t, 1, func(n *localnode.Node) { n.Args = append(n.Args, "--private-targets") }))
			people["ann"].end()
			b := people["eve"]
			b.visit("/lists")
			b.wait(query(".arrivals"))
			random := rand.New(rand.NewPCG(uint64(seed), 1))

			for n, s := range tapScreens(hook.URL) {
				b.step(t, s.name, func(t *testing.T) {
					tap := func(x, y float64) { b.do(chromedp.MouseClickXY(x, y)) }
					if device == "finger" {
						tap = b.asPhone().tapAt
					}
					list := fmt.Sprint("list", n)
					titles := b.makeRows(s, list)
					defer b.leaveList(list)
					b.followLink(strings.ReplaceAll(s.path, "LIST", list))
					s.open(b)

					want := b.tapQuickly(s, titles, random, tap)
					read := fmt.Sprintf(`fetch(%q).then((r) => r.text())`, strings.ReplaceAll(s.untapped, "LIST", list))
					waitFor(t, want, func() string {
						answer := b.eval(read)
						isGone := func(title string) bool { return !strings.Contains(answer, title) }
						return strings.Join(slices.DeleteFunc(slices.Clone(titles), isGone), ", ")
					})
				})
			}
		})
	}
}

// makeRows creates a list and four rows for a screen, and returns their titles.
func (b *tab) makeRows(s tapScreen, list string) (titles []string) {
	b.t.Helper()
	b.send("PUT", "/v1/lists/"+list+"/shares/ann", `{"may":"write"}`)
	for id := 1; id <= 4; id++ {
		title := fmt.Sprintf("row-%s-%d", list, id)
		titles = append(titles, title)
		filled := strings.NewReplacer("LIST", list, "TITLE", title, "ID", fmt.Sprint(id))
		for _, request := range s.requests {
			parts := strings.SplitN(filled.Replace(request), " ", 3)
			b.send(parts[0], parts[1], parts[2])
		}
	}
	return titles
}

// leaveList closes all dialogs, and deletes a list.
func (b *tab) leaveList(list string) {
	b.t.Helper()
	b.closeSheets()
	b.followLink("/lists")
	b.send("DELETE", "/v1/lists/"+list, "")
	b.wait("!" + query(`[data-list="`+list+`"]`))
}

func (b *tab) closeSheets() {
	b.t.Helper()
	b.eval(`document.querySelectorAll("dialog").forEach((box) => box.close())`)
	b.wait(noSheetJS)
	b.idle()
}
