package browser_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestDeleteDoneIsBesideTheDoneToDos(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	addItems(t, node, "home", []object{{"title": "Milk"}, {"title": "Eggs"}, {"title": "Salt"}}, 1, 2)
	b := eve.asPhone()
	b.visit("/list/home")
	b.waitText(".more summary", "2 done")
	b.wait(`((a, b) => a.right <= b.left && a.top < b.bottom && b.top < a.bottom)(
		...[".more summary", ".delete-done"].map((s) => document.querySelector(s).getBoundingClientRect()))`)
	b.touchText("button", "Delete done")
	b.waitText(".ask", "Delete 2 done to-dos?")
	b.waitText(".ask", "no longer suggests these items, and forgets their sections")
	b.touchText(".ask button", "Delete")
	waitStored(t, node, "home", "title", "Salt")
	b.wait(`!document.querySelector(".delete-done").checkVisibility()`)
	b.touchText(".toast button", "Undo")
	waitStored(t, node, "home", "title", "Milk|Eggs|Salt")

	// Who can only read gets neither the button nor Archive.
	eve.send("PUT", "/v1/lists/home/shares/ann", `{"may":"read"}`)
	ann.visit("/list/eve%2Fhome")
	ann.waitText(".more summary", "2 done")
	ann.wait(`!document.querySelector(".delete-done").checkVisibility()`)
	ann.click(listMenuButton)
	ann.waitText(".list-menu", "Edit list")
	if menu := ann.text(".list-menu"); strings.Contains(menu, "Archive") {
		t.Errorf("a guest's menu: %s", menu)
	}
}

func TestArchiveIsOneRowWithUndo(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "Trip", "Pack")
	archived := func() string { return fmt.Sprint(call(t, node, "GET", "/v1/lists/Trip", nil)["archived"] == true) }
	b := open(t, node, "/list/Trip")
	b.holdInHand()
	b.visit("/list/Trip")
	b.touchText(listMenuButton, "")
	b.touchText(".list-menu button", "Archive")
	waitFor(t, "true", archived)
	b.wait(`!document.querySelector("dialog")`)
	b.waitText(".toast.on", "Archived: Trip")
	b.waitAll("h1", "Trip Archived")
	b.touchText(".toast button", "Undo")
	waitFor(t, "false", archived)
	b.waitAll("h1", "Trip")
}

func TestADoubleInPastedTextStartsUnticked(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "shop", "Salt")
	b := open(t, node, "/list/shop")
	b.click(addInput)
	b.paste("▢ 2 eggs\n▢ 2 Eggs\n▢ 3 eggs\nCake\n  Flour\n  Flour\nBread\n  Flour")
	b.waitAll(".paste li small", "", "already above", "", "", "", "already above", "", "")
	b.click(`.paste .main[aria-disabled="false"]`)
	waitStored(t, node, "shop", "title", "Salt|2 eggs|3 eggs|Cake|Flour|Bread|Flour")
}

func TestAPastedLineForAnotherDayIsNoDouble(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Dentist", "date": far("2040-01-02")}})
	b := open(t, node, "/list/home")
	b.click(addInput)
	b.paste(far("Dentist\nDentist 2040-01-02\nDentist 2040-03-05\nVet"))
	b.click(`.paste .main[aria-disabled="false"]`)
	waitStored(t, node, "home", "date", far("2040-01-02|2040-03-05|<nil>"))
}

func TestAnAddEndsTheUndoOfTheOneBefore(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Salt")
	b := open(t, node, "/")
	b.addLine("Vet tomorrow")
	b.waitText(".toast.on", "Added to home: Vet, tomorrow")
	b.stopClock() // the toast must not end by itself
	b.addLine("Bank")
	b.waitRows("Bank")
	b.wait(`!document.querySelector(".toast.on")`)
}

