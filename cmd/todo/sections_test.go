package main

import (
	"regexp"
	"strings"
	"testing"

	"todod/httpapi/api"
)

// At a terminal, a list with sections is grouped by them, and their names stay text.
func TestSectionsAtTerminal(t *testing.T) {
	n := &fakeNode{lists: []api.List{{Name: "shop", Sections: &[]string{"Fruit", "Dairy"}}}}
	for i, section := range []string{evil, "Dairy", "Fruit", "Fruit"} {
		n.entries = append(n.entries, api.Entry{List: "shop", ID: uint64(i + 1), Title: []string{"Cod", "Milk", "Pears", "Figs"}[i], Done: i == 3, More: api.More{Section: section}})
	}
	for _, args := range [][]string{{"sections", "shop"}, {"show", "shop", "1"}, {"ls", "shop"}} {
		screen, code := runInTerminal(t, n, 80, 100, "", nil, args...)
		screen = colour.ReplaceAllString(screen, "")
		grouped := regexp.MustCompile(`(?s)^Fruit.*Pears.*Dairy.*Milk.*Cod.*1 done`).MatchString(screen)
		if code != 0 || strings.ContainsFunc(screen, isUnsafe) || args[0] == "ls" && (!grouped || strings.Contains(screen, "Figs")) {
			t.Errorf("todo %s exits with %d:\n%q", args, code, screen)
		}
	}
}

func TestSectionsAddCreatesNoListSilently(t *testing.T) {
	h := newHousehold(t, "add shop Milk")
	h.want("sections add shpo Dairy", []string{"n"}, 1, "There is no list shpo yet.")
	h.want("sections shpo", nil, 3)
	h.want("sections add shop Dairy", nil, 0, "!created")

	h.want("sections add market Fish", []string{"y"}, 0, "created the list market", "Fish")
	h.want("sections add garden Beds --yes", nil, 0, "created the list garden")
	h.wantOutput("sections add shed Tools", "created the list shed")
}
