package browser_test

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/jpeg"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

const secretPlace = "Rue Secrete 7"

// cameraPhoto returns a JPEG as a phone that is held upright writes it: 3000 by 1500 pixels, with the EXIF orientation 6 and a
// location. Its stored left half is red, which that orientation puts at the top.
func cameraPhoto(t testing.TB) string {
	picture := image.NewRGBA(image.Rect(0, 0, 3000, 1500))
	draw.Draw(picture, picture.Rect, image.NewUniform(color.RGBA{40, 90, 200, 255}), image.Point{}, draw.Src)
	draw.Draw(picture, image.Rect(0, 0, 1500, 1500), image.NewUniform(color.RGBA{200, 60, 40, 255}), image.Point{}, draw.Src)
	var file bytes.Buffer
	if err := jpeg.Encode(&file, picture, nil); err != nil {
		t.Fatal(err)
	}
	// TIFF in 16-bit words. IFD0 at 8 has Orientation and GPSInfo. The GPS IFD at 38 has GPSAreaInformation, whose text is at 56.
	exif, _ := binary.Append([]byte("Exif\x00\x00MM"), binary.BigEndian, []uint16{42, 0, 8,
		2, 0x0112, 3, 0, 1, 6, 0, 0x8825, 4, 0, 1, 0, 38, 0, 0,
		1, 0x001c, 7, 0, uint16(len(secretPlace)), 0, 56, 0, 0})
	exif = append(exif, secretPlace...)
	return string(slices.Concat([]byte{0xff, 0xd8, 0xff, 0xe1, 0, byte(2 + len(exif))}, exif, file.Bytes()[2:]))
}

