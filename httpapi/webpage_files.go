package httpapi

import (
	"net/http"
	"sync"

	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/openapi"
	"todod/httpapi/page"
	"todod/server/languages"
)

// pageFileRoutes serve the files of the web page. Each file is compressed once, on first use.
var pageFileRoutes = []route{
	scriptRoute("/main.js", "getMainScript", "The script of the web page, with its styles",
		func(a *webApp) staticResponse { return a.script() }),
	scriptRoute("/screens.js", "getScreens", "The script with the rarely used screens of the web page",
		func(a *webApp) staticResponse { return a.screens() }),
	{http.MethodGet, "/sw.js", getWorker, nil, about{
		id:    "getServiceWorker",
		who:   anyone,
		does:  "The service worker of the web page",
		how:   staticContent,
		gives: formats{"text/javascript": ""},
	}},
	fileRoute("icon.svg", "image/svg+xml", "getIcon", "The icon of the web page"),
	fileRoute("icon-180.png", "image/png", "getIcon180", "The icon for the home screen of an iPhone or iPad"),
	fileRoute("icon-192.png", "image/png", "getIcon192", "The icon for notifications and for the installed page"),
	fileRoute("icon-512.png", "image/png", "getIcon512", "The large icon of the installed page"),
	fileRoute("manifest.webmanifest", "application/manifest+json", "getManifest", "What browsers need to install the web page"),
}

// webApp is the web page in one language, with the responses for its scripts.
type webApp struct {
	*page.Page
	script, screens, worker func() staticResponse
}

var webApps = byLanguage(func(language string) (*webApp, error) {
	p, err := page.LoadIn(language)
	if err != nil {
		return nil, &problem.Error{Code: api.CodeInternal, Cause: err}
	}
	static := func(body []byte) func() staticResponse {
		return sync.OnceValue(func() staticResponse { return newStaticResponse(body, nil) })
	}
	return &webApp{p, static(p.Script), static(p.Screens), static(p.Worker)}, nil
})

func fileRoute(name, kind, id, does string) route {
	file := sync.OnceValue(func() staticResponse { return newStaticResponse(page.File(name)) })
	send := func(req *request) error { return req.sendStatic(file(), []string{kind}) }
	return route{http.MethodGet, "/" + name, send, nil, about{id: id, who: anyone, does: does, how: staticContent, gives: formats{kind: ""}}}
}

func getWorker(req *request) error {
	app, err := webApps(req.language())
	if err != nil {
		return err
	}
	return req.sendStatic(app.worker(), []string{"text/javascript"})
}

func scriptRoute(path, id, does string, which func(*webApp) staticResponse) route {
	return route{http.MethodGet, path, func(req *request) error { return req.sendScript(which) }, []string{"v"}, about{
		id:    id,
		who:   anyone,
		does:  does,
		how:   staticContent,
		gives: formats{"text/javascript": ""},
		fails: []api.Code{api.CodeNotFound},
		words: openapi.Words{"v": {Description: "The version of the script. A node with another version answers 404."}},
	}}
}

// sendScript sends a script of the web page. A script fits only the page of the same release and language, so the page
// names it in ?v= by the start of its SHA-256 hash, as the ETag does. All languages are tried, because another tab may
// have changed the browser's language.
func (req *request) sendScript(pick func(*webApp) staticResponse) error {
	version, hasVersion := req.query.lookup("v")
	for _, language := range append([]string{req.language()}, languages.Codes()...) {
		app, err := webApps(language)
		if err != nil {
			return err
		}
		if script := pick(app); !hasVersion || script.tag == version {
			if hasVersion { // a URL with a version never changes
				req.w.Header().Set("Cache-Control", "max-age=31536000, immutable")
			}
			return req.sendStatic(script, []string{"text/javascript; charset=utf-8"})
		}
	}
	// The web page matches the wording of this message to tell it from the 404 of a proxy.
	return problem.New(api.CodeNotFound, "this node has another release of the web page: reload the page")
}
