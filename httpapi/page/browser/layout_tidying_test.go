package browser_test

import (
	"fmt"
	"os"
	"testing"

	"github.com/chromedp/cdproto/page"
)

// The screens that clear a list, import, and let people in and out fit a phone in German with large text.
// With PICTURES=DIR they are also saved in the other looks.
func TestHouseholdStepsFitLargeText(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	addItems(t, node, "home", []object{{"title": "Mow", "assignee": "eve"}, {"title": "Dishes", "assignee": "eve"}, {"title": "Bins"}}, 3)
	eve.end()
	ann.send("POST", "/v1/lists/Yard/entries", `{"title":"Rake"}`)
	ann.send("PATCH", "/v1/preferences", `{"default_remind":"-PT15M"}`)
	b := ann.asPhone()
	const left = ".left.todos button"
	screens := []phoneScreen{
		{"done-fold", "/list/eve%2Fhome", touching(".delete-done")},
		{"done-view", "/list/eve%2Fhome?by=done", touching(".delete-done")},
		{"menu", "/list/Yard", touching(".list-tools > :last-child", ".list-menu")},
		{"import", "/settings/import", func(b *tab) {
			b.dropFile("Trip.csv", far("Task,Due\nTrain,2040-03-04 09:00\n"))
			b.wait(query("[name=default-reminder]") + "?.checkVisibility()")
			b.centre("[name=default-reminder]")
		}},
		{"people", "/settings/people", touching(".setup-step")},
		{"home", "/settings/phone", touching(".home-steps")},
		{"remove", "/settings/people", touching(".people .late[aria-label]", ".ask")},
		{"removed", "/settings/people", func(b *tab) { b.centre(left) }},
		{"heirs", "/settings/people", touching(left, ".heirs .item")},
	}
	type look struct {
		width, height, font int64
		language, colours   string
	}
	looks := []look{{390, 844, 28, "de-DE", "light"}}
	if os.Getenv("PICTURES") != "" {
		looks = append(looks, look{390, 844, 16, "en-GB", "light"}, look{390, 844, 16, "de-DE", "dark"},
			look{1280, 800, 16, "en-GB", "light"}, look{1280, 800, 24, "de-DE", "dark"})
	}
	for _, s := range screens {
		if s.name == "removed" {
			b.send("DELETE", "/v1/people/eve", "")
		}
		for _, l := range looks {
			name := fmt.Sprint(s.name, "-", l.width, "-", l.font, "-", l.colours)
			devTools(b, page.SetFontSizes, page.SetFontSizesParams{FontSizes: &page.FontSizes{Standard: l.font}})
			b.size(l.width, l.height, l.colours)
			b.show(s, l.language)
			b.saveScreenshot(name)
			if l.width > 390 { // the checks are those for a finger
				continue
			}
			if got := b.eval(layoutProblemsJS) + b.eval(brokenTextJS); got != "" {
				t.Errorf("the screen %s does not fit large text: %s", name, got)
			}
		}
	}
}