func tempFile(t testing.TB, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

// attach chooses a file with the photo button of the open to-do.
func (b *tab) attach(name, content string) {
	b.t.Helper()
	b.answerChooser(func() { b.click(".say .icon") }, name, content)
}

func (b *tab) comment(text string) {
	b.t.Helper()
	b.click(".say textarea")
	b.write(text)
	b.click(".say .send")
}

// commentStoreJS is readStoreJS for the second database.
func commentStoreJS(store string) string {
	return strings.Replace(readStoreJS(store), "!db.name.endsWith", "db.name.endsWith", 1)
}

// waitCommentStore waits until a store of the second database has n values.
func (b *tab) waitCommentStore(store string, n int) {
	b.t.Helper()
	waitFor(b.t, fmt.Sprint(n), func() string { return b.eval(commentStoreJS(store) + ".then((all) => all.length)") })
}

// waitThread waits until the node has these texts and file names on a to-do.
func waitThread(t testing.TB, node *localnode.Node, entry string, want ...string) {
	t.Helper()
	waitFor(t, strings.Join(want, "|"), func() string {
		answer, err := try(t, node, "GET", "/v1/lists/"+entry+"/comments", nil)
		if err != nil {
			return err.Error()
		}
		var all []string
		for _, c := range answer["comments"].([]any) {
			text := c.(map[string]any)["text"]
			if file, ok := c.(map[string]any)["attachment"].(map[string]any); ok {
				text = file["name"]
			}
			all = append(all, text.(string))
		}
		return strings.Join(all, "|")
	})
}

const shownPhotoJS = `document.querySelector(".comments .photo img")?.naturalWidth`

// Ann takes a photo without a connection and closes the page. Eve gets it upright, without its location, and with a notice.
func TestPhotoTakenOffline(t *testing.T) {
	t.Parallel()
	var notices atomic.Value
	notices.Store("")
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var in any
		if json.NewDecoder(r.Body).Decode(&in) == nil {
			notices.Store(fmt.Sprint(notices.Load(), in))
		}
	}))
	t.Cleanup(hook.Close)
	nodes := start(t, 1, func(n *localnode.Node) { n.Args = append(n.Args, "--private-targets") })
	node, people, axe := nodes[0], withAccounts(t, nodes), axeCore(t)
	ann, eve := people["ann"].asPhone(), people["eve"].asPhone()
	eve.send("PUT", "/v1/lists/home/shares/ann", `{"may":"write"}`)
	call(t, node, "POST", "/v1/reminders/targets", map[string]any{"kind": "webhook", "address": hook.URL, "notices": true})
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Take out the bins", "date": day(0)})
	ann.visit("/list/eve%2Fhome/1")
	ann.waitSaved(1)
	node.Kill()
	ann.comment("The blue one goes out too. It is behind the shed now.")
	ann.attach("IMG_1.JPG", cameraPhoto(t))
	ann.waitCommentStore("outbox", 2)
	ann.waitQueue(0)
	ann.visit("/list/eve%2Fhome/1")
	ann.wait(shownPhotoJS)
	ann.waitText(".comments .waits", "waits here")
	ann.waitText(".toast.off", "2 changes wait here")
	ann.checkPhone(axe, "waiting", ".comments, .say")
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	ann.visit("/")
	waitThread(t, node, "home/entries/1", "The blue one goes out too. It is behind the shed now.", "IMG_1.jpg")
	ann.waitCommentStore("outbox", 0)
	waitFor(t, "true", func() string { return fmt.Sprint(strings.Contains(notices.Load().(string), "IMG_1.jpg")) })

	eve.visit("/")
	eve.waitNewsMarks(2)
	eve.wait(`document.querySelector("li.row .content a").ariaLabel.includes("2 new comments")`)
	eve.saveScreenshot("row")
	eve.tapOn(`.bar a[href="/news"]`)
	eve.waitText(".fresh", "Ann commented")
	eve.waitText(".fresh", "“The blue one goes out too.")
	eve.wait(`document.querySelector(".thumb img").naturalWidth`)
	eve.checkPhone(axe, "news", "main")
	eve.tapOn(".fresh li a")
	eve.wait(shownPhotoJS)
	eve.checkPhone(axe, "thread", ".comments, .say")
	eve.tapOn(".comments .photo")
	eve.waitText("dialog.enlarged", "Photo from Ann")
	eve.checkPhone(axe, "enlarged", "dialog")
	_, file := eve.saved("Save the photo")
	got, err := jpeg.Decode(strings.NewReader(file)) // Go ignores the orientation
	if err != nil {
		t.Fatal(err)
	}
	red := func(x, y int) bool { r, _, b, _ := got.At(x, y).RGBA(); return r > b }
	if got.Bounds() != image.Rect(0, 0, 1024, 2048) || !red(900, 100) || red(100, 1900) || strings.Contains(file, "Exif") || strings.Contains(file, secretPlace) {
		t.Errorf("the photo has %v and begins with %q", got.Bounds(), file[:100])
	}

	// What Eve has opened shows offline, until she signs out.
	eve.waitSaved(1)
	eve.waitCommentStore("opened", 2) // the thread and the photo
	node.Kill()
	eve.visit("/list/home/1")
	eve.waitText(".comments", "behind the shed")
	eve.wait(shownPhotoJS)
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	waitStored(t, node, "home", "title", "Take out the bins")
	eve.visit("/account")
	eve.press("Sign out (eve)")
	eve.wait(`location.pathname === "/signin"`)
	waitFor(t, "0", func() string { return eve.eval(`indexedDB.databases().then((all) => all.length)`) })
}

