package browser_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/tracing"
	"github.com/chromedp/chromedp"
)

// benchSlowDown makes the proxy a mobile connection: each request waits for a round trip of 150 ms, and all responses share 1.6 Mbit/s.
// Chromium's own throttling of a tab would not apply to its service worker.
func (m *meter) benchSlowDown() {
	var link sync.Mutex
	m.answer(func(http.ResponseWriter, *http.Request) bool {
		time.Sleep(150 * time.Millisecond)
		return false
	})
	m.transmit.Store(new(func(bytes int) {
		link.Lock()
		defer link.Unlock()
		time.Sleep(time.Duration(bytes) * time.Second / 200_000)
	}))
}

// rowsPaintedJS records when the frame with the first rows was drawn, in ms since navigation.
const rowsPaintedJS = `console.timeStamp("begun"); new MutationObserver((_, observer) => {
	if (!document.querySelector("li.row")) return;
	observer.disconnect();
	requestAnimationFrame(() => setTimeout(() => (console.timeStamp("painted"), window.rowsPainted = performance.now())));
}).observe(document, {childList: true, subtree: true})`

// BenchmarkVisit measures visits to Today on a cheap phone, whose CPU is slowed 4 times. For repeat visits it reports the medians of
// the time until the rows are painted and of all bytes received, and the result of cpuUntilRows. It also reports that time on a link
// that hangs, and the bytes of the first visit and of the one after somebody made a list. The sizes count open to-dos, since the page loads no others.
func BenchmarkVisit(bench *testing.B) {
	for _, size := range []int{1_500, 15_000} {
		bench.Run(fmt.Sprint(size), func(b *testing.B) { measureVisits(b, size) })
	}
}

func measureVisits(b *testing.B, size int) {
	node := start(b, 1)[0]
	addMany(b, node, "today", 30, map[string]any{"date": day(0)})
	for i := range 10 {
		addMany(b, node, fmt.Sprint("list", i), size/10, map[string]any{"date": day(7 + i)})
	}
	m := newMeter(b, node)
	tab := openIn(b, browser, m.URL, "/docs")
	devTools(tab, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: rowsPaintedJS})
	m.benchSlowDown()
	paint := func() float64 {
		tab.leavePage()
		devTools(tab, emulation.SetCPUThrottlingRate, emulation.SetCPUThrottlingRateParams{Rate: 4})
		m.reset()
		devTools(tab, page.Navigate, page.NavigateParams{URL: m.URL})
		tab.wait(`window.rowsPainted`)
		devTools(tab, emulation.SetCPUThrottlingRate, emulation.SetCPUThrottlingRateParams{Rate: 1})
		return number(tab.eval(`rowsPainted`))
	}
	visit := func() (ms, kb float64) {
		ms = paint()
		m.waitLoaded(b)
		tab.waitSaved(size + 30) // a new list is saved beside these
		return ms, float64(m.bytes()) / 1000
	}
	_, first := visit()
	var times, sizes, hanging []float64
	for b.Loop() {
		ms, kb := visit()
		times, sizes = append(times, ms), append(sizes, kb)
	}
	b.ReportMetric(min(tab.cpuUntilRows(), tab.cpuUntilRows()), "repeat-cpu-ms")
	tab.leavePage()
	addMany(b, node, "new", 20, nil)
	_, newList := visit()
	for range times { // a finished visit precedes each sample, as it does for the others
		resume := m.hang()
		hanging = append(hanging, paint())
		tab.leavePage()
		resume()
		m.benchSlowDown()
		visit()
	}
	b.ReportMetric(median(times), "repeat-ms")
	b.ReportMetric(median(hanging), "hanging-ms")
	b.ReportMetric(median(sizes), "repeat-KB")
	b.ReportMetric(first, "first-KB")
	b.ReportMetric(newList, "new-list-KB")
	b.ReportMetric(0, "ns/op") // that would be the time of the whole test
}

func median(all []float64) float64 { return slices.Sorted(slices.Values(all))[len(all)/2] }

func (b *tab) leavePage() {
	b.settleBeforeLeaving()
	devTools(b, page.Navigate, page.NavigateParams{URL: "about:blank"})
	b.wait(`location.href === "about:blank"`)
}

// cpuUntilRows visits Today at full speed, and returns the main thread's CPU time in ms from the start of the document until the
// rows are painted. Unlike the elapsed time, it depends little on other work of the machine.
func (b *tab) cpuUntilRows() float64 {
	b.removeHarness()
	b.leavePage()
	stamps := map[string]float64{}
	for _, e := range b.traceUntilPainted(func() {
		b.visit("/")
		b.wait(`window.rowsPainted`)
	}) {
		stamps[fmt.Sprint(e.Args.Data.Message)] = e.TTS
	}
	if stamps["begun"] == 0 || stamps["painted"] == 0 {
		b.t.Fatalf("the trace lacks the times of the thread: %v", stamps)
	}
	return (stamps["painted"] - stamps["begun"]) / 1000
}

// traceEvent is an event of Chromium's timeline.
type traceEvent struct {
	TTS  float64 // the thread's CPU time in µs
	Args struct {
		ElementCount int // of a style recalculation
		Data         struct{ Message any }
	}
}

// traceUntilPainted returns the timeline of an action, which must end with the time stamp "painted".
func (b *tab) traceUntilPainted(act func()) (all []traceEvent) {
	ctx, cancel := context.WithTimeout(b.ctx, 3*waitTimeout)
	defer cancel()
	collected := chromedp.Events(ctx, tracing.DataCollected)
	devTools(b, tracing.Start, tracing.StartParams{TraceConfig: &tracing.TraceConfig{IncludedCategories: []string{"devtools.timeline"}}})
	act()
	devTools(b, tracing.End, cdp.Empty{})
	for batch, err := range collected {
		var events []traceEvent
		text, _ := json.Marshal(batch.Value)
		if err = errors.Join(err, json.Unmarshal(text, &events)); err != nil {
			b.t.Fatal(err)
		}
		all = append(all, events...)
		if slices.ContainsFunc(events, func(e traceEvent) bool { return e.Args.Data.Message == "painted" }) {
			break
		}
	}
	return all
}
