package browser_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"todod/deploy/need"
)

// firefox drives a Firefox over Marionette, its own protocol for WebDriver commands.
type firefox struct {
	t    *testing.T
	conn net.Conn
	in   *bufio.Reader
}

// Firefox chooses a free port, and resolves no names, so that it reaches only the node.
const firefoxPreferences = `user_pref("marionette.port", 0);
user_pref("network.dns.disabled", true);
user_pref("network.proxy.type", 0);
user_pref("intl.accept_languages", "en-US");
user_pref("general.smoothScroll", false);
user_pref("fission.autostart", false);
user_pref("dom.ipc.processPrelaunch.enabled", false);
`

func startFirefox(t *testing.T) *firefox {
	t.Helper()
	program := need.Program(t, "firefox-esr")
	profile, err := os.MkdirTemp(filepath.Dir(todod), "firefox") // not t.TempDir: child processes may write a moment longer
	if err == nil {
		err = os.WriteFile(filepath.Join(profile, "user.js"), []byte(firefoxPreferences), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), program, "--headless", "--marionette", "--no-remote", "--profile", profile, "--window-size", "1280,800")
	cmd.Env = append(os.Environ(), "HOME="+profile, "TZ="+zone.String())
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills it
	f := &firefox{t: t}
	for end, poll := time.Now().Add(2*time.Minute), time.Tick(50*time.Millisecond); f.conn == nil; <-poll {
		if port, _ := os.ReadFile(filepath.Join(profile, "MarionetteActivePort")); len(port) > 0 {
			f.conn, _ = net.Dial("tcp", "127.0.0.1:"+string(port))
		}
		if time.Now().After(end) {
			t.Fatal("firefox did not start")
		}
	}
	t.Cleanup(func() { f.conn.Close() })
	f.in = bufio.NewReader(f.conn)
	f.read(new(any)) // the greeting
	f.do("NewSession", object{"timeouts": object{"implicit": waitTimeout.Milliseconds()}})
	return f
}

type object = map[string]any

// read reads a message, which is its length, a colon and JSON.
func (f *firefox) read(into any) {
	f.t.Helper()
	_ = f.conn.SetDeadline(time.Now().Add(2 * time.Minute))
	var size int
	_, err := fmt.Fscanf(f.in, "%d:", &size)
	text := make([]byte, size)
	if err == nil {
		_, err = io.ReadFull(f.in, text)
	}
	if err == nil {
		err = json.Unmarshal(text, into)
	}
	if err != nil {
		f.t.Fatalf("read from firefox: %v", err)
	}
}

func (f *firefox) try(command string, params object) (value, failure any) {
	f.t.Helper()
	text, _ := json.Marshal([]any{0, 1, "WebDriver:" + command, params})
	fmt.Fprintf(f.conn, "%d:%s", len(text), text)
	var reply [4]any // type, id, error, result
	f.read(&reply)
	result, _ := reply[3].(object)
	return result["value"], reply[2]
}

func (f *firefox) do(command string, params object) any {
	f.t.Helper()
	value, failure := f.try(command, params)
	if failure != nil {
		f.t.Fatalf("Firefox refused %s %v: %v", command, params, failure)
	}
	return value
}

// find waits for an element and returns its id.
func (f *firefox) find(selector string) any {
	f.t.Helper()
	return f.do("FindElement", object{"using": "css selector", "value": selector}).(object)["element-6066-11e4-a52e-4f735466cecf"]
}

func (f *firefox) click(selector string) {
	f.t.Helper()
	f.do("ElementClick", object{"id": f.find(selector)})
}

func (f *firefox) write(selector, keys string) {
	f.t.Helper()
	f.do("ElementSendKeys", object{"id": f.find(selector), "text": keys})
}

// waitFor waits until an expression has a value. It fails without a word while a page loads.
func (f *firefox) waitFor(js, want string) {
	f.t.Helper()
	waitFor(f.t, want, func() string {
		value, _ := f.try("ExecuteScript", object{"script": "return " + js})
		return fmt.Sprint(value)
	})
}

// The main paths of the page work in Firefox too.
func TestFirefox(t *testing.T) {
	t.Parallel()
	f := startFirefox(t)
	node := start(t, 1)[0]
	const enter, escape = "\ue007", "\ue00c"
	const rows = `[...document.querySelectorAll("li.row .content > a")].map(e => e.textContent).join("|")`
	visit := func(path string) { f.do("Navigate", object{"url": "http://" + node.HTTP + path}) }

	visit(invite(t, node, "ann"))
	f.write("form:not([hidden]) #password", password+enter)
	f.find(".side")
	f.do("DeleteAllCookies", object{})
	visit("/list/home")
	f.write("#name", "ann")
	f.write("#password", password+enter)
	f.find(".side")
	tokens.Store(node.HTTP, f.do("ExecuteScript", object{"script": `return fetch("/v1/tokens",
		{method: "POST", headers: {"Content-Type": "application/json"}, body: '{"name":"test"}'}).then(r => r.json()).then(r => r.token)`}))

	f.write(addInput, far("Piano 3/5/2040 3:30 PM")+enter+"Milk"+enter)
	waitStored(t, node, "home", "title", "Piano|Milk")
	f.click(`li.row a[href="/list/home/1"]`)
	f.waitFor(factJS("date"), far("Mon, Mar 5, 2040, 3:30 PM"))
	f.write("aside .title", " lesson"+escape)
	waitStored(t, node, "home", "title", "Piano lesson|Milk")
	f.click("li.row:nth-child(2) input")
	waitStored(t, node, "home", "done", "false|true")

	// The field loses the focus while the page unloads, which queues the notes.
	f.do("ExecuteScript", object{"script": holdRequestsJS})
	f.write("aside .notes", "Bring the book")
	f.do("Refresh", object{})
	waitStored(t, node, "home", "notes", "Bring the book|<nil>")
	f.waitFor(rows+`.split("|")[0]`, "Piano lesson")
	f.do("Back", object{})
	f.waitFor(`location.pathname + " " + document.querySelector("aside")`, "/list/home null")

	f.click(`.side a[href="/settings"]`) // a screen that is loaded on demand
	f.click(`main a[href="/account"]`)
	f.find(`main input[autocomplete="current-password"]`)
}
