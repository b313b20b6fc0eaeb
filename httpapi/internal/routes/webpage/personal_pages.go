package webpage

import (
	"net/http"

	"todod/httpapi/internal/web"
)

// PersonalRoutes are the screens for news and settings. They are apart from Routes, because the description of the API
// lists them after /v1/news.
var PersonalRoutes = []web.Route{
	{Method: http.MethodGet, Path: "/news", Serve: getPage, About: web.About{
		ID:    "getNewsPage",
		Who:   web.Anyone,
		Does:  "The web page: news",
		Gives: web.HTMLPage,
	}},
	{Method: http.MethodGet, Path: "/settings", Serve: getPage, About: web.About{
		ID:    "getAllSettingsPage",
		Who:   web.Anyone,
		Does:  "The web page: all settings",
		Gives: web.HTMLPage,
	}},
}
