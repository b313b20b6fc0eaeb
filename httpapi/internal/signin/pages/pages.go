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

	"todod/server/languages"
)

var (
	//go:embed page.html
	document string
	//go:embed page.css
	style string
	//go:embed page.js
	script string
)

// Page is a document with its Content-Security-Policy.
type Page struct {
	HTML   []byte
	Policy string
}

// Pages are the pages in one language.
type Pages struct{ SignIn, Welcome, FirstAccount Page }

// LoadIn renders the three pages in a language, each with its style and script inline. The template gets the section
// signIn of the language file as .Text, and the page's own group of that section as .Own.
func LoadIn(language string) (all Pages, err error) {
	tmpl, err := template.New("page").Option("missingkey=error").Parse(document)
	if err != nil {
		return all, fmt.Errorf("parse the sign-in page: %w", err)
	}

	text := languages.In(language).Get("signIn").Values()
	provider := languages.In(language).Get("provider").Values()
	render := func(kind string) (page Page) {
		var b bytes.Buffer
		if execErr := tmpl.Execute(&b, map[string]any{
			"Lang":     language,
			"Kind":     kind,
			"Text":     text,
			"Own":      text[kind],
			"Provider": provider,
		}); execErr != nil {
			err = fmt.Errorf("make the sign-in page: %w", execErr)
		}
		page.HTML = []byte(strings.NewReplacer("STYLE", style, "SCRIPT", script).Replace(b.String()))
		page.Policy = "default-src 'none'; script-src " + hash(script) + "; style-src " + hash(style) +
			"; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; " +
			"require-trusted-types-for 'script'; trusted-types 'none'"
		return page
	}

	all = Pages{SignIn: render("signin"), Welcome: render("welcome"), FirstAccount: render("first")}
	return all, err
}

// hash returns the source expression of the policy for an inline element.
func hash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}
