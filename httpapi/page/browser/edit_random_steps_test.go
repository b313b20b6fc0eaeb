package browser_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
	"todod/deploy/testseed"
)

const (
	stepsPerWalk = 70
	walkParents  = 4 // the first to-dos have a subtask and a long comment
)

// Ann clicks, presses keys and scrolls at random, while Eve ticks and moves the same to-dos.
// While details are open and nothing is selected, two rules hold:
//
//  1. A write by a key or in the details goes to the to-do that they showed before the step, or to its subtasks.
//     Undo, adding, and a row that Tab has reached are exceptions.
//  2. The details keep their to-do, unless Ann's step is a way to choose another. No step of Eve is.
//
// WALK_TIME=10m goes on with further walks for that long.
func TestRandomStepsKeepTheOpenToDo(t *testing.T) {
	t.Parallel()
	duration, err := time.ParseDuration(cmp.Or(os.Getenv("WALK_TIME"), "0s"))
	if err != nil {
		t.Fatalf("WALK_TIME: %v", err)
	}
	end := time.Now().Add(duration)
	screens := []struct {
		name, path string
		todos      int
	}{
		{"today", "/", 20},
		{"week", "/upcoming?by=week", 20},
		{"list", "/list/eve%2Fhome", 20},
		{"long list", "/list/eve%2Fhome", 600}, // only the rows in view are rendered
	}

	for n := 0; n < len(screens) || time.Now().Before(end); n++ {
		screen := screens[n%len(screens)]
		t.Run(fmt.Sprint(n, " ", screen.name), func(t *testing.T) {
			w := startWalk(t, screen.path, screen.todos)
			w.random = testseed.Rand(t, uint64(n))
			defer w.logStoryOfFailure()

			for w.judgedWrites == 0 || len(w.story) < stepsPerWalk {
				w.judge(w.nextStep())
				if len(w.story) > 3*stepsPerWalk {
					t.Fatal("no step wrote to the open to-do")
				}
			}
			t.Logf("%d steps, %d judged writes", len(w.story), w.judgedWrites)
		})
	}
}

// A walk is a series of random steps on one screen.
type walk struct {
	t      *testing.T
	node   *localnode.Node // requests to it are Eve's
	ann    *tab
	random *rand.Rand

	todos        int // without subtasks. The subtask of to-do n has the id todos+n
	markers      int // see eveSends
	judgedWrites int
	story        []string
}

type stepKind int

const (
	keepsToDo   stepKind = iota // both rules apply
	mayChoose                   // the details may show another to-do afterwards
	byEve                       // both rules apply, wherever Tab has led
	mouseOnARow                 // the write goes to the row under the mouse
)

type walkStep struct {
	name   string
	weight int // its share of the draws
	kind   stepKind
	run    func()
}

// recordWritesJS collects the ids of the to-dos that the page changes or comments on.
const recordWritesJS = `(() => {
	window.written = [];
	const send = fetch;
	window.fetch = (url, init) => {
		if (init?.method && init.method !== "GET") {
			const isBatch = url.includes("/v1/batch");
			const ids = isBatch ? JSON.parse(init.body).commands.map((c) => c.id) : [url.match(/entries\/(\d+)/)?.[1]];
			written.push(...ids.filter(Boolean));
		}
		return send(url, init);
	};
})()`

// tabbedToJS gives the id of the focused row, if Tab has led there.
const tabbedToJS = `document.activeElement === window.tabbedTo && tabbedTo.closest("li.row")?.dataset.key.match(/\d+/)`

func startWalk(t *testing.T, path string, todos int) *walk {
	node, ann, eve := sharedHome(t)
	add(t, node, "markers", "Marker")
	eve.send("PUT", "/v1/lists/markers/shares/ann", `{"may":"read"}`)
	eve.navigate("/docs")

	var commands []object
	for id := 1; id <= todos; id++ {
		date := day(min(id%4-1, 0)) // a quarter are overdue
		commands = append(commands, object{"op": "add", "list": "home", "title": fmt.Sprint("Job ", id), "date": date})
	}
	call(t, node, "POST", "/v1/batch", object{"commands": commands})
	longComment := object{"text": strings.Repeat("Stir.\n", 30)}
	for id := 1; id <= walkParents; id++ {
		call(t, node, "POST", "/v1/lists/home/entries", object{"title": "Part", "parent": id})
		call(t, node, "POST", fmt.Sprintf("/v1/lists/home/entries/%d/comments", id), longComment)
	}

	ann.visit(path)
	ann.eval(recordWritesJS)
	ann.stopClock()
	return &walk{t: t, node: node, ann: ann, todos: todos, markers: 1}
}

