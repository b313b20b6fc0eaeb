package api

import (
	"testing"
	"time"
)

// A compressed page takes as long as its fifth needs on the link, or as the processor needs to compress it.
func TestOnlyFastLinksGoWithoutGzip(t *testing.T) {
	const page, ratio, pages = 150 << 10, 5, 1000
	tests := []struct {
		name               string
		link, processor    time.Duration // in bytes a second
		minPlain, maxPlain int
	}{
		{"1 Gbit/s", 120 << 20, 80 << 20, pages - pages/30, pages},
		{"1 Gbit/s and a slow processor", 120 << 20, 15 << 20, pages - pages/30, pages},
		{"100 Mbit/s", 12 << 20, 80 << 20, 0, pages / 30},
		{"10 Mbit/s", 1 << 20, 80 << 20, 0, 0},
	}
	for _, test := range tests {
		var link linkSpeed
		plain := 0
		for range pages {
			onLink := page * time.Second / test.link
			if link.isFast() {
				plain++
				link.record(page, onLink, false)
			} else {
				link.record(page, max(onLink/ratio, page*time.Second/test.processor), true)
			}
		}
		if plain < test.minPlain || plain > test.maxPlain {
			t.Errorf("at %s, %d pages came without gzip, want %d to %d", test.name, plain, test.minPlain, test.maxPlain)
		}
	}
}

func TestOneSlowAnswerBringsGzipBack(t *testing.T) {
	var link linkSpeed
	for range 1000 {
		link.record(1<<20, time.Millisecond, false)
	}
	link.record(150<<10, 150*time.Millisecond, false)
	if link.isFast() {
		t.Error("the link still counts as fast after an answer at 1 MiB/s")
	}
}