// Ann removes Tom. He has to-dos in her list, in his own, in one that she can only read, and in one that she cannot see.
func TestRemovingAPersonHandsOnTheirToDos(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	tom := open(t, node, "/signin")
	tom.acceptLink(ann.post("/v1/people", `{"name":"tom"}`, "link"), "tom")
	chore := func(owner *tab, list, fields string) {
		owner.send("PUT", "/v1/lists/"+list+"/shares/tom", `{"may":"write"}`)
		owner.send("POST", "/v1/lists/"+list+"/entries", `{"title":"Chore","assignee":"tom"`+fields+`}`)
	}
	chore(eve, "home", "")
	chore(eve, "home", far(`,"date":"2040-03-04","repeat":"FREQ=WEEKLY","rotation":["tom","ann","eve"]`))
	chore(eve, "home", `,"done":true`)
	chore(eve, "bills", "")
	chore(eve, "secret", "")
	eve.send("PUT", "/v1/lists/bills/shares/ann", `{"may":"read"}`)
	tom.send("PUT", "/v1/lists/bikes/shares/ann", `{"may":"write"}`)
	tom.send("POST", "/v1/lists/bikes/entries", `{"title":"Oil","assignee":"tom"}`)
	bikes := func() string {
		return ann.eval(`fetch("/v1/lists/tom%2Fbikes/entries/1").then((r) => r.json()).then((e) => e.assignee)`)
	}
	const faces = `document.querySelectorAll(".list-tools .av").length`
	ann.visit("/list/tom%2Fbikes")
	ann.wait(faces + " === 1")

	b := ann.asPhone()
	b.visit("/settings/people")
	b.tapOn(`[aria-label="Remove: tom"]`)
	b.waitText(".ask", "Remove Tom?")
	b.wait(`document.querySelector(".ask").textContent.match(/hand /g).length === 1`)
	b.waitText(".ask", "They have 4 open to-dos in the lists that you see. Afterwards you can hand over 3 of them.")
	chore(eve, "bills", "")
	b.waitText(".ask", "They have 5 open to-dos")
	b.wait(`((red) => getComputedStyle(document.querySelector(".ask .btn:last-child")).color === red)(
		getComputedStyle(document.body.appendChild(Object.assign(document.createElement("i"), {className: "late"}))).color)`)
	b.touchText(".ask button", "Remove")

	// Eve cannot change Tom's list, so one to-do is left for Ann.
	const handOver = `[aria-label="Hand over the to-dos of Tom"]`
	b.waitText(".left.todos", "3 assigned to-dos")
	b.tapOn(handOver)
	b.waitAll(".heirs .item small", "Gets 3 to-dos", "Gets 2 to-dos", "Leaves 3 to-dos unassigned")
	b.touchText(".heirs button", "Eve")
	waitStored(t, node, "home", "assignee", "eve|eve|tom")
	b.waitText(".left.todos", "1 assigned to-do")
	b.tapOn(handOver)
	b.touchText(".heirs button", "Ann")
	waitFor(t, "ann", bikes)
	b.wait(`!document.querySelector(".left.todos").checkVisibility()`)
	waitStored(t, node, "bills", "assignee", "tom|tom")
	waitStored(t, node, "secret", "assignee", "tom")

	for list, want := range map[string]string{"tom%2Fbikes": "0", "eve%2Fhome": "1"} {
		b.visit("/list/" + list)
		b.wait(`document.querySelector(".row .av")`)
		b.wait(faces + " === " + want)
	}
}

func TestPeopleShowsTheSetupCommand(t *testing.T) {
	t.Parallel()
	manual, err := os.ReadFile("../../../deploy/docs/install.md")
	if err != nil {
		t.Fatal(err)
	}
	nodes := start(t, 1)
	check := func(b *tab) {
		t.Helper()
		b.visit("/settings/people")
		b.waitText(".setup-step", "Phones cannot reach todod yet")
		b.eval(`void (navigator.clipboard.writeText = async (text) => void (window.copied = text))`)
		b.click(".setup-step button")
		b.wait(`window.copied === "sudo todod setup"`)
		b.click(".setup-step a")
		b.waitText(".home-steps", "--dns duckdns")
		commands := b.eval(`[...document.querySelectorAll(".home-steps code")].map((e) => e.textContent).join("|")`)
		for command := range strings.SplitSeq(commands, "|") {
			if !strings.Contains(string(manual), "$ "+command) {
				t.Errorf("install.md lacks %q", command)
			}
		}
	}
	before := open(t, nodes[0], "/")
	check(before)
	before.end()
	ann := withAccounts(t, nodes)["ann"]
	check(ann)

	// The same link leaves the sheets of Share.
	ann.send("POST", "/v1/lists", `{"name":"Yard"}`)
	ann.visit("/list/Yard")
	ann.click(".list-tools .chip")
	ann.click(".share .item.link")
	ann.click(".setup-step a")
	ann.wait(`!document.querySelector("dialog") && document.querySelector(".home-steps")?.checkVisibility()`)
}
