package mention

import (
	"strings"
	"testing"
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
	if got := len(n.Find(strings.Repeat("@eve ", 800))); got != Max {
		t.Errorf("found %d", got)
	}
}
