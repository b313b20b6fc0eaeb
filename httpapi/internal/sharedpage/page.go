// Package sharedpage renders a list for somebody who has a read-only link. The page has no script.
package sharedpage

import (
	"bytes"
	"crypto/sha256"
	_ "embed" // for the files below
	"encoding/base64"
	"fmt"
	"html/template"
	"slices"
	"strings"
	"sync"
	"time"

	"todod/server/languages"
)

var (
	//go:embed page.html
	document string
	//go:embed page.css
	style string
)

// List is everything that a link reveals.
type List struct {
	Title    string
	Sections []string // in their order; those that only to-dos name come last
	Items    []Item   // in their order
	More     bool     // the list has further to-dos
}

// Item is a to-do.
type Item struct {
	ID, Parent            uint64
	Title, Notes, Section string
	Date, Time, TZ        string // 2006-01-02, 15:04 and an IANA name; each may be ""
	Tags                  []string
	Done, Repeats         bool
}

// Policy is the Content-Security-Policy of the page.
var Policy = func() string {
	sum := sha256.Sum256([]byte(style))
	return "default-src 'none'; style-src 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) +
		"'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
}()

var parsed = sync.OnceValues(func() (*template.Template, error) { return template.New("page").Parse(document) })

// row is a to-do with its subtasks, as the template shows it.
type row struct {
	Title, Notes, Facts string
	Below               []*row
}

type group struct {
	Name string
	Rows []*row
}

// Render returns the page in a language of package languages.
func Render(l *List, language string) ([]byte, error) {
	words := languages.In(language).Get("sharedPage")
	open, done := arrange(l, words)
	return render(language, map[string]any{"Title": l.Title, "More": l.More, "Open": open, "Done": done})
}

// RenderEnded returns the page for a link that has ended or never existed.
func RenderEnded(language string) ([]byte, error) {
	return render(language, map[string]any{"Title": "todod", "Ended": true})
}

// render fills the template. It adds the language, its words and the style to data.
func render(language string, data map[string]any) ([]byte, error) {
	data["Lang"] = language
	data["Words"] = languages.In(language).Get("sharedPage").Values()
	data["Style"] = template.CSS(style)

	var b bytes.Buffer
	page, err := parsed()
	if err == nil {
		err = page.Execute(&b, data)
	}
	if err != nil {
		return nil, fmt.Errorf("render a shared list: %w", err)
	}
	return b.Bytes(), nil
}

// arrange puts open subtasks below their open parents, and the other open to-dos into sections.
func arrange(l *List, words *languages.Text) (open []group, done []*row) {
	openRows, bySection := map[uint64]*row{}, map[string][]*row{}
	for i := range l.Items {
		it := &l.Items[i]
		if r := (&row{Title: it.Title, Notes: it.Notes, Facts: factsOf(it, words)}); it.Done {
			done = append(done, r)
		} else {
			openRows[it.ID] = r
		}
	}

	order := append([]string{""}, l.Sections...) // to-dos without a section come first
	for _, it := range l.Items {
		switch parent := openRows[it.Parent]; {
		case it.Done:
		case parent != nil:
			parent.Below = append(parent.Below, openRows[it.ID])
		default:
			bySection[it.Section] = append(bySection[it.Section], openRows[it.ID])
			if !slices.Contains(order, it.Section) {
				order = append(order, it.Section)
			}
		}
	}

	for _, name := range order {
		if len(bySection[name]) > 0 {
			open = append(open, group{name, bySection[name]})
		}
	}
	return open, done
}

// factsOf is "4 Mar 2031 09:00 · repeats · #health".
func factsOf(it *Item, w *languages.Text) string {
	var facts []string
	if day, err := time.Parse(time.DateOnly, it.Date); err == nil {
		facts = append(facts, strings.TrimSpace(day.Format(w.Say("dateLayout"))+" "+it.Time+" "+it.TZ))
	}
	if it.Repeats {
		facts = append(facts, w.Say("repeats"))
	}
	for _, tag := range it.Tags {
		facts = append(facts, "#"+tag)
	}
	return strings.Join(facts, " · ")
}
