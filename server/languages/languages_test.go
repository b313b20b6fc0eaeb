package languages

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// compare checks a translation against the English text at the same path, such as "s.hello". It returns the mistakes,
// and the paths of the texts that the translation lacks. A Text is a node of a tree: either a message, perhaps with
// plural forms, or a group of further texts, which compare visits recursively.
func compare(path string, english, translation *Text) (mistakes, missing []string) {
	mistake := func(format string, args ...any) { mistakes = append(mistakes, path+": "+fmt.Sprintf(format, args...)) }
	switch {
	case translation == nil:
		return nil, []string{path}
	case english.isMessage() != translation.isMessage(),
		!english.isMessage() && english.Kind != translation.Kind: // such as a list in place of an object
		mistake("has another shape than in English")
	case english.isMessage(): // it must have the same placeholders, each in a known style
		if want, got := english.placeholders(), translation.placeholders(); !slices.Equal(got, want) {
			mistake("has the placeholders %v, want %v", got, want)
		}
		for _, form := range append([]*Text{translation}, translation.Items...) { // the message and its plural forms
			for _, found := range Placeholder.FindAllStringSubmatch(form.Value, -1) {
				style := found[2] // as in {name,lower}
				if !slices.Contains([]string{"", "number", "lower"}, style) {
					mistake("has the unknown style %s", found[0])
				}
			}
		}
	default: // a group: it may have no key that English lacks, and each English item is compared in turn
		for _, item := range translation.Items {
			if english.Get(item.Key) == nil {
				mistake("has the unknown key %q", item.Key)
			}
		}
		for _, item := range english.Items {
			itemPath := strings.TrimPrefix(path+"."+item.Key, ".") // the root's path is empty
			itemMistakes, itemMissing := compare(itemPath, item, translation.Get(item.Key))
			mistakes = append(mistakes, itemMistakes...)
			missing = append(missing, itemMissing...)
		}
	}
	return mistakes, missing
}

// Each file fits the English one. German is complete. For the others, -v lists what is left to translate.
func TestTranslations(t *testing.T) {
	for _, code := range Codes() {
		mistakes, missing := compare("", read(English), read(code))
		for _, mistake := range mistakes {
			t.Errorf("%s.json: %s", code, mistake)
		}
		report := t.Logf
		if code == "de" || slices.Contains(missing, "language") || slices.Contains(missing, "language.name") {
			report = t.Errorf
		}
		if len(missing) > 0 {
			report("%s.json lacks %s", code, strings.Join(missing, ", "))
		}
	}
}

func mustParse(t *testing.T, text string) *Text {
	t.Helper()
	parsed, err := parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

const sample = `{"s": {"hello": "Hello {name}", "days": ["Mon", "Tue"], ` +
	`"left": {"0": "none", "one": "{n} item", "other": "{n} items"}}}`

// compare names each kind of mistake in a translation of the English sample, with the path of the text.
func TestMistakesAreNamed(t *testing.T) {
	for translation, want := range map[string]string{
		`{"s": {"hello": "Salut {name,lower}", "left": "{n} objet(s)"}}`: "",
		`{"s": {"helo": "Salut"}}`:                                       `s: has the unknown key "helo"`,
		`{"s": {"hello": "Salut {nom}"}}`:                                "s.hello: has the placeholders [nom], want [name]",
		`{"s": {"hello": "Salut"}}`:                                      "s.hello: has the placeholders [], want [name]",
		`{"s": {"hello": "Salut {name,big}"}}`:                           "s.hello: has the unknown style {name,big}",
		`{"s": {"left": {"one": "{n} objet"}}}`:                          "s.left: has another shape than in English",
		`{"s": {"days": ["lun", "mar", "mer"]}}`:                         `s.days: has the unknown key "2"`,
	} {
		if got, _ := compare("", mustParse(t, sample), mustParse(t, translation)); strings.Join(got, "\n") != want {
			t.Errorf("%s: got %q, want %q", translation, got, want)
		}
	}
	if _, err := parse([]byte("{\"a\": \"x\",\n\"a\": \"y\"}")); err == nil || err.Error() != `line 2: the key "a" occurs twice` {
		t.Errorf("got %v for a double key", err)
	}
}

// Say picks the plural form by the rules of the language. French counts 0 as singular. Polish has a form for 2 to 4,
// and for 22, but not for 12. A text that is not translated comes from the English sample, with English rules.
func TestSay(t *testing.T) {
	in := func(code, text string) *Text { return translate(mustParse(t, sample), mustParse(t, text), code) }
	french := in("fr", `{"s": {"left": {"one": "{n} objet", "other": "{n} objets"}, "days": ["lun"]}}`)
	polish := in("pl", `{"s": {"left": {"one": "{n} plik", "few": "{n} pliki", "other": "{n} plików"}}}`)
	for _, c := range []struct{ got, want string }{
		{french.Say("s.left", "n", 0), "0 objet"},
		{french.Say("s.left", "n", 2), "2 objets"},
		{french.Say("s.days.0") + french.Say("s.days.1"), "lunTue"},
		{french.Say("s.hello", "name", "{name} $1"), "Hello {name} $1"}, // a value is not expanded again
		{polish.Say("s.left", "n", 22), "22 pliki"},
		{polish.Say("s.left", "n", 12), "12 plików"},
		{in("ru", `{}`).Say("s.left", "n", 21), "21 items"},
		{in("ru", `{}`).Say("s.left", "n", 0), "none"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}

func TestMatch(t *testing.T) {
	for header, want := range map[string]string{
		"": "en", "*": "en", "DE-at": "de", "en-US,de;q=0.9": "en", "tlh, de;q=0.8": "de", "dev": "en",
	} {
		if got := Match(header); got != want {
			t.Errorf("Match(%q) = %q, want %q", header, got, want)
		}
	}
}
