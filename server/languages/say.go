package languages

import (
	"fmt"
	"strings"

	"golang.org/x/text/feature/plural"
	"golang.org/x/text/language"
)

var formNames = map[plural.Form]string{plural.Zero: "zero", plural.One: "one", plural.Two: "two", plural.Few: "few", plural.Many: "many"}

// Say returns the message at a path of keys, such as "delivery.reminders". values are pairs of a placeholder's name and its value.
// The count of a plural is an int. An unknown path is returned as it is.
func (t *Text) Say(path string, values ...any) string {
	for key := range strings.SplitSeq(path, ".") {
		t = t.Get(key)
	}
	if t == nil {
		return path
	}
	named := map[any]any{}
	for i := 0; i+1 < len(values); i += 2 {
		named[values[i]] = values[i+1]
	}
	if t.Kind == Plural {
		n, _ := named[t.Count()].(int)
		t = t.form(n)
	}
	return Placeholder.ReplaceAllStringFunc(t.Value, func(placeholder string) string {
		found := Placeholder.FindStringSubmatch(placeholder)
		name, style := found[1], found[2] // of "{name,style}"
		text := fmt.Sprint(named[name])
		if style == "lower" {
			return strings.ToLower(text)
		}
		return text
	})
}

// form returns the form of a plural for a number, by the rules that Intl.PluralRules has in a browser.
func (t *Text) form(n int) *Text {
	rules := plural.Cardinal
	if t.Count() == "nth" {
		rules = plural.Ordinal
	}
	category := rules.MatchPlural(language.Make(t.Language), max(n, 0), 0, 0, 0, 0)
	for _, key := range []string{fmt.Sprint(n), formNames[category]} {
		if form := t.Get(key); form != nil {
			return form
		}
	}
	return t.Get("other")
}

// Values returns a group as a new map for a template. Its values are strings, with their placeholders, and further such maps.
func (t *Text) Values() map[string]any {
	values := map[string]any{}
	for _, item := range t.Items {
		values[item.Key] = item.Value
		if item.Kind != Plain {
			values[item.Key] = item.Values()
		}
	}
	return values
}
