package httpapi

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/api"
)

// madeEarlier marks a change that waited on a device.
const madeEarlier = "?at=2018-12-19T10:00:00Z"

func TestLateSectionChangesKeepTheWorkOfOthers(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("POST", "/v1/lists", `{"name":"shop","sections":["Produce","Dairy","Bakery","Household"]}`).want(201, "")
	w.do("PATCH", "/v1/lists/shop/sections/Dairy", `{"name":"Fridge"}`).want(200, "")
	w.do("POST", "/v1/lists/shop/sections", `{"name":"Drinks"}`).want(200, "")
	w.do("POST", "/v1/lists/shop/sections/Household/place", `{"before":"Bakery"}`).want(200, "")

	w.do("POST", "/v1/lists/shop/entries"+madeEarlier, `{"quick":"Butter","section":"Dairy"}`).want(201, "")
	w.do("POST", "/v1/lists/shop/sections", `{"name":"Frozen"}`).want(200, "")
	w.do("POST", "/v1/lists/shop/sections", `{"name":"Produce"}`).want(200, "").lacks("Todod-Rev")
	w.wantLayout("shop", "[Produce,Fridge,Household,Bakery,Drinks,Frozen] Butter:Fridge")

	w.undoAnswer(w.do("POST", "/v1/lists/shop/sections/Produce/place"+madeEarlier, `{"after":"Frozen"}`).want(200, ""))
	w.do("POST", "/v1/lists/shop/sections/Produce/place"+madeEarlier, `{"after":"Dairy"}`).want(200, "")
	w.wantLayout("shop", "[Fridge,Produce,Household,Bakery,Drinks,Frozen] Butter:Fridge")
}

func TestClientChangesSections(t *testing.T) {
	w := newShop(t)
	c, err := api.NewClient([]string{w.addr}, api.Options{})
	if err != nil {
		t.Fatal(err)
	}
	_, _, added := c.AddSection(t.Context(), "shop", "Tea/Coffee", api.WriteOptions{})
	w.do("PATCH", "/v1/lists/shop/sections/Dairy", `{"name":"Fridge"}`).want(200, "")
	late := api.WriteOptions{At: exampleTime.In(time.FixedZone("", 3600))}
	l, _, placed := c.PlaceSection(t.Context(), "shop", "Tea/Coffee", api.SectionPlace{Before: "Dairy"}, late)
	if err := errors.Join(added, placed); err != nil || fmt.Sprint(l.SectionNames()) != "[Fruit Tea/Coffee Fridge]" {
		t.Errorf("the sections are %v: %v", l.SectionNames(), err)
	}
}

func TestLateChangesFollowSections(t *testing.T) {
	w := newShop(t)
	soapIn := func(query, section, want string) {
		t.Helper()
		w.do("PATCH", "/v1/lists/shop/entries/4", `{"section":null}`).want(200, "")
		if got := w.do("PATCH", "/v1/lists/shop/entries/4"+query, `{"section":"`+section+`"}`).asEntry().Section; got != want {
			t.Errorf("%s%s led to %q, want %q", section, query, got, want)
		}
	}
	w.do("PATCH", "/v1/lists/shop/sections/Dairy", `{"name":"Fridge"}`).want(200, "")
	w.do("PATCH", "/v1/lists/shop/sections/Fridge", `{"name":"Cold"}`).want(200, "")
	soapIn(madeEarlier, "Dairy", "Cold")
	soapIn("", "Dairy", "Dairy") // a program that sends no time means the name
	soapIn(madeEarlier, "Fish", "Fish")
	w.do("PATCH", "/v1/lists/shop/sections/Cold", `{"name":"Fruit"}`).want(200, "")
	soapIn(madeEarlier, "Fridge", "Fruit")
	w.do("POST", "/v1/lists/shop/sections", `{"name":"Dairy"}`).want(200, "")
	soapIn(madeEarlier, "Dairy", "Dairy")
	deleted := w.do("DELETE", "/v1/lists/shop/sections/Fruit", "").want(204, "")
	soapIn(madeEarlier, "Fruit", "")
	soapIn(madeEarlier, "Cold", "")
	w.undoAnswer(deleted)
	soapIn(madeEarlier, "Fruit", "Fruit")

	for i := range 21 {
		w.do("PATCH", "/v1/lists/shop", fmt.Sprintf(`{"sections":["s%d"]}`, i)).want(200, "")
		w.do("DELETE", fmt.Sprint("/v1/lists/shop/sections/s", i), "").want(204, "")
	}
	soapIn(madeEarlier, "s1", "")
	soapIn(madeEarlier, "s0", "s0") // the list remembers 20
}

