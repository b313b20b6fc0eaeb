package httpapi

import (
	"cmp"
	"net/http"
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/fsm/todo/propose"
	"todod/fsm/todo/recur"
	"todod/httpapi/api"
	"todod/httpapi/internal/dav"
	"todod/httpapi/internal/problem"
	"todod/httpapi/openapi"
	"todod/server"
)

// maxOccurrences is enough to give everybody in a rotation a date.
const maxOccurrences = todo.MaxRotation

var occurrenceRoutes = []route{
	{http.MethodGet, "/v1/lists/{list}/entries/{id}/occurrences", viewHandler(getOccurrences), []string{"tz", "consistency"}, about{
		id:   "entryOccurrences",
		who:  reader,
		does: "Read the next dates of an entry that repeats",
		more: "They are the dates that completions lead to, if each is made when the entry is due. " +
			"An overdue entry counts as completed now.",
		how: reads,
		gives: api.Occurrences{
			Rev:         42,
			Occurrences: []api.Occurrence{{Date: "2018-12-26", Time: "19:00"}, {Date: "2019-01-02", Time: "19:00"}},
		},
		fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodGet, "/v1/occurrences", viewHandler(getRuleOccurrences), ruleParams, about{
		id: "ruleOccurrences", who: person, does: "Read the next dates of a repeat, without saving it",
		more: "They are the dates that an entry with these fields would have after `date`.",
		how:  reads, needs: []string{"date", "repeat"},
		gives: api.Occurrences{Occurrences: []api.Occurrence{{Date: "2018-12-26"}, {Date: "2019-01-02"}}},
		words: openapi.Words{
			"date": {Description: "The day on which the repeat is first due.", Format: "date"},
			"tz": {
				Description: "The time zone of date and time, by its IANA name. It decides which day is today. Default: UTC.",
				MaxLength:   64, Examples: []any{"Europe/Zurich"},
			},
		},
	}},
}

var ruleParams = []string{"date", "time", "repeat", "repeat_from", "tz", "consistency"}

var occurrenceWords = openapi.Words{
	"Occurrences":     {Description: "The next dates of an entry."},
	"Occurrences.rev": {Description: "The revision of the entry from which they follow, or 0 for a repeat that is not saved."},
	"Occurrences.occurrences": {
		Description: "The occurrences after the current one. There are none if the entry is done or does not repeat.",
		MaxItems:    maxOccurrences,
	},
	"Occurrence": {Description: "When an entry that repeats will be due."},
}

// getOccurrences returns the next dates of the repeating entry in the path.
func getOccurrences(req *request, view *server.Reading) (out api.Occurrences, err error) {
	clientZone := req.query.zone()
	if req.query.err != nil {
		return out, req.query.err
	}
	e, ok := view.Entry(req.list, req.id)
	if !ok {
		return out, problem.Missing(view.View, req.list, req.id)
	}
	all, err := propose.Following(req.list, e, maxOccurrences, view, req.s.cfg.Now(), clientZone, dav.Editor(view, false, ""))
	return occurrencesOf(e.Rev, all), err
}

// getRuleOccurrences returns the next dates of a repeat rule that the query gives, without storing anything.
func getRuleOccurrences(req *request, view *server.Reading) (out api.Occurrences, err error) {
	q := &req.query
	q.require("date", "repeat")
	zone := cmp.Or(q.zone(), time.UTC)
	entry := todo.Entry{Date: q.date("date"), More: &todo.More{
		Time:   param(q, "time", "", func(text string) (string, error) { return text, due.Time(text) }),
		Repeat: param(q, "repeat", "", recur.Check),
	}}
	if q.oneOf("repeat_from", "must be due or done", "", "due", "done") == "done" {
		entry.More.RepeatFrom = todo.FromDone
	}
	if q.err != nil {
		return out, q.err
	}
	if entry.More.Time != "" { // only a time of day has a zone
		entry.More.TZ = zone.String()
	}

	// The entry is not stored, so it has no list, no calendar data and no rev.
	following, err := propose.Following("", entry, maxOccurrences, view, req.s.cfg.Now(), zone, nil)
	return occurrencesOf(0, following), err
}

func occurrencesOf(rev uint64, all []todo.Entry) api.Occurrences {
	out := api.Occurrences{Rev: rev, Occurrences: make([]api.Occurrence, len(all))}
	for i, next := range all {
		out.Occurrences[i] = api.Occurrence{Date: next.Date, Time: next.More.Time, TZ: next.More.TZ}
	}
	return out
}
