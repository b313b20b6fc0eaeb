// Package pages has the pages on which people type a password: /signin, /welcome and /first-account.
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

	Waiting         string // changes wait in this browser
	Lost, LostAdmin string // whom to ask for a lost password

	Kind     string            // signin, welcome or first
	Problems map[string]string // by API error code, after "first:" for the creation of an account; %d is a number of minutes
}

var english = words{Lang: "en", Name: "Name", Password: "Password", NoScript: "This page needs JavaScript.",
	Hint:      "At least 8 characters. Several words are easy to remember and hard to guess.",
	Waiting:   "Some changes in this browser are not stored yet. They go out when the person who made them signs in.",
	Lost:      "Lost your password? Ask an admin, such as the person who invited you, for a new link.",
	LostAdmin: "If you are the only admin, run this on a machine of the cluster:",
	Problems: map[string]string{
		"first:invalid":    "A name is one short word without / and :, such as ann.",
		"first:forbidden":  "Only a browser on the machine that runs todod can create the first account. Or run there: todod user add NAME",
		"first:signed_out": "There is an account already. Reload the page to sign in.",

		"offline":    "The server does not answer. Try again.",
		"other":      "That did not work. Try again later, or ask who runs this server.",
		"signed_out": "Name or password is wrong.",
		"locked":     "Too many wrong passwords. Try again in %d min.",
		"no_leader":  "The servers cannot sign anybody in at the moment. Try again soon.",
		"gone":       "This link was used already, or it is too old. Ask for a new one.",
		"invalid":    "A password has 8 to 256 characters. Several words are easy to remember and hard to guess.",
		"overloaded": "Many people are signing in. Try again in a moment.",
	}}

var german = words{Lang: "de", Name: "Name", Password: "Passwort", NoScript: "Diese Seite braucht JavaScript.",
	Hint:      "Mindestens 8 Zeichen. Mehrere Wörter merkt man sich leicht, und sie sind schwer zu erraten.",
	Waiting:   "Einige Änderungen in diesem Browser sind noch nicht gespeichert. Sie werden gesendet, sobald sich die Person anmeldet, von der sie stammen.",
	Lost:      "Passwort vergessen? Bitte einen Admin um einen neuen Link, etwa die Person, die dich eingeladen hat.",
	LostAdmin: "Wenn nur du Admin bist, führe auf einem Rechner des Clusters das aus:",
	Problems: map[string]string{
		"first:invalid":    "Ein Name ist ein kurzes Wort ohne / und :, etwa anna.",
		"first:forbidden":  "Das erste Konto kann nur ein Browser auf dem Rechner anlegen, auf dem todod läuft. Oder führe dort aus: todod user add NAME",
		"first:signed_out": "Es gibt schon ein Konto. Lade die Seite neu, um dich anzumelden.",

		"offline":    "Der Server antwortet nicht. Versuch es noch einmal.",
		"other":      "Das hat nicht geklappt. Versuch es später noch einmal, oder frag, wer diesen Server betreibt.",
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

// Pages are the pages in one language.
type Pages struct{ SignIn, Welcome, FirstAccount Page }

// Load returns the pages in English and in German.
func Load() (en, de Pages, err error) {
	t, err := template.New("page").Parse(document)
	if err != nil {
		return en, de, fmt.Errorf("parse the sign-in page: %w", err)
	}
	render := func(w words, kind, title, intro, button string) (p Page) {
		w.Kind, w.Title, w.Intro, w.Button = kind, title, intro, button
		var b bytes.Buffer
		if e := t.Execute(&b, w); e != nil {
			err = fmt.Errorf("make the sign-in page: %w", e)
		}
		p.HTML = []byte(strings.NewReplacer("STYLE", style, "SCRIPT", script).Replace(b.String()))
		p.Policy = "default-src 'none'; script-src " + hash(script) + "; style-src " + hash(style) +
			"; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"
		return p
	}
	en.SignIn = render(english, "signin", "Sign in", "", "Sign in")
	en.Welcome = render(english, "welcome", "Choose a password", "You sign in with it from now on.", "Continue")
	en.FirstAccount = render(english, "first", "Create the first account", "You become the admin and keep all lists. From then on, everybody has to sign in.", "Create account")
	de.SignIn = render(german, "signin", "Anmelden", "", "Anmelden")
	de.Welcome = render(german, "welcome", "Wähl ein Passwort", "Damit meldest du dich künftig an.", "Weiter")
	de.FirstAccount = render(german, "first", "Erstes Konto anlegen", "Du wirst Admin und behältst alle Listen. Danach müssen sich alle anmelden.", "Konto anlegen")
	return en, de, err
}

// hash returns the source expression of the policy for an inline element.
func hash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}
