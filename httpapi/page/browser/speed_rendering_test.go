package browser_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/performance"
	"github.com/chromedp/chromedp"

	"todod/cmd/localnode"
)

// addHousehold adds n to-dos to ten lists. Half are done, a quarter are due within a year, and 30 are due today or overdue.
// The list l0 is a board with four columns.
func addHousehold(t testing.TB, node *localnode.Node, n int) {
	t.Helper()
	columns := []string{"Ideas", "Next", "Doing", "Waiting"}
	call(t, node, "POST", "/v1/lists", map[string]any{"name": "l0", "sections": columns, "view": "board"})
	var commands []map[string]any
	for i := range n {
		k := i / 10
		c := map[string]any{"op": "add", "list": fmt.Sprint("l", i%10), "title": fmt.Sprintf("Something that has to be done, %05d", i)}
		switch {
		case i < 30:
			c["date"] = day(-k)
		case k%2 == 1:
			c["done"] = true
		case k%4 == 0:
			c["date"] = day(1 + i*7%365)
			if i%5 == 0 {
				c["time"] = fmt.Sprintf("%02d:30", 8+k%11)
			}
		}
		if i%10 == 0 {
			c["section"] = columns[k/2%4]
		}
		if commands = append(commands, c); len(commands) == 1000 {
			call(t, node, "POST", "/v1/batch", map[string]any{"commands": commands})
			commands = nil
		}
	}
}

// paintedJS clicks an element, and sets one time stamp before that and one after the first paint that meets a condition.
const paintedJS = `new Promise(done => {
	const target = document.querySelector(%q), painted = new MessageChannel();
	painted.port1.onmessage = () => done(console.timeStamp("painted"));
	const check = () => (%s) ? painted.port2.postMessage(0) : requestAnimationFrame(check);
	console.timeStamp("clicked");
	target.click();
	requestAnimationFrame(check);
})`

// cpuUntilPainted returns the CPU time of the main thread, in ms, from a click until a condition is painted.
func (b *tab) cpuUntilPainted(selector, condition string, slowed float64) float64 {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, 3*waitTimeout)
	defer cancel()
	stamps := chromedp.Events(ctx, performance.Metrics)
	b.wait(fmt.Sprintf("document.querySelector(%q)", selector))
	devTools(b, emulation.SetCPUThrottlingRate, emulation.SetCPUThrottlingRateParams{Rate: slowed})
	b.eval(fmt.Sprintf(paintedJS, selector, condition))
	devTools(b, emulation.SetCPUThrottlingRate, emulation.SetCPUThrottlingRateParams{Rate: 1})
	clicked := 0.0
	for stamp, err := range stamps {
		if err != nil {
			b.t.Fatal(err)
		}
		at := 1000 * stamp.Metrics[slices.IndexFunc(stamp.Metrics, func(m *performance.Metric) bool { return m.Name == "ThreadTime" })].Value
		if stamp.Title == "painted" {
			return at - clicked
		}
		clicked = at
	}
	return 0
}

// A tick recalculates the styles of few elements. Chromium keeps one set of the elements that any :has() may affect. So one rule
// such as ".a:has(.b) > *", on any screen, makes it restyle all rows. The test is not parallel, because a trace has all tabs.
func TestTickRestylesFewElements(t *testing.T) {
	node := start(t, 1)[0]
	addMany(t, node, "home", 40, map[string]any{"date": day(0)})
	b := open(t, node, "/docs")
	b.holdInHand()
	b.visit("/lists")
	b.followLink("/list/home")
	b.followLink("/")
	b.wait(`document.querySelector("[data-gestures]") && document.querySelectorAll("li.row").length === 40`)
	b.eval(`new Promise(done => requestAnimationFrame(() => setTimeout(done)))`)
	most := 0
	for _, e := range b.traceUntilPainted(func() { b.eval(fmt.Sprintf(paintedJS, "li.row input", `target.closest(".done")`)) }) {
		most = max(most, e.Args.ElementCount)
	}
	t.Logf("a tick restyled %d elements", most)
	if most == 0 || most >= 40 {
		t.Error("want some, and fewer than the 40 rows")
	}
}

