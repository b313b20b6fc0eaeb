package mention

import (
	"strings"
	"testing"
	"unicode/utf8"

	"todod/httpapi/text/fold"
)

func found(n Names, text string) string {
	var all []string
	for _, m := range n.Find(text) {
		all = append(all, text[m.From:m.To]+"="+m.Person)
	}
	return strings.Join(all, " ")
}

func TestFind(t *testing.T) {
	var n Names
	for account, display := range map[string]string{"eve": "", "o'neil": "", "bob-miller": "Bob Miller", "tl": "Tom Lee", "tf": "Tom Fox",
		"ann": "", "ab": "Ann Berg", "jose": "", "josé": "", "jm": "Jörg Maß", "xm": "小明", "kim@example.org": ""} {
		n.Add(account, account, display)
	}
	for _, text := range []string{"@eve", "@eve…", "@eve👍", "❤️@eve❤️", "@eve—look", "*@eve*", "_@eve_", "[@eve]", "“@eve”", "„@eve“", "«@eve»",
		"请@eve看", "@eve's", "@eve.", "@eve...look", "x\n@eve\ny", "@@eve", "https://example.org @eve"} {
		if got := found(n, text); got != "@eve=eve" {
			t.Errorf("%q has %q", text, got)
		}
	}
	for text, want := range map[string]string{
		"@Bob this one":                "@Bob=bob-miller",
		"@bob miller, @BOB-MILLER":     "@bob miller=bob-miller @BOB-MILLER=bob-miller",
		"@Bob\u00a0Miller":             "@Bob\u00a0Miller=bob-miller",
		"@Bob Millers":                 "@Bob=bob-miller",
		"@O’Neil/@eve":                 "@O’Neil=o'neil @eve=eve",
		"@Tom, @Tom Fox":               "@Tom Fox=tf",
		"@Ann and @Ann Berg":           "@Ann=ann @Ann Berg=ab",
		"@Jose @Jose\u0301 @Josè":      "@Jose=jose @Jose\u0301=josé",
		"@jorg mass":                   "@jorg mass=jm",
		"请@小明看":                        "@小明=xm",
		"@kim@example.org":             "@kim@example.org=kim@example.org",
		"@ann@eve":                     "@ann=ann @eve=eve",
		"ann@eve ann@eve.org 张@eve.cn": "",
		"rene\u0301@eve a+@eve.org":    "",
		"https://example.org/@eve":     "",
		"@evelyn @ann-kathrin @ eve @": "",
	} {
		if got := found(n, text); got != want {
			t.Errorf("%q has %q, want %q", text, got, want)
		}
	}
	if got := len(n.Find(strings.Repeat("@eve ", 800))); got != maxMentions {
		t.Errorf("found %d", got)
	}
}

// FuzzFind checks that mentions are in order, which the codec needs, and that each spells a name of its person.
func FuzzFind(f *testing.F) {
	f.Add("Jörg Maß", "@jorg mass, @JÖRG and @eve.")
	f.Add("Ann Berg", "@Ann@ann berg a@eve.org https://example.org/@eve")
	f.Add("小明", "请@小明看 @Jose\u0301")
	f.Fuzz(func(t *testing.T, display, text string) {
		if !utf8.ValidString(display) || !utf8.ValidString(text) {
			return
		}
		var n, reversed Names
		people := [][2]string{{"p", display}, {"eve", ""}, {"ann", "Ann Lee"}, {"josé", "Ann"}}
		spells := map[[2]string]bool{}
		for i, p := range people {
			other := people[len(people)-1-i]
			n.Add(p[0], p[0], p[1])
			reversed.Add(other[0], other[0], other[1])
			firstName, _, _ := strings.Cut(p[1], " ")
			for _, name := range []string{p[0], p[1], strings.TrimSuffix(firstName, ",")} {
				spells[[2]string{p[0], fold.String(name)}] = true
			}
		}
		all, end := n.Find(text), 0
		for _, m := range all {
			if m.From < end || text[m.From] != '@' || !utf8.ValidString(text[:m.To]) || !spells[[2]string{m.Person, fold.String(text[m.From+1 : m.To])}] {
				t.Fatalf("%q has %+v", text, all)
			}
			end = m.To
		}
		if len(all) > maxMentions || found(n, text) != found(reversed, text) {
			t.Fatalf("%q has %q, and %q with the people in reverse", text, found(n, text), found(reversed, text))
		}
	})
}
