package httpapi

import (
	"net/http"
	"sync"

	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/signin/pages"
	"todod/server/languages"
)

var signInPageRoutes = []route{
	{http.MethodGet, "/signin", getSignIn, nil, about{id: "getSignInPage", who: anyone, does: "The page to sign in", gives: webPage}},
	{http.MethodGet, "/welcome", getWelcome, nil, about{
		id:    "getWelcomePage",
		who:   anyone,
		does:  "The page of a one-time link",
		gives: webPage,
	}},
	{http.MethodGet, "/first-account", getFirstAccount, nil, about{
		id:    "getFirstAccountPage",
		who:   anyone,
		does:  "The page that creates the first account",
		gives: webPage,
	}},
}

// signInPages has the pages for people who are not signed in yet.
var signInPages = byLanguage(pages.LoadIn)

// byLanguage returns a function that loads a value on first use, once for each language. It takes a code of languages.Codes.
func byLanguage[T any](load func(language string) (T, error)) func(language string) (T, error) {
	loaded := map[string]func() (T, error){}
	for _, code := range languages.Codes() {
		loaded[code] = sync.OnceValues(func() (T, error) { return load(code) })
	}
	return func(language string) (T, error) { return loaded[language]() }
}

func getSignIn(req *request) error {
	return req.sendSignIn(func(p *pages.Pages) *pages.Page { return &p.SignIn })
}

func getWelcome(req *request) error {
	return req.sendSignIn(func(p *pages.Pages) *pages.Page { return &p.Welcome })
}

// getFirstAccount sends a form that grants nothing by itself. It calls POST /v1/people, as 'todod user add' does.
func getFirstAccount(req *request) error {
	accounts, err := req.s.hasAccounts()
	if err != nil {
		return err
	}
	if accounts {
		return getSignIn(req)
	}
	return req.sendSignIn(func(p *pages.Pages) *pages.Page { return &p.FirstAccount })
}

func (req *request) sendSignIn(which func(*pages.Pages) *pages.Page) error {
	all, err := signInPages(req.language())
	if err != nil {
		return &problem.Error{Code: api.CodeInternal, Cause: err}
	}
	page := which(&all)
	h := req.w.Header()
	h["Cache-Control"] = noStore
	h["Content-Security-Policy"] = []string{page.Policy}
	h["Referrer-Policy"] = noReferrer
	return req.send(http.StatusOK, textHTML, page.HTML)
}

// language returns the language in which a browser gets pages. The choice in the web page's cookie comes before the browser's own.
func (req *request) language() string {
	if chosen, err := req.r.Cookie("todod-language"); err == nil {
		return languages.Match(chosen.Value)
	}
	return languages.Match(req.r.Header.Get("Accept-Language"))
}
