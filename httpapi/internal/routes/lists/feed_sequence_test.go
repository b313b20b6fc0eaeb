package lists

import (
	"strings"
	"testing"
	"time"

	"todod/httpapi/internal/apitest"
)

// The log's clock is set by hand, because virtual time begins in 2000. One day after the start of 2020 is 86,400 seconds.
func TestSequenceCountsSecondsToTheLastChange(t *testing.T) {
	t.Parallel()
	apitest.InHousehold(t, func(h *apitest.Household) {
		onDay := func(day int) {
			h.Node.Mu.Lock()
			defer h.Node.Mu.Unlock()
			h.Node.Now = time.Date(2020, time.January, 1+day, 0, 0, 0, 0, time.UTC).UnixMilli()
		}
		onDay(1)
		h.Must("ann", "POST", "/v1/lists/home/entries", `{"title":"Bins","date":"2000-01-02"}`)
		h.Must("ann", "POST", "/v1/lists/home/entries", `{"title":"Call","date":"2000-01-03","time":"09:00"}`)
		feed, _ := h.Link("ann", "/v1/feeds", `{"name":"All"}`)
		want := func(bins, call string) {
			t.Helper()
			h.As("", "GET", feed, "").
				Contains("SEQUENCE:" + bins + "\r\nSUMMARY:Bins").
				Contains("SEQUENCE:" + call + "\r\nSUMMARY:Call").
				Omits("UID:event-")
		}
		want("86400", "86400")
		backup := h.Must("ada", "GET", "/v1/backup", "").Body

		onDay(2)
		h.Must("ann", "POST", "/v1/lists/other/entries", `{"title":"Elsewhere"}`)
		want("86400", "86400")

		onDay(3)
		h.Must("ann", "PATCH", "/v1/lists/home", `{"tz":"Asia/Tokyo"}`)
		want("86400", "259200")

		onDay(4)
		h.Must("ann", "PATCH", "/v1/lists/home/entries/1", `{"date":"2000-01-01"}`)
		want("345600", "345600")

		// The restore takes the date back, and makes the revs jump.
		onDay(5)
		h.Restore(backup)
		want("432000", "432000")
	})
}

func TestOpenAPIHasNoUnsignedIntegers(t *testing.T) {
	t.Parallel()
	apitest.InHousehold(t, func(h *apitest.Household) {
		// Generators of clients read any format but int64 as 32 bits.
		description := h.Must("ann", "GET", "/openapi.json", "").Body
		if strings.Contains(description, "uint64") || !strings.Contains(description, `"int64"`) {
			t.Error("the description has the format uint64, or lacks int64")
		}
	})
}
