// Package pages has the two pages on which people type a password: /signin and /welcome.
package pages

import (
	"bytes"
	"crypto/sha256"
	_ "embed" // for the files below
	"encoding/base64"
	"fmt"
	"html/template"
	"strings"
)

var (
	//go:embed page.html
	document string
	//go:embed page.css
	style string
	//go:embed page.js
	script string
)

// words are the texts of a page in one language.
type words struct {
	Lang, Title, Intro, Name, Password, Hint, Button, NoScript string

	Welcome  bool
	Problems map[string]string // by API error code; %d is a number of minutes
}

var english = words{Lang: "en", Name: "Name", Password: "Password", NoScript: "This page needs JavaScript.",
	Problems: map[string]string{
		"offline":    "The server does not answer. Try again.",
		"signed_out": "Name or password is wrong.",
		"locked":     "Too many wrong passwords. Try again in %d min.",
		"no_leader":  "The servers cannot sign anybody in at the moment. Try again soon.",
		"gone":       "This link was used already, or it is too old. Ask for a new one.",
		"invalid":    "A password has 8 to 256 characters. Several words are easy to remember and hard to guess.",
		"overloaded": "Many people are signing in. Try again in a moment.",
	}}

var german = words{Lang: "de", Name: "Name", Password: "Passwort", NoScript: "Diese Seite braucht JavaScript.",
	Problems: map[string]string{
		"offline":    "Der Server antwortet nicht. Versuch es noch einmal.",
		"signed_out": "Name oder Passwort ist falsch.",
		"locked":     "Zu viele falsche Passwörter. Versuch es in %d min noch einmal.",
		"no_leader":  "Die Server können gerade niemanden anmelden. Versuch es bald noch einmal.",
		"gone":       "Dieser Link wurde schon benutzt oder ist zu alt. Bitte um einen neuen.",
		"invalid":    "Ein Passwort hat 8 bis 256 Zeichen. Mehrere Wörter merkt man sich leicht, und sie sind schwer zu erraten.",
		"overloaded": "Gerade melden sich viele an. Versuch es gleich noch einmal.",
	}}

// Page is a document with its Content-Security-Policy.
type Page struct {
	HTML   []byte
	Policy string
}

// Pages are both pages in one language.
type Pages struct{ SignIn, Welcome Page }

// Load returns the pages in English and in German.
func Load() (en, de Pages, err error) {
	t, err := template.New("page").Parse(document)
	if err != nil {
		return en, de, fmt.Errorf("parse the sign-in page: %w", err)
	}
	render := func(w words, welcome bool, title, intro, hint, button string) (p Page) {
		w.Welcome, w.Title, w.Intro, w.Hint, w.Button = welcome, title, intro, hint, button
		var b bytes.Buffer
		if e := t.Execute(&b, w); e != nil {
			err = fmt.Errorf("make the sign-in page: %w", e)
		}
		p.HTML = []byte(strings.NewReplacer("STYLE", style, "SCRIPT", script).Replace(b.String()))
		p.Policy = "default-src 'none'; script-src " + hash(script) + "; style-src " + hash(style) +
			"; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"
		return p
	}
	en.SignIn = render(english, false, "Sign in", "", "", "Sign in")
	en.Welcome = render(english, true, "Choose a password", "You sign in with it from now on.", "At least 8 characters. Several words are easy to remember and hard to guess.", "Continue")
	de.SignIn = render(german, false, "Anmelden", "", "", "Anmelden")
	de.Welcome = render(german, true, "Wähl ein Passwort", "Damit meldest du dich künftig an.", "Mindestens 8 Zeichen. Mehrere Wörter merkt man sich leicht, und sie sind schwer zu erraten.", "Weiter")
	return en, de, err
}

// hash returns the source expression of the policy for an inline element.
func hash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}
