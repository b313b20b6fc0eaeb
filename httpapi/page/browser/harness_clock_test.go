package browser_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
)

// advance moves the page's clock forward, and waits for the timers that are due then. It leaves the date alone.
// The page cannot tell that from a device that slept, so after more than a second it may open its stream again.
func (b *tab) advance(d time.Duration) {
	b.t.Helper()
	b.idle()
	b.eval(fmt.Sprintf(`window.harness?.advance(%d)`, d.Milliseconds()))
	b.shared.touchLead += d
	b.idle()
}

// stopClock stops the clock of the present document. Until resume is called, only advance moves it.
// Timers of less than 100 ms still fire.
func (b *tab) stopClock() (resume func()) {
	b.t.Helper()
	b.eval(`harness.stop("test")`)
	return func() { b.eval(`harness.resume("test")`) }
}

// shiftDate sets how far the date and time of the tab are ahead of the machine's, also in later documents.
func (b *tab) shiftDate(d time.Duration) {
	b.t.Helper()
	js := fmt.Sprintf(`harness.shiftDate(%d)`, d.Milliseconds())
	b.beforeEachPage(js)
	b.eval(js)
}

// touch sends a touch event with an explicit time. The browser recognises double taps and flings by those times.
func (b *tab) touch(kind input.DispatchTouchEventType, points ...*input.TouchPoint) {
	b.t.Helper()
	at := time.Now().Add(b.shared.touchLead)
	devTools(b, input.DispatchTouchEvent, input.DispatchTouchEventParams{
		Type:        kind,
		TouchPoints: append([]*input.TouchPoint{}, points...),
		Timestamp:   input.TimeSinceEpoch(at.UnixMicro()) / 1e6,
	})
}

func TestClockMovesOnlyAsTheTestSays(t *testing.T) {
	t.Parallel()
	b := open(t, start(t, 1)[0], "/docs")
	resume := b.stopClock()
	b.eval(`fired = [], began = performance.now(), [3_600_000, 200, 300, 500].map((ms) => setTimeout(() => fired.push(ms), ms))
		.filter((_, i) => i === 2).forEach(clearTimeout)`)
	for _, step := range []struct {
		by   time.Duration
		want string
	}{{0, "0:"}, {200 * time.Millisecond, "200:200"}, {time.Hour, "3600200:200,500,3600000"}} {
		b.advance(step.by)
		if got := b.eval(`Math.round(new MouseEvent("click").timeStamp - began) + ":" + fired`); got != step.want {
			t.Errorf("after %v more: got the time and the timers %s, want %s", step.by, got, step.want)
		}
	}
	resume()
	b.eval(`new Promise((done) => setTimeout(done, 100))`)

	b.shiftDate(48 * time.Hour)
	b.visit("/docs")
	if got := b.eval(`[new Date(), new Date(Date.now())].map((at) => at.toLocaleDateString("sv"))`); got != day(2)+","+day(2) {
		t.Errorf("got the days %s, want %s", got, day(2))
	}
}
