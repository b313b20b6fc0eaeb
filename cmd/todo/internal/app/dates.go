package app

import (
	"regexp"
	"strings"

	"todod/cmd/todo/internal/config"
	"todod/httpapi/text/quick"
)

// ParseDate parses a typed date with an optional time. A duration such as 3d or "2 weeks" counts from now.
func (a *App) ParseDate(text string) (date, clock string, ok bool) {
	for _, text := range []string{text, "due:" + strings.ReplaceAll(text, " ", "")} {
		if date, clock, ok = quick.ParseDate(text, a.QuickOptions()); ok || !duration.MatchString(text) {
			break
		}
	}
	return date, clock, ok
}

var duration = regexp.MustCompile(`^(?:now\+|today\+|\+)?\d+ ?[a-z]+$`)

// ParseDay converts a typed date to the API format. It returns invalid text unchanged, for the node to reject.
func (a *App) ParseDay(text string) string {
	if date, _, ok := a.ParseDate(text); ok {
		return date
	}
	return text
}

// ParsePastDay is ParseDay for a day that may have passed, such as "monday this week", or "28 Dec" in January.
func (a *App) ParsePastDay(text string) string {
	typed := a.QuickOptions()
	typed.Past = true
	if date, ok := quick.ParseStart(text, typed); ok {
		return date
	}
	return a.ParseDay(text)
}

// QuickOptions returns the options for parsing user input: the current time and the date order.
func (a *App) QuickOptions() quick.Options {
	return quick.Options{At: a.Now(), Order: config.DateOrder(a.Env), Lang: config.Language(a.Env)}
}
