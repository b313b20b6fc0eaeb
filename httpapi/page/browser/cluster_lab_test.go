package browser_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// openLab starts todod demo --lab --web, and opens its page.
func openLab(t *testing.T) *tab {
	need.Target(t, "browser")
	need.Programs(t, "chromium")
	cmd := exec.Command(todod, "demo", "--lab", "--web")
	cmd.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	lab, err := localnode.StartProcess(cmd, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		lab.Signal(syscall.SIGINT)
		<-lab.Ended
	})

	for lines := bufio.NewScanner(out); lines.Scan(); {
		if url, found := strings.CutPrefix(lines.Text(), "Open the lab in a browser: "); found {
			b := newTab(t, browser, url, chromedp.WithNewBrowserContext())
			b.expectHeldReplies() // a node that is cut off holds them
			b.do(chromedp.Navigate(url))
			b.wait(`document.querySelectorAll(".card").length === 3`)
			return b
		}
	}
	t.Fatal("the lab printed no address")
	return nil
}

// runInLab types a key, presses a button of a part of the page with the keyboard, and waits for an answer that has a text.
func (b *tab) runInLab(part, button, key, answer string) {
	b.t.Helper()
	if key != "" {
		b.eval(`document.querySelector("#key").select()`)
		b.write(key)
	}
	answers := b.eval(`document.querySelectorAll("#answers code").length`)
	b.eval(fmt.Sprintf(`(window.pressed = [...document.querySelectorAll("%s button")].findLast(b => b.textContent === %q)).focus()`, part, button))
	b.keys(kb.Enter)
	b.wait(`document.querySelectorAll("#answers code").length > ` + answers + ` && !document.querySelector(".busy")`)
	if got := b.eval(`document.querySelector("#answers").lastChild.textContent`); !strings.Contains(got, answer) {
		b.t.Fatalf("%s: got %q, want %q in it", button, got, answer)
	}
	b.wait(`document.activeElement === window.pressed`)
}

// The lab's page shows a partition and its end, by keyboard alone. `make pictures` takes the README's picture here.
func TestLabPage(t *testing.T) {
	t.Parallel()
	b := openLab(t)
	b.size(1280, 744, "light")
	b.runInLab(".card", "put", "milk", "milk is entry")
	b.wait(`document.querySelector(".leader .processes").textContent === "list processes: lab (handled 1)"`)

	// Only the put stands out. Each entry has a name and a purpose, and each button has a tooltip.
	const entries = `[...document.querySelectorAll(".leader .entry")]`
	b.expect("writes", entries+`.filter(e => !e.matches(".by-cluster")).map(e => e.lastChild.data)`, "put milk")
	b.expect("unexplained", entries+`.map(e => e.title).filter(title => !/: (?!other)\w.*\n\w/.test(title))`, "")
	b.expect("tooltips", `[...document.querySelectorAll("button")].every(b => b.title.endsWith("."))`, "true")
	b.expect("colours", `new Set(`+entries+`.slice(-2).map(e => getComputedStyle(e).backgroundColor)).size`, "2")

	b.runInLab(".leader", "cut --put", "eggs", "answered 504")
	b.wait(`[...document.querySelectorAll(".processes")].map(chip => chip.textContent).join("") === "list processes: none"`)
	b.runInLab(".leader", "put", "bread", "bread is entry")

	// The cut-off node has a dashed entry, exactly above or below one of another colour.
	b.wait(`(() => {
		const lost = document.querySelector(".apart .uncommitted");
		const kept = document.querySelector(".leader .strip").children[[...lost.parentNode.children].indexOf(lost)];
		const [a, b] = [lost, kept].map(cell => getComputedStyle(cell.querySelector(".entry")));
		return lost.textContent.includes("put eggs") && kept.textContent.includes("no-op") && lost.firstChild.textContent === kept.firstChild.textContent &&
			lost.getBoundingClientRect().x === kept.getBoundingClientRect().x &&
			a.borderStyle === "dashed" && b.borderStyle === "solid" && a.borderColor !== b.borderColor;
	})()`)
	if os.Getenv("PICTURES") != "" {
		for _, colours := range []string{"light", "dark"} {
			b.size(1280, 744, colours)
			b.saveScreenshot(colours)
		}
	}

	b.runInLab("header", "heal", "", "(put eggs), which was never committed")
	b.wait(`!document.querySelector(".uncommitted, .apart") && !document.querySelector("#nodes").textContent.includes("eggs")`)

	// Two nodes take themselves for the leader, and one of them is frozen.
	b.runInLab(".leader", "freeze", "", "is frozen, as leader")
	b.wait(`[".frozen .role", ".frozen .note", ".leader .role"].map(s => document.querySelector(s)?.textContent).join() === "leader,frozen,leader"`)
	b.runInLab(".frozen", "thaw", "", "stepped down, because")
	b.wait(`!document.querySelector(".frozen, .apart")`)

	// On a small laptop with five nodes, the whole newest answer is in view, and so is the button that has the focus.
	b.size(1366, 650, "light")
	b.runInLab("header", "join", "", "3 of 4 nodes")
	b.runInLab("header", "join", "", "3 of 5 nodes")
	b.runInLab("#n5", "put", "tea", "tea is entry")
	b.wait(`[document.querySelector("#answers").lastChild, window.pressed].every(element => {
		const box = element.getBoundingClientRect();
		return [box.top + 2, box.bottom - 2].every(y => element.contains(document.elementFromPoint(box.x + box.width / 2, y)));
	})`)
}
