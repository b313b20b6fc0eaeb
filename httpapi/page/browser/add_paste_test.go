package browser_test

import "testing"

func TestPastedLinesAreLeftOut(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "shop", "Eggs")
	b := open(t, node, "/list/shop").asPhone()
	b.visit("/list/shop")
	b.touchMiddle(addInput)
	b.paste("Ingredients\n▢ 00 flour\n◻️ Eggs\nSauce\n  Cream\n    Double\nCake\n  🔲 Icing\n  Candles\n# Spices\n1/2 tsp salt")
	const confirm = `.paste .main[aria-disabled="false"]`
	b.waitText(confirm, "Add 9 to-dos")
	for _, title := range []string{"Ingredients", "Sauce", "Candles", "1/2 tsp salt"} {
		b.touchText(".paste li label", title)
	}
	b.waitText(confirm, "Add 3 to-dos")
	b.checkLooks(axeCore(t), "paste")
	b.holdInHand()
	b.touchMiddle(confirm)
	waitStored(t, node, "shop", "title", "Eggs|00 flour|Cake|Icing")
	waitStored(t, node, "shop", "parent", "<nil>|<nil>|<nil>|3")
	if got := call(t, node, "GET", "/v1/lists/shop", nil)["sections"]; got != nil {
		t.Errorf("a heading without to-dos made the sections %v", got)
	}
}