// Markup stays text, an SVG is only saved, and bad input is refused with a sentence. The list's owner deletes any comment.
func TestCommentsStayText(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	const markup, svg = `<img src=x onerror="throw 1"> [a](javascript:alert(1))`, `<svg xmlns="http://www.w3.org/2000/svg"><script>throw 1</script></svg>`
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Tap"})
	call(t, node, "POST", "/v1/lists/home/entries/1/comments", map[string]any{"text": "From Eve"})
	eve.visit("/list/home/1")
	ann.visit("/list/eve%2Fhome/1")
	ann.click(".say textarea")
	ann.write(markup)
	ann.visit("/list/eve%2Fhome/1") // the draft stays
	ann.click(".say textarea")
	ann.keys(kb.Enter)
	ann.waitText(".comments li + li:not(.waits)", markup)
	x, y := ann.centre("aside .last-done")
	data := &input.DragData{Items: []*input.DragDataItem{}, Files: []string{tempFile(t, "<b>.svg", svg)}, DragOperationsMask: 1}
	for _, kind := range []input.DispatchDragEventType{"dragEnter", "dragOver", "drop"} {
		devTools(ann, input.DispatchDragEvent, input.DispatchDragEventParams{Type: kind, X: x, Y: y, Data: data})
	}
	waitThread(t, node, "home/entries/1", "From Eve", markup, "<b>.svg")
	eve.waitText(".comments", markup)
	eve.waitText(".comments .attached", "<b>.svg")
	eve.wait(`!document.querySelector(".comments :is(a, b, img[src])")`)
	eve.eval(`(window.make = URL.createObjectURL, URL.createObjectURL = (blob) => ((window.blobType = blob.type), make(blob)))`)
	if name, content := eve.savedBy(func() { eve.click(".comments .attached") }); !strings.HasSuffix(name, ".svg") || content != svg || eve.eval("blobType") != "application/octet-stream" {
		t.Errorf("saved %s as %s: %s", name, eve.eval("blobType"), content)
	}

	const paste = `(() => { const clipboardData = new DataTransfer(); clipboardData.items.add(new File([new Uint8Array(%d)], %q));
		document.querySelector(".say textarea").dispatchEvent(new ClipboardEvent("paste", {clipboardData, bubbles: true})) })()`
	for size, want := range map[int]string{0: "“a” is empty", 10<<20 + 1: "“a” has more than 10 MiB"} {
		ann.eval(fmt.Sprintf(paste, size, "a"))
		ann.waitText(".say", want)
	}
	ann.eval(fmt.Sprintf(paste, 100, "a/b.heic"))
	ann.waitText("dialog.ask", "may hold the place")
	ann.press("Send the original")
	waitThread(t, node, "home/entries/1", "From Eve", markup, "<b>.svg", "a_b.heic")
	ann.comment(strings.Repeat("ä", 2049))
	ann.waitText(".say", "Send it in parts")
	ann.wait(`document.querySelector(".say textarea").value.length === 2049 && document.querySelector(".comments > li > .icon").hidden`)

	eve.click(".comments li:nth-child(2) > .icon")
	eve.press("Cancel")
	eve.click(".comments li:nth-child(3) > .icon")
	eve.waitText("dialog.ask", "cannot be undone")
	eve.click("dialog.ask .main")
	waitThread(t, node, "home/entries/1", "From Eve", markup, "a_b.heic")
	ann.wait(`document.querySelectorAll(".comments > li").length === 3`)
	eve.waitHistory("commented", "deleted a comment")
	eve.send("PUT", "/v1/lists/home/shares/ann", `{"may":"read"}`)
	ann.wait(`document.querySelector(".say").hidden && !document.querySelector(".comments > li > .icon:not([hidden])")`)
	call(t, node, "DELETE", "/v1/lists/home/entries/1", nil)
	eve.visit("/trash")
	eve.waitText("li.gone", "3 comments")
	ann.visit("/settings/cluster")
	ann.waitText("main", "They take 1 KiB of 256 MiB.")
}

