//go:build linux

package browser_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"todod/deploy/need"
)

// webKit drives the browser of WebKitGTK, which has Safari's engine, over the W3C WebDriver protocol.
type webKit struct {
	t   *testing.T
	url string // of the driver, and then of its session
}

// startGroup starts a program in its own process group, and kills the group at the end of the test.
func startGroup(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
	})
}

// startDisplay starts an X server without a screen, and returns its name.
func startDisplay(t *testing.T) string {
	t.Helper()
	// Without a socket file it leaves nothing behind. Clients find its abstract socket.
	cmd := exec.Command("Xvfb", "-displayfd", "1", "-screen", "0", "1280x1000x24", "-nolisten", "tcp", "-nolisten", "unix")
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	startGroup(t, cmd)
	var number int
	if _, err := fmt.Fscan(out, &number); err != nil {
		t.Fatalf("start Xvfb: %v", err)
	}
	return fmt.Sprint(":", number)
}

// startWebKit starts a browser whose window is narrow enough for the layout of a phone.
func startWebKit(t *testing.T) *webKit {
	t.Helper()
	need.Programs(t, "WebKitWebDriver", "Xvfb")
	home, err := os.MkdirTemp(filepath.Dir(todod), "webkit") // not t.TempDir: child processes may write a moment longer
	if err != nil {
		t.Fatal(err)
	}
	display := startDisplay(t)
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	free.Close()
	cmd := exec.Command("WebKitWebDriver", "--host=127.0.0.1", fmt.Sprint("--port=", free.Addr().(*net.TCPAddr).Port))
	// It inherits no proxy and no bus of a desktop. Drawing without OpenGL costs far less where there is no GPU.
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "DISPLAY=" + display, "TZ=" + zone.String(), "LANG=C.UTF-8",
		"DBUS_SESSION_BUS_ADDRESS=disabled:", "NO_AT_BRIDGE=1", "WEBKIT_DISABLE_COMPOSITING_MODE=1", "WEBKIT_SKIA_ENABLE_CPU_RENDERING=1"}
	startGroup(t, cmd)
	w := &webKit{t: t, url: "http://" + free.Addr().String()}
	waitFor(t, "<nil>", func() string {
		_, err := w.try("GET", "/status", nil)
		return fmt.Sprint(err)
	})
	session := w.post("/session", object{"capabilities": object{}})
	w.url += fmt.Sprint("/session/", session.(object)["sessionId"])
	w.post("/window/rect", object{"width": 390, "height": 900})
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("page text:\n%s", w.eval("document.body.innerText"))
		}
	})
	return w
}

func (w *webKit) try(method, path string, params object) (any, error) {
	var body []byte
	if params != nil {
		body, _ = json.Marshal(params)
	}
	req, err := http.NewRequest(method, w.url+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	res, err := (&http.Client{Timeout: 2 * time.Minute}).Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	var reply struct{ Value any }
	if err = json.NewDecoder(res.Body).Decode(&reply); err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("%v", reply.Value)
	}
	return reply.Value, err
}

func (w *webKit) post(path string, params object) any {
	w.t.Helper()
	value, err := w.try("POST", path, params)
	if err != nil {
		w.t.Fatalf("WebKit refused %s %v: %v", path, params, err)
	}
	return value
}

// eval returns the value of an expression as text. While a page loads, it may return an error instead.
func (w *webKit) eval(js string) string {
	value, _ := w.try("POST", "/execute/sync", object{"script": "return " + js, "args": []any{}})
	return fmt.Sprint(value)
}

func (w *webKit) waitFor(js, want string) {
	w.t.Helper()
	waitFor(w.t, want, func() string { return w.eval(js) })
}

// find waits for an element and for the end of all animations, and returns the element's path.
func (w *webKit) find(selector string) string {
	w.t.Helper()
	w.waitFor(query(selector)+" !== null", "true") // the driver's own wait fails if another page loads
	found := w.post("/element", object{"using": "css selector", "value": selector})
	w.waitFor(`document.getAnimations().filter((a) => a.effect.getTiming().iterations === 1).length`, "0")
	return fmt.Sprint("/element/", found.(object)["element-6066-11e4-a52e-4f735466cecf"])
}

func (w *webKit) click(selector string) {
	w.t.Helper()
	w.post(w.find(selector)+"/click", object{})
}

// write types keys into a field, or gives a file input the path of a file.
func (w *webKit) write(selector, keys string) {
	w.t.Helper()
	w.post(w.find(selector)+"/value", object{"text": keys})
}

// The main paths of the page work in Safari's engine, in the layout of a phone.
func TestWebKit(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0] // it must outlive the browser, whose text a failure shows
	w := startWebKit(t)
	const (
		enter = "\ue007"
		photo = `((img) => img?.naturalWidth > 0 && img.naturalHeight / img.naturalWidth)(document.querySelector(".comments .photo img"))`
		watch = `(window.thrown = [], ["error", "unhandledrejection"].map((type) => addEventListener(type, (e) => thrown.push(e.message ?? String(e.reason)))))`
	)

	w.post("/url", object{"url": "http://" + node.HTTP + invite(t, node, "ann")})
	w.write("form:not([hidden]) #password", password+enter)
	w.click("dialog[open] .plain") // a newcomer is asked to install the page
	w.waitFor(noSheetJS, "true")
	if _, err := w.try("DELETE", "/cookie", nil); err != nil {
		t.Fatal(err)
	}
	// This keeps the first page out of the back/forward cache, where it could block a database that it is still creating.
	w.eval(`location.replace("/list/home")`)
	w.write("#name", "ann")
	w.write("#password", password+enter)
	w.waitFor(`document.querySelector("h1")?.textContent + " " + (innerWidth <= 700)`, "home true")
	w.eval(watch)
	tokens.Store(node.HTTP, w.eval(`fetch("/v1/tokens",
		{method: "POST", headers: {"Content-Type": "application/json"}, body: '{"name":"test"}'}).then(r => r.json()).then(r => r.token)`))

	w.write(addInput, "Light bulb"+enter+"Buttermilk"+enter)
	waitStored(t, node, "home", "title", "Light bulb|Buttermilk")
	w.find(`li.row a[href="/list/home/2"]`)
	w.click(boxOf("Buttermilk"))
	waitStored(t, node, "home", "done", "false|true")

	w.click(`li.row a[href="/list/home/1"]`)
	w.write(".say textarea", "Warm white please")
	w.click(".say .send")
	waitThread(t, node, "home/entries/1", "Warm white please")
	w.write(".say [type=file]", tempFile(t, "bulb.jpg", cameraPhoto(t)))
	waitThread(t, node, "home/entries/1", "Warm white please", "bulb.jpg")
	w.waitFor(`document.querySelector("aside").innerText.includes("being sent")`, "false")
	w.waitFor(photo, "2") // it is upright
	w.waitFor("thrown.join()", "")

	w.post("/refresh", object{})
	w.eval(watch)
	w.waitFor(photo, "2")
	w.post("/back", object{})
	w.waitFor(`location.pathname + " " + document.querySelector("aside")`, "/list/home null")

	w.click(`.bar a[href="/search"]`)
	w.write("input[type=search]", "warm")
	w.waitFor(rowsJS+` + ": " + document.querySelector(".row .excerpt")?.textContent`, "Light bulb: Warm white please")
	w.waitFor("thrown.join()", "")
}
