package connlimit

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	"todod/httpapi/internal/budget"
)

func TestSizesFollowTheMemoryLimit(t *testing.T) {
	for limit, want := range map[int64]Sizes{
		0:             {Connections: 10_000, HTTP2Streams: 250, RequestBytes: 256 << 20},
		math.MaxInt64: {Connections: 10_000, Memory: math.MaxInt64, HTTP2Streams: 250, RequestBytes: 256 << 20},
		192 << 20:     {Connections: 2048, Memory: 192 << 20, HTTP2Streams: 128, RequestBytes: 48 << 20},
		1:             {Connections: 682, Memory: 64 << 20, HTTP2Streams: 100, RequestBytes: 16 << 20},
	} {
		want.Connections = min(want.Connections, spareDescriptors())
		if got := SizesFor(limit); got != want {
			t.Errorf("a limit of %d bytes gives %+v, want %+v", limit, got, want)
		}
	}
}

// fakeClient remembers how it was evicted.
type fakeClient struct{ fate string }

func (c *fakeClient) StopReading() { c.fate = "stopped" }
func (c *fakeClient) Disconnect()  { c.fate = "disconnected" }

func TestBusyStrangersLeaveHalfForPeople(t *testing.T) {
	r := &Requests{max: 100}
	stranger := &Hold{IsStranger: true}
	if !r.Enter(stranger, 50) || r.Enter(&Hold{IsStranger: true}, 1) {
		t.Error("strangers must get exactly half of the bound")
	}
	if !r.Enter(&Hold{IsPerson: true}, 40) {
		t.Error("a person got no room")
	}
	r.Trust(stranger)
	if !r.Enter(&Hold{IsStranger: true}, 10) {
		t.Error("a caller who turned out to be a person still counts as a stranger")
	}
}

func TestOnlyStrangersLoseAStalledAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &Requests{max: 100}
		var person, stranger fakeClient
		for _, h := range []*Hold{{Client: &person, IsPerson: true}, {Client: &stranger, IsStranger: true}} {
			r.Enter(h, 50)
			r.AwaitReader(h)
		}
		if r.Enter(&Hold{}, 50) {
			t.Error("an answer gave way before it had stalled")
		}

		time.Sleep(budget.StallLimit)
		if !r.Enter(&Hold{}, 50) || r.Enter(&Hold{}, 50) {
			t.Error("exactly one answer must give way")
		}
		if person.fate != "" || stranger.fate != "disconnected" {
			t.Errorf("the person was %q and the stranger %q, want only the stranger disconnected", person.fate, stranger.fate)
		}
	})
}

func TestRefusalsAreBoundedToo(t *testing.T) {
	r := &Requests{max: 2 * refusalBytes}
	first := &Hold{}
	if !r.Refuse(first) || !r.Refuse(&Hold{}) || r.Refuse(&Hold{}) {
		t.Error("exactly two refusals must fit")
	}
	if !r.Enter(&Hold{}, r.max) {
		t.Error("refusals took the room of a request")
	}
	r.Leave(first)
	if !r.Refuse(&Hold{}) {
		t.Error("a refusal that has ended keeps its room")
	}
}
