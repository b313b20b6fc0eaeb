package webpage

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
	//go:embed signin.html
	signInTemplate string
	//go:embed signin.css
	signInStyle string
	//go:embed signin.js
	signInScript string
)

// signInPage is a document with its Content-Security-Policy.
type signInPage struct {
	html   []byte
	policy string
}

// signInPages are the pages on which people type a password, in one language.
type signInPages struct{ signIn, welcome, firstAccount signInPage }

// renderSignInPages renders the three pages in a language, each with its style and script inline. The template gets the
// section signIn of the language file as .Text, and the page's own group of that section as .Own.
func renderSignInPages(language string) (all signInPages, err error) {
	tmpl, err := template.New("page").Option("missingkey=error").Parse(signInTemplate)
	if err != nil {
		return all, fmt.Errorf("parse the sign-in page: %w", err)
	}

	text := languages.In(language).Get("signIn").Values()
	provider := languages.In(language).Get("provider").Values()
	render := func(kind string) (page signInPage) {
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
		page.html = []byte(strings.NewReplacer("STYLE", signInStyle, "SCRIPT", signInScript).Replace(b.String()))
		page.policy = "default-src 'none'; script-src " + hashSource(signInScript) + "; style-src " + hashSource(signInStyle) +
			"; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; " +
			"require-trusted-types-for 'script'; trusted-types 'none'"
		return page
	}

	all = signInPages{signIn: render("signin"), welcome: render("welcome"), firstAccount: render("first")}
	return all, err
}

// hashSource returns the source expression of the policy for an inline element.
func hashSource(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}
