package httpapi

import (
	"net/http"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/openapi"
	"todod/server"
)

var newsRoutes = []route{
	{http.MethodGet, "/v1/news", getNews, readParams, about{
		id:   "getNews",
		who:  person,
		does: "Read what others did that concerns you, in all lists",
		more: "It has the open entries that somebody else assigned to you in the last 30 days, or at which it became your turn. " +
			"It also has comments on entries that are assigned to you, that you added or commented on before, or that name you. " +
			"A comment that concerns nobody else is news for all who may write its list. It needs no target. " +
			"Muted lists and lists without the notice `assigned` are left out. Set the preference `news_seen` to mark items as seen.",
		how: reads,
		gives: api.News{News: []api.NewsItem{{
			What:  "assigned",
			At:    exampleTime,
			By:    "eve",
			New:   true,
			List:  "bob",
			ID:    1,
			Title: "Dentist",
			Date:  "2018-12-19",
		}}},
	}},
	{http.MethodGet, "/news", getPage, nil, about{id: "getNewsPage", who: anyone, does: "The web page: news", gives: webPage}},
	{http.MethodGet, "/settings", getPage, nil, about{
		id:    "getAllSettingsPage",
		who:   anyone,
		does:  "The web page: all settings",
		gives: webPage,
	}},
}

var newsWords = openapi.Words{
	"news":      {Description: "The items, newest first.", MaxItems: fsm.MaxNews},
	"News.more": {Type: truth, Description: "A limit may have left out older items."},
	"NewsItem":  {Description: "One thing that somebody else did to an entry. Title and date are the present ones."},
	"NewsItem.what": {Description: "assigned, comment, or turn if they completed the entry and you are next. " +
		"Skip kinds that you do not know."},
	"NewsItem.at":   {Description: "When they did it, in UTC."},
	"NewsItem.by":   {Description: "Their account name."},
	"NewsItem.text": {Description: "The first 200 characters of the comment as one line, or the name of its file."},
	"file_type":     {Description: "The media type, if the comment is an attachment."},
	"NewsItem.new":  {Description: "It is later than your `news_seen`."},
	"news_seen": {
		Description: "The `at` of the newest item of news that you have seen, or empty. Setting it needs cluster version 3.",
		Examples:    []any{"2018-12-18T09:30:00.25Z"},
	},
}

var getNews = viewHandler(func(req *request, r *server.Reading) (api.News, error) {
	ctx, cancel := req.timeoutContext()
	defer cancel()
	slot := req.s.scanSlot(ctx, r.View)
	defer slot.leave()
	items, more, err := r.PacedNews(func(bytes int) error { return slot.spend(1 + bytes/rowBytes) })
	if err != nil {
		return api.News{}, err
	}
	seen, _ := time.Parse(time.RFC3339, r.Preference(fsm.NewsSeen))
	if seen.After(r.Now()) { // a wrong clock must not hide what happens until then
		seen = time.Time{}
	}
	out := api.News{News: make([]api.NewsItem, len(items)), More: more}
	for i, x := range items {
		at := time.UnixMilli(x.At).UTC()
		out.News[i] = api.NewsItem{
			What:     string(x.What),
			At:       at,
			By:       x.By,
			New:      at.After(seen) && !at.After(r.Now()),
			List:     x.List,
			ID:       x.ID,
			Title:    x.Title,
			Date:     x.Date,
			Comment:  x.Comment,
			Text:     x.Text,
			FileType: x.FileType,
		}
	}
	return out, nil
})

// newsSeen validates the preference NewsSeen and returns it in UTC. "" removes the preference.
func newsSeen(text string) (fsm.Preference, error) {
	p := fsm.Preference{Name: fsm.NewsSeen}
	if text == "" {
		return p, nil
	}
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return p, &todo.Invalid{Field: fsm.NewsSeen, Reason: "must be a time like 2018-12-18T09:30:00.25Z, or empty"}
	}
	p.Value = at.UTC().Format(time.RFC3339Nano)
	return p, nil
}