// A waiting comment finds its to-do: one that waits too, one that was moved, and one in a renamed list. Otherwise it is not lost.
func TestWaitingCommentsFollowTheirToDos(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for _, list := range []string{"a", "b", "c", "d"} {
		add(t, node, list, "In "+list)
	}
	b := open(t, node, "/list/a/1")
	b.waitSaved(4)
	b.setOffline(true)
	b.comment("Moved")
	for list, text := range map[string]string{"b": "Renamed", "c": "Deleted"} {
		b.followLink("/list/" + list)
		b.waitRows("In " + list)
		b.click("li.row .content a")
		b.comment(text)
	}
	b.followLink("/list/d")
	b.addLine("Fresh")
	b.waitRows("In d", "Fresh")
	b.click("li.row + li.row .content a")
	b.comment("Before its id")
	b.waitText(".comments .waits", "Before its id")
	b.waitCommentStore("outbox", 4)
	call(t, node, "POST", "/v1/batch", map[string]any{"commands": []any{map[string]any{"op": "move", "list": "a", "id": 1, "to": "e"}}})
	call(t, node, "PATCH", "/v1/lists/b", map[string]any{"name": "f"})
	call(t, node, "DELETE", "/v1/lists/c/entries/1", nil)
	b.setOffline(false)
	waitThread(t, node, "e/entries/1", "Moved")
	waitThread(t, node, "f/entries/1", "Renamed")
	waitThread(t, node, "d/entries/2", "Before its id")
	b.waitText(".comments li:not(.waits)", "Before its id")
	b.visit("/")
	b.waitText(".toasts", "1 comment could not be stored.")
	b.press("Show")
	b.waitText("dialog .comments", "Deleted")
	b.saveScreenshot("refused")
	call(t, node, "POST", "/v1/batch", map[string]any{"commands": []any{map[string]any{"op": "restore", "list": "c", "id": 1}}})
	b.press("Try again")
	waitThread(t, node, "c/entries/1", "Deleted")
	b.waitCommentStore("outbox", 0)
}

// holdFilesJS lets the test decide when an upload starts, and holds the first download after its first bytes. It then drops
// the rest, as a real link does when the node dies. On loopback the buffers may already hold the whole file.
const holdFilesJS = `(() => {
	const plain = fetch, held = () => new Promise((go) => (window.release = go));
	window.transfers = [];
	window.XMLHttpRequest = class extends XMLHttpRequest {
		open(method, url) { transfers.push(new URL(url).host), super.open(method, url) }
		send(body) { held().then(() => super.send(body)) }
	};
	window.fetch = async (url, init) => {
		if (!url.includes("/attachments")) return plain(url, init);
		transfers.push(new URL(url).host);
		const reply = await plain(url, init);
		if (transfers.length > 1) return reply;
		const { value } = await reply.body.getReader().read();
		const start = (body) => body.enqueue(value), pull = (body) => held().then(() => body.error(new TypeError("network error")));
		return new Response(new ReadableStream({ start, pull }), reply);
	};
})()`

// A tick overtakes an upload, which goes to one node only. A download goes on at another node when its own dies.
func TestTransfersOfAttachments(t *testing.T) {
	t.Parallel()
	nodes := start(t, 3)
	first, others := leader(t, nodes)
	add(t, first, "home", "Scan")
	b := open(t, others[0], "/list/home/1")
	b.eval(holdFilesJS)
	content := strings.Repeat("0123456789abcdef", 6<<16) // more than one read returns
	b.attach("scan.txt", content)
	b.waitText(".comments .waits", "being sent")
	b.wait(`window.release`)
	b.click("aside .head .tick input")
	waitStored(t, first, "home", "done", "true")
	b.advance(700 * time.Millisecond) // longer than a write waits before it asks the next node
	if got := b.eval(`(release(), release = undefined, transfers.splice(0).length)`); got != "1" {
		t.Errorf("the upload began %s times", got)
	}
	waitThread(t, first, "home/entries/1", "scan.txt")
	b.wait(`document.querySelector(".comments li:not(.waits) .attached") && !document.querySelector(".waits")`)
	b.click(".comments .attached")
	b.wait(`window.release`)
	for _, n := range nodes {
		if n.HTTP == b.eval("transfers[0]") {
			n.Kill()
		}
	}
	if _, got := b.savedBy(func() { b.eval("release()") }); got != content || b.eval("new Set(transfers).size > 1") != "true" {
		t.Errorf("saved %d of %d bytes from %s", len(got), len(content), b.eval("transfers"))
	}
}

