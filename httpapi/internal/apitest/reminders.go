package apitest

import (
	"fmt"
	"slices"
	"time"

	"todod/httpapi/api"
)

// RemindIn returns a new to-do that rings after d.
func RemindIn(title string, d time.Duration) string {
	return `{"title":"` + title + `","date":"2000-01-01","remind":["` + time.Now().Add(d).UTC().Format(time.RFC3339) + `"]}`
}

// SnoozeFor returns the body of a snooze that ends after d.
func SnoozeFor(d time.Duration) string {
	return `{"until":"` + time.Now().Add(d).UTC().Format(time.RFC3339) + `"}`
}

func (h *Household) WantSent(within time.Duration, want ...string) {
	h.T.Helper()
	if got := slices.Sorted(slices.Values(h.Pass(within))); !slices.Equal(got, want) {
		h.T.Errorf("delivered %q, want %q", got, want)
	}
}

// AddNoticeHook adds a webhook that gets notices, and is named after its maker.
func (h *Household) AddNoticeHook(who string) (made api.MadeTarget) {
	h.Must(who, "POST", "/v1/reminders/targets", `{"kind":"webhook","address":"`+HookPrefix+who+`","notices":true}`).Decode(&made)
	return made
}

// TakeNotices returns the notices that were delivered since the last call, sorted.
func (h *Household) TakeNotices() (all []string) {
	h.Node.Mu.Lock()
	defer h.Node.Mu.Unlock()
	all, h.notices = h.notices, nil
	slices.Sort(all)
	return all
}

// WantNotices lets time pass, and compares the notices that were delivered.
func (h *Household) WantNotices(d time.Duration, want ...string) {
	h.T.Helper()
	h.Pass(d)
	if got := h.TakeNotices(); !slices.Equal(got, want) {
		h.T.Errorf("got the notices %q, want %q", got, want)
	}
}

// WantNews compares somebody's news with lines of the form WHAT BY TITLE. A * marks a new one.
func (h *Household) WantNews(who string, want ...string) (all api.News) {
	h.T.Helper()
	h.Must(who, "GET", "/v1/news", "").Decode(&all)
	var got []string
	for _, x := range all.News {
		mark := ""
		if x.New {
			mark = "*"
		}
		got = append(got, fmt.Sprint(mark, x.What, " ", x.By, " ", x.Title))
	}
	if fmt.Sprintf("%q", got) != fmt.Sprintf("%q", want) {
		h.T.Fatalf("%s has the news %q, want %q", who, got, want)
	}
	return all
}