// BenchmarkRendering measures the CPU time of a phone's main thread from a tap until the result is painted. "ms" is the median
// with Chromium slowed 4 times, and "ms-unslowed" the median without. Round trips take 150 ms at 1.6 Mbit/s.
// With more than six rounds, the smaller Upcoming runs out of rows to tick.
func BenchmarkRendering(bench *testing.B) {
	const (
		box     = "li.row:not(.done) input"
		hasRows = `document.querySelector("li.row")?.checkVisibility() && `
	)
	for _, n := range []int{3000, 30_000} {
		bench.Run(fmt.Sprint(n), func(bench *testing.B) {
			node := start(bench, 1)[0]
			addHousehold(bench, node, n)
			page := open(bench, node, "/lists")
			page.waitText("header p", fmt.Sprint(n/2+10, " to do"))
			page.holdInHand()
			page.followLink("/list/l0") // a second visit has the script of boards
			devTools(page, performance.Enable, performance.EnableParams{})
			devTools(page, network.Enable, network.EnableParams{})
			slow := &network.Conditions{Latency: 150, DownloadThroughput: 200_000, UploadThroughput: 200_000}
			devTools(page, network.EmulateNetworkConditionsByRule, network.EmulateNetworkConditionsByRuleParams{MatchedNetworkConditions: []*network.Conditions{slow}})
			for _, c := range []struct{ name, from, click, painted string }{
				{"OpenUpcoming", "/lists", `.bar a[href="/upcoming"]`, hasRows + `true`},
				{"OpenList", "/lists", `main a[href="/list/l1"]`, hasRows + `true`},
				{"OpenBoard", "/lists", `main a[href="/list/l0"]`, hasRows + `document.querySelector(".board")`},
				{"TickOnToday", "/", box, `target.closest(".done")`},
				{"TickOnUpcoming", "/upcoming", box, `target.closest(".done")`},
				{"TickOnBoard", "/list/l0", box, `target.closest(".done")`},
			} {
				bench.Run(c.name, func(b *testing.B) {
					page.t = b
					defer func() { page.t = bench }()
					times := map[float64][]float64{}
					for b.Loop() {
						for _, slowed := range []float64{4, 1} {
							page.waitQueue(0)
							if page.eval("location.pathname") != c.from {
								page.followLink(c.from)
							}
							page.eval(`new Promise(done => setTimeout(() => requestIdleCallback(done, {timeout: 2000}), 150))`)
							times[slowed] = append(times[slowed], page.cpuUntilPainted(c.click, c.painted, slowed))
						}
					}
					for slowed, unit := range map[float64]string{4: "ms", 1: "ms-unslowed"} {
						b.ReportMetric(median(times[slowed]), unit)
					}
					b.ReportMetric(0, "ns/op") // that would be the time of the whole step
				})
			}
		})
	}
}

// Upcoming paints the sections in view first. The others follow, and the screen returns to where it was left.
func TestUpcomingPaintsItsFirstSections(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	var commands []object
	for i := range 600 {
		commands = append(commands, object{"op": "add", "list": "home", "title": fmt.Sprint("Job ", i), "date": day(28 + i/15*7)})
	}
	call(t, node, "POST", "/v1/batch", object{"commands": commands})
	b := open(t, node, "/lists")
	b.waitText("header p", "600 to do")
	b.holdInHand()
	const sections = `document.querySelectorAll(".rows section .long").length`
	first := b.eval(`new Promise((done) => {
		document.querySelector('.bar a[href="/upcoming"]').click();
		requestAnimationFrame(() => done(` + sections + `));
	})`)
	if n := number(first); n < 1 || n > 2 {
		t.Errorf("the first paint has %s sections of 15 rows, want 1 or 2", first)
	}
	b.wait(sections + ` === 40`)
	b.eval(`document.querySelector(".rows").scrollTop = 1e6`)
	b.waitText(".rows", "Job 599")
	b.touchMiddle(`.bar a[href="/lists"]`)
	b.waitText("h1", "Lists")
	b.touchMiddle(`.bar a[href="/upcoming"]`)
	b.waitText(".rows", "Job 599")
}
