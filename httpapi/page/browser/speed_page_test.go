package browser_test

import (
	"syscall"
	"testing"
	"time"

	"todod/cmd/localnode"
)

// firstPaint returns the time of the first paint, in ms since navigation.
func (b *tab) firstPaint() float64 {
	b.t.Helper()
	const paint = `performance.getEntriesByName("first-contentful-paint")[0]`
	b.wait(paint)
	return number(b.eval(paint + ".startTime"))
}

// BenchmarkPage measures perceived latency in ms. On an idle machine the first list should take at most 200, a remote change 300,
// and everything else 1,000.
func BenchmarkPage(bench *testing.B) {
	for name, measure := range map[string]func(*testing.B) float64{
		"FirstList": func(b *testing.B) float64 {
			node := start(b, 1)[0]
			addMany(b, node, "big", 10_000, nil)
			add(b, node, "home", "Milk today")
			page := open(b, node, "/")
			page.visit("/") // the browser knows the node by now
			page.waitRows("Milk")
			return page.firstPaint()
		},
		"ChangeOfSomebodyElse": func(b *testing.B) float64 {
			node := start(b, 1)[0]
			add(b, node, "home", "Milk")
			page := open(b, node, "/list/home")
			page.waitRows("Milk")
			page.wait(`document.querySelector(".lists b").textContent === "1"`)
			page.eval(`void (window.seen = new Promise(done => new MutationObserver(() => document.querySelectorAll("li.row").length === 2 && done(Date.now())).observe(document.body, {childList: true, subtree: true})))`)
			begun := time.Now().UnixMilli()
			add(b, node, "home", "Bread")
			return number(page.eval(`window.seen`)) - float64(begun)
		},
		"TwelfthTab": func(b *testing.B) float64 {
			node := start(b, 1)[0]
			add(b, node, "home", "Milk")
			first := open(b, node, "/list/home")
			last := first
			for range 11 {
				last = first.openTab("/list/home")
				last.waitRows("Milk")
			}
			return last.firstPaint()
		},
		"WriteWhileNodeIsKilled": func(b *testing.B) float64 { return longestWrite(b, (*localnode.Node).Kill) },
		"WriteWhileNodeIsSilent": func(b *testing.B) float64 {
			return longestWrite(b, func(n *localnode.Node) { n.Signal(syscall.SIGSTOP) })
		},
	} {
		bench.Run(name, func(b *testing.B) {
			sum := 0.0
			for range b.N {
				sum += measure(b)
			}
			b.ReportMetric(sum/float64(b.N), "ms")
			b.ReportMetric(0, "ns/op") // that would be the time of the whole test
		})
	}
}

func longestWrite(b *testing.B, fail func(*localnode.Node)) float64 {
	nodes := start(b, 3)
	first, others := leader(b, nodes)
	_, longest := failOver(b, first, others[0], open(b, first, "/"), fail)
	return longest
}