// judge takes a step, and checks both rules.
func (w *walk) judge(step walkStep) {
	shown := w.openID()
	isJudged := shown != 0 && !w.has(".selecting")
	tabbedTo := w.number(tabbedToJS)
	w.story = append(w.story, fmt.Sprintf("with %d open: %s", shown, step.name))

	step.run()
	w.finishStep()
	written := strings.Fields(w.ann.eval(`written.splice(0).join(" ")`))
	if !isJudged {
		return
	}

	allowed := []int{shown}
	if tabbedTo != 0 && step.kind != byEve {
		allowed = append(allowed, tabbedTo)
	}
	if now := w.openID(); step.kind != mayChoose && !slices.Contains(allowed, now) {
		w.t.Fatalf("the details turned from to-do %d to %d", shown, now)
	}
	if step.kind == mouseOnARow {
		return
	}
	for _, text := range written {
		id, _ := strconv.Atoi(text)
		parent := id - w.todos
		if !slices.Contains(allowed, id) && !slices.Contains(allowed, parent) {
			w.t.Fatalf("the details showed to-do %d, but a write went to %s", shown, text)
		}
		w.judgedWrites++
	}
}

func (w *walk) logStoryOfFailure() {
	if w.t.Failed() {
		w.t.Logf("the steps were:\n%s", strings.Join(w.story, "\n"))
		w.ann.saveScreenshot("failure")
	}
}

// finishStep leaves a dialog or a field, and waits until all changes are sent.
func (w *walk) finishStep() {
	if w.has("dialog[open], :is(textarea, select, input:not([type=checkbox])):focus") {
		w.ann.keys(kb.Escape)
	}
	w.ann.idle()
}

func (w *walk) nextStep() walkStep {
	openRow := walkStep{"click a row", 4, mayChoose, func() { w.clickAny(walkRows + " .content > a") }}
	if w.openID() == 0 && w.random.IntN(3) > 0 {
		return openRow
	}

	var lots []walkStep
	for _, step := range slices.Concat(w.keySteps(), w.mouseSteps(), w.eveSteps(), []walkStep{openRow}) {
		lots = append(lots, slices.Repeat([]walkStep{step}, step.weight)...)
	}
	return lots[w.random.IntN(len(lots))]
}

func (w *walk) keySteps() []walkStep {
	press := func(keys string) func() { return func() { w.ann.keys(keys) } }
	return []walkStep{
		{"Down", 8, mayChoose, press(kb.ArrowDown)},
		{"Up", 3, mayChoose, press(kb.ArrowUp)},
		{"j", 2, mayChoose, press("j")},
		{"Home", 1, mayChoose, press(kb.Home)},
		{"End", 1, mayChoose, press(kb.End)},
		{"Enter", 3, mayChoose, press(kb.Enter)},
		{"Escape", 1, mayChoose, press(kb.Escape)},
		{"Space", 2, mayChoose, press(" ")},
		{"Delete", 2, mayChoose, press(kb.Delete)},
		{"hold Space", 1, mayChoose, func() { w.ann.holdKey(" ") }},
		{"hold Delete", 1, mayChoose, func() { w.ann.holdKey(kb.Delete) }},
		{"Shift", 1, keepsToDo, press(kb.Shift)},
		{"J", 1, keepsToDo, press("J")},
		{"Tab", 3, keepsToDo, w.tab},
		{"undo", 1, keepsToDo, w.ann.undoByKeys},
		{"set a priority", 6, keepsToDo, func() { w.ann.keys(strconv.Itoa(w.random.IntN(10))) }},
		{"write a note", 3, keepsToDo, func() {
			w.ann.keys("n")
			w.enterText("aside .notes")
		}},
		{"postpone", 3, keepsToDo, func() {
			w.ann.keys("t")
			w.enterDay()
		}},
	}
}

const walkRows = "main li.row:not(details li)"