// The browser keeps at most 50 MB, and drops first what was opened longest ago. Threads of open to-dos come last.
func TestKeptCommentsAreLimited(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for id := 1; id <= 5; id++ {
		add(t, node, "home", "Tap")
		say(t, node, fmt.Sprint("home/entries/", id), fmt.Sprint("On ", id))
	}
	b := open(t, node, "/list/home/5")
	b.waitKept("On 1|On 2|On 3|On 4|On 5")
	for id := 2; id <= 4; id++ {
		call(t, node, "PATCH", fmt.Sprint("/v1/lists/home/entries/", id), object{"done": true})
	}
	say(t, node, "home/entries/1", "Again")
	upload(t, node, "home/entries/1", "a.png", plainPNG(t, 1, 1))
	b.waitKept("On 1,Again,a.png|On 2|On 3|On 4|On 5|picture") // the last step of a pass
	b.eval(`new Promise((done) => (indexedDB.open("todod.comments").onsuccess = ({target: {result: db}}) => {
		const tx = db.transaction("uses", "readwrite"), uses = tx.objectStore("uses");
		uses.getAll().onsuccess = ({target: {result: all}}) => all.forEach((use) => {
			const id = Number(use.key.split("/")[2]);
			if (id < 5) uses.put({...use, at: id, size: id > 1 ? 20e6 : 1}, use.key);
		});
		tx.oncomplete = done;
	}))`)
	b.comment("Second")
	b.waitKept("On 1,Again,a.png|On 3|On 4|On 5,Second|picture")
}

// The service worker words the notice of a comment and of a photo.
func TestNotificationOfAComment(t *testing.T) {
	t.Parallel()
	b := open(t, start(t, 1)[0], "/")
	waitFor(t, "activated", func() string { return b.eval(`navigator.serviceWorker.ready.then((r) => r.active.state)`) })
	const push = `new Promise((done) => {
		registration.showNotification = async (title, {body}) => done(body);
		const notices = [{text: "It drips"}, {text: "a.jpg", file_type: "image/jpeg"}].map((n) => ({what: "comment", by: "ann", list: "home", id: 1, title: "Tap", ...n}));
		dispatchEvent(Object.assign(new Event("push"), {data: {json: () => ({data: {notices}})}, waitUntil() {}}));
	})`
	own := devTools(b, target.GetTargetInfo, target.GetTargetInfoParams{}).TargetInfo.BrowserContextID
	workers := devTools(b, target.GetTargets, target.GetTargetsParams{}).TargetInfos
	at := slices.IndexFunc(workers, func(info *target.Info) bool { return info.Type == "service_worker" && info.BrowserContextID == own })
	ctx, cancel := chromedp.NewContext(b.ctx, chromedp.WithTargetID(workers[at].TargetID))
	defer cancel()
	if got, err := chromedp.Run(ctx, chromedp.Evaluate[string](push, chromedp.EvalAwaitPromise)); got != "Tap (ann: It drips)\nTap (photo from ann)" {
		t.Errorf("got %q, %v", got, err)
	}
}

// The author in a file can neither hide the importer nor turn the words around.
func TestImportedCommentNamesItsImporter(t *testing.T) {
	t.Parallel()
	_, ann, _ := sharedHome(t)
	ann.send("POST", "/v1/lists/eve%2Fhome/import", `[{"title":"B","tasks":[{"title":"Tap","comments":[{"comment":"I agree","author":{"name":"Eve\u202e"}},
		{"comment":"I pay","author":{"name":"Eve`+strings.Repeat("\u2800", 40)+`"}}]}]}]`)
	ann.visit("/list/eve%2Fhome/1")
	ann.waitText(".comments", "I pay")
	waitFor(t, "true,true", func() string {
		return ann.eval(`[...document.querySelectorAll(".comments .by bdi")].map((name) => {
			const text = name.firstChild, at = text.data.indexOf("imported by Ann"), range = new Range();
			const left = (i) => (range.setStart(text, i), range.setEnd(text, i + 1), range.getBoundingClientRect().left);
			return at > 0 && at < 50 && left(at) < left(at + 7);
		})`)
	})
}