func TestBadSectionChangesAreRefused(t *testing.T) {
	w := newShop(t)
	for _, c := range []struct {
		path, body string
		code       api.Code
		says       string
	}{
		{"", `{"name":""}`, api.CodeInvalid, "name must not be empty"},
		{"", `{"name":"a\tb"}`, api.CodeInvalid, "control characters"},
		{"/Fruit/place", `{}`, api.CodeInvalid, "either before or after"},
		{"/Fruit/place", `{"before":"Dairy","after":"Dairy"}`, api.CodeInvalid, "either before or after"},
		{"/Fruit/place", `{"before":"Fruit"}`, api.CodeInvalid, "before must name another section"},
		{"/Fruit/place", `{"after":"Meat"}`, api.CodeConflict, "lacks one of the two"},
		{"/Meat/place", `{"after":"Fruit"}`, api.CodeConflict, "lacks one of the two"},
	} {
		w.do("POST", "/v1/lists/shop/sections"+c.path, c.body).problem(c.code, "not_applied", c.says)
	}
	w.wantLayout("shop", shopLayout)
	for i := range todo.MaxSections - 2 {
		w.do("POST", "/v1/lists/shop/sections", fmt.Sprintf(`{"name":"s%d"}`, i)).want(200, "")
	}
	w.do("POST", "/v1/lists/shop/sections", `{"name":"more"}`).problem(api.CodeConflict, "not_applied", "50 sections")
}

func TestMoveDropsASectionThatTheListLacks(t *testing.T) {
	w := newShop(t)
	w.do("POST", "/v1/lists", `{"name":"market","sections":["Fruit"]}`).want(201, "")
	w.do("POST", "/v1/lists/shop/entries/3/copy", `{"to":"market"}`).want(200, "")
	w.do("POST", "/v1/lists/shop/entries/2/copy", `{"to":"market"}`).want(200, "")
	moved := w.do("POST", "/v1/lists/shop/entries/1/move", `{"to":"market"}`).want(200, "")
	w.wantLayout("market", "[Fruit] Pears:Fruit Butter: Milk:")
	w.undoAnswer(moved)
	w.do("POST", "/v1/lists/shop/entries/5/copy", `{"to":"shop"}`).want(200, "")
	w.wantLayout("shop", shopLayout+" Cod:Fish")
}

func TestANameInAnotherCaseMeansTheListedSection(t *testing.T) {
	w := newShop(t)
	w.do("POST", "/v1/lists/shop/sections", `{"name":"dairy"}`).want(200, "").lacks("Todod-Rev")
	w.do("POST", "/v1/lists/shop/sections/DAIRY/place", `{"before":"fruit"}`).want(200, "")
	w.do("POST", "/v1/lists/shop/entries", `{"title":"Figs","section":"FRUIT"}`).want(201, "")
	w.do("PATCH", "/v1/lists/shop/entries/4", `{"section":"dairy"}`).want(200, "")
	w.do("POST", "/v1/lists/shop/import", "## fruit\n- [ ] Kiwi\n").contains(`"added":1`)
	w.do("POST", "/v1/lists/shop/import", "## fruit\n- [ ] Kiwi\n").contains(`"left":1`).omits("differs")
	const layout = "board[Dairy,Fruit] Milk:Dairy Butter:Dairy Pears:Fruit Soap:Dairy Cod:Fish Figs:Fruit Kiwi:Fruit"
	w.wantLayout("shop", layout)

	for to, want := range map[string]string{
		"FRUIT": "board[Dairy,FRUIT] Milk:Dairy Butter:Dairy Pears:FRUIT Soap:Dairy Cod:Fish Figs:FRUIT Kiwi:FRUIT",
		"dairy": "board[Dairy] Milk:Dairy Butter:Dairy Pears:Dairy Soap:Dairy Cod:Fish Figs:Dairy Kiwi:Dairy",
	} {
		renamed := w.do("PATCH", "/v1/lists/shop/sections/Fruit", `{"name":"`+to+`"}`).want(200, "")
		w.wantLayout("shop", want)
		w.undoAnswer(renamed)
		w.wantLayout("shop", layout)
	}

	// A list from an older release may have both spellings. They stay apart until they are merged.
	w.do("POST", "/v1/lists", `{"name":"old","sections":["Tea","tea"]}`).want(201, "")
	w.do("POST", "/v1/lists/old/entries", `{"title":"Green","section":"tea"}`).want(201, "")
	w.wantLayout("old", "[Tea,tea] Green:tea")
	w.do("PATCH", "/v1/lists/old/sections/tea", `{"name":"TEA"}`).want(200, "")
	w.wantLayout("old", "[Tea] Green:Tea")
}

func TestRetriedAddAnswersWithTheStoredSection(t *testing.T) {
	w := newShop(t)
	w.do("POST", "/v1/lists/shop/sections", `{"name":"Äpfel"}`).want(200, "")
	w.do("POST", "/v1/lists/shop/sections", `{"name":"ⰰ"}`).want(200, "")
	for i, c := range []struct{ sent, stored string }{{"FRUIT", "Fruit"}, {"äPFEL", "Äpfel"}, {"Fruit", "Fruit"}, {"Ⰰ", "Ⰰ"}} {
		for range 2 {
			w.do("POST", "/v1/lists/shop/entries", `{"title":"Figs","section":"`+c.sent+`"}`, "Idempotency-Key: 0123456789abcdef"+string(rune('a'+i))).
				want(201, "").contains(`"section":"` + c.stored + `"`)
		}
	}
}