func (w *walk) mouseSteps() []walkStep {
	return []walkStep{
		{"click the details", 2, keepsToDo, func() { w.clickAny("aside .top") }},
		{"tick in the details", 1, keepsToDo, func() { w.clickAny("aside .tick input") }},
		{"open a subtask", 1, mayChoose, func() { w.clickAny("aside .sub a") }},
		{"tick a row", 1, mouseOnARow, func() { w.clickAny(walkRows + " input") }},
		{"postpone a row", 1, mouseOnARow, func() {
			if row := w.anyOf(walkRows); row != "" {
				x, y := w.ann.centreOf(row, "center")
				w.ann.do(chromedp.MouseEvent("mouseMoved", x, y))
				w.clickAny(".row-buttons [name=today]")
				w.enterDay()
			}
		}},
		{"select a row, and end the selection", 1, keepsToDo, func() {
			w.clickAny(walkRows+" .content > a", chromedp.ButtonModifiers(chromedp.ModifierCtrl))
			if w.has(".selecting") {
				w.ann.keys(kb.Escape)
			}
		}},
		{"comment", 1, keepsToDo, func() {
			w.clickAny("aside .say textarea")
			w.enterText("aside .say textarea")
		}},
		{"scroll", 3, keepsToDo, func() {
			w.ann.eval(fmt.Sprintf(`%[1]s.scrollTop = %[1]s.scrollHeight * %f`, query("main .rows"), w.random.Float64()))
		}},
		{"wait until ticked rows leave", 1, keepsToDo, func() { w.ann.advance(6 * time.Second) }},
	}
}

func (w *walk) eveSteps() []walkStep {
	return []walkStep{
		{"Eve ticks", 3, byEve, func() {
			w.eveSends("PATCH", "", object{"done": true})
			w.ann.advance(6 * time.Second) // the row leaves
		}},
		{"Eve sets a day", 5, byEve, func() { w.eveSends("PATCH", "", object{"date": w.anyDay(), "done": false}) }},
		{"Eve reorders", 2, byEve, func() { w.eveSends("POST", "/place", object{"first": true}) }},
		{"Eve moves to another list", 1, byEve, func() { w.eveSends("POST", "/move", object{"to": "private"}) }},
	}
}

// eveSends changes a to-do, usually the open one, and waits until Ann's page has the change.
// Events arrive in order, so a later to-do in the list of markers proves that.
func (w *walk) eveSends(method, action string, body object) {
	id := w.openID()
	if id == 0 || w.random.IntN(4) == 0 {
		id = 1 + w.random.IntN(w.todos)
	}
	path := fmt.Sprint("/v1/lists/home/entries/", id)
	if _, err := try(w.t, w.node, "GET", path, nil); err != nil {
		return // an earlier step has removed it
	}

	w.ann.advance(750 * time.Millisecond) // events wait until the mouse rests
	call(w.t, w.node, method, path+action, body)
	add(w.t, w.node, "markers", "Marker")
	w.markers++
	w.ann.waitText(`a[href="/list/eve%2Fmarkers"]`, strconv.Itoa(w.markers))
	w.ann.advance(400 * time.Millisecond) // the page reads a new order after a pause
}

// tab presses Tab. Outside the rows and the details it drops the focus, because Enter would leave the screen there.
func (w *walk) tab() {
	w.ann.keys(kb.Tab)
	w.ann.eval(`window.tabbedTo = document.activeElement, tabbedTo.closest("li.row, aside.details") || tabbedTo.blur()`)
}

// enterText types a line, if a field has the focus.
func (w *walk) enterText(field string) {
	if w.has(field + ":focus") {
		w.ann.write("Bring ID")
		w.ann.keys(kb.Enter)
	}
}

// enterDay chooses a day, if the When sheet is open.
func (w *walk) enterDay() {
	if w.has(".when-picker") {
		w.ann.enterWords(w.anyDay())
	}
}

// anyDay returns today, another day that Week shows, or a later day.
func (w *walk) anyDay() string { return day(4 * w.random.IntN(3)) }

// anyOf returns an expression for a random visible element of a selector, or "" if there is none.
func (w *walk) anyOf(selector string) string {
	all := fmt.Sprintf(`[...document.querySelectorAll(%q)].filter((e) => e.checkVisibility())`, selector)
	count := w.number(all + ".length")
	if count == 0 {
		return ""
	}
	w.ann.eval(fmt.Sprintf(`window.drawn = %s[%d]`, all, w.random.IntN(count)))
	return "window.drawn"
}

func (w *walk) clickAny(selector string, options ...chromedp.MouseOption) {
	if element := w.anyOf(selector); element != "" {
		w.ann.clickOn(element, options...)
	}
}

// openID returns the id of the to-do in the details, or 0 if they are closed.
func (w *walk) openID() int { return w.number(`location.pathname.split("/")[3]`) }

func (w *walk) has(selector string) bool { return w.number(query(selector)+" ? 1 : 0") == 1 }

// number evaluates an expression in the idle page. Anything but a number gives 0.
func (w *walk) number(js string) int {
	w.ann.idle()
	n, _ := strconv.Atoi(w.ann.evalNow(js))
	return n
}
