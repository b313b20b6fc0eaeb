package browser_test

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/jpeg"
	"image/png"
	"math/rand/v2"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"github.com/chromedp/cdproto/page"

	"todod/cmd/localnode"
)

// say comments on a to-do, such as "home/entries/1".
func say(t testing.TB, node *localnode.Node, entry, text string) {
	t.Helper()
	call(t, node, "POST", "/v1/lists/"+entry+"/comments", object{"text": text})
}

// upload attaches a file to a to-do as another client does.
func upload(t testing.TB, node *localnode.Node, entry, name, content string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), "POST", "http://"+node.HTTP+"/v1/lists/"+entry+"/attachments?name="+name, strings.NewReader(content))
	must(t, err)
	if token, ok := tokens.Load(node.HTTP); ok {
		req.Header.Set("Authorization", "Bearer "+token.(string))
	}
	res, err := http.DefaultClient.Do(req)
	must(t, err)
	res.Body.Close()
	if res.StatusCode != http.StatusCreated {
		t.Fatalf("upload %s: %s", name, res.Status)
	}
}

// plainPNG returns a picture of one colour, which has few bytes.
func plainPNG(t testing.TB, width, height int) string {
	var file bytes.Buffer
	must(t, png.Encode(&file, image.NewPaletted(image.Rect(0, 0, width, height), color.Palette{color.RGBA{40, 90, 200, 255}})))
	return file.String()
}

// grainyPhoto returns a chequered JPEG with so much detail that it has more than 1 MiB at the page's usual quality.
func grainyPhoto(t testing.TB) string {
	picture, random := image.NewGray(image.Rect(0, 0, 1536, 2048)), rand.New(rand.NewPCG(1, 1))
	for i := range picture.Pix {
		picture.Pix[i] = byte(50 + (i%1536/256+i/1536/256)%2*100 + random.IntN(80))
	}
	var file bytes.Buffer
	must(t, jpeg.Encode(&file, picture, &jpeg.Options{Quality: 80}))
	if file.Len() <= 1<<20 {
		t.Fatalf("the photo has only %d bytes", file.Len())
	}
	return file.String()
}

// waitKept waits until the browser keeps these threads and pictures, sorted.
func (b *tab) waitKept(want string) {
	b.t.Helper()
	waitFor(b.t, want, func() string {
		return b.eval(commentStoreJS("opened") + `.then((all) => all.map((v) => v.map?.((c) => c.text ?? c.attachment.name) ?? "picture").sort().join("|"))`)
	})
}

// Ann has had only Today open. In the shop her link hangs, and she sees Eve's comment and photo.
func TestPhotoInTheShop(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	add(t, node, "home", "Light bulb")
	eve.visit("/list/home/1")
	eve.comment("This one please")
	eve.attach("IMG_1.jpg", grainyPhoto(t))
	ann.asPhone().waitKept("This one please,IMG_1.jpg|picture")
	ann.waitSaved(1)
	ann.expectHeldReplies()
	node.Signal(syscall.SIGSTOP)
	ann.visit("/list/eve%2Fhome")
	ann.tapOn("li.row .content a")
	ann.waitText(".comments", "This one please")
	ann.wait(shownPhotoJS + ` === 1536 && document.querySelector(".comments-missing").hidden`)
	ann.saveScreenshot("shop")
}

// What is deleted or no longer shared leaves the browser, whether the page is open or closed meanwhile.
func TestDeletedThreadsLeaveTheBrowser(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	const all = "Kept,twin.png|Old,3.png|Purged,2.png|Unshared,1.png|picture|picture|picture"
	for round, isClosed := range []bool{false, true} {
		shared, other := fmt.Sprint("shared", round), fmt.Sprint("other", round)
		for i, entry := range []string{other + "/entries/1", shared + "/entries/1", shared + "/entries/2", shared + "/entries/3"} {
			add(t, node, strings.Split(entry, "/")[0], "Item")
			say(t, node, entry, []string{"Unshared", "Purged", "Old", "Kept"}[i])
			upload(t, node, entry, []string{"1.png", "2.png", "3.png", "twin.png"}[i], plainPNG(t, 1+i%3, 1))
		}
		for _, list := range []string{shared, other} {
			eve.send("PUT", "/v1/lists/"+list+"/shares/ann", `{"may":"read"}`)
		}
		ann.waitKept(all)
		if isClosed {
			ann.visit("/docs")
		}
		eve.send("DELETE", "/v1/lists/"+other+"/shares/ann", "")
		call(t, node, "DELETE", "/v1/lists/"+shared+"/entries/1?purge=true", nil)
		for _, id := range []string{"1", "2"} { // the counts end up as they were
			call(t, node, "DELETE", "/v1/lists/"+shared+"/entries/2/comments/"+id, nil)
		}
		say(t, node, shared+"/entries/2", "New")
		upload(t, node, shared+"/entries/2", "new.pdf", "%PDF-1.4")
		if isClosed {
			ann.visit("/")
		}
		ann.waitKept("Kept,twin.png|New,new.pdf|picture")
		call(t, node, "DELETE", "/v1/lists/"+shared, nil)
		ann.waitKept("")
	}
}

func TestThreadsLeaveAfterARestore(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Tap")
	say(t, node, "home/entries/1", "Before")
	saved := backup(t, node, "")
	say(t, node, "home/entries/1", "After")
	upload(t, node, "home/entries/1", "a.png", plainPNG(t, 1, 1))
	b := open(t, node, "/")
	b.waitKept("Before,After,a.png|picture")
	backup(t, node, saved)
	b.waitKept("Before")
}

// The page fetches no done to-do, no large picture, no other file, and nothing twice. With Save-Data it only follows deletions.
func TestWhatIsFetchedAhead(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for _, title := range []string{"Tap", "Bulb", "Done"} {
		add(t, node, "home", title)
	}
	say(t, node, "home/entries/3", "Done")
	call(t, node, "PATCH", "/v1/lists/home/entries/3", object{"done": true})
	upload(t, node, "home/entries/1", "a.png", plainPNG(t, 1, 1))
	upload(t, node, "home/entries/1", "large.png", plainPNG(t, 1, 1)+strings.Repeat(" ", 1<<20))
	upload(t, node, "home/entries/1", "b.pdf", "%PDF-1.4")
	b := open(t, node, "/")
	b.waitKept("a.png,large.png,b.pdf|picture")
	b.waitSaved(3)
	const requests = `performance.getEntriesByType("resource").flatMap((r) => /\d\/(comments|attachments\/\d)/.exec(r.name)?.[0] ?? [])`
	b.visit("/")
	upload(t, node, "home/entries/2", "c.png", plainPNG(t, 2, 2))
	b.waitKept("a.png,large.png,b.pdf|c.png|picture|picture")
	waitFor(t, "2/comments,2/attachments/1", func() string { return b.eval(requests) })

	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{
		Source: `Object.defineProperty(NetworkInformation.prototype, "saveData", {value: true})`})
	b.visit("/")
	add(t, node, "home", "Soap")
	say(t, node, "home/entries/4", "Not fetched")
	upload(t, node, "home/entries/2", "d.png", plainPNG(t, 3, 3))
	b.waitKept("a.png,large.png,b.pdf|c.png,d.png|picture|picture")
	call(t, node, "DELETE", "/v1/lists/home/entries/2/comments/1", nil)
	b.waitKept("a.png,large.png,b.pdf|d.png|picture")
	waitFor(t, "2/comments,2/comments", func() string { return b.eval(requests) })
}

// Only the 300 to-dos that changed last are fetched ahead, and pictures only up to 40 MB.
func TestFetchingAheadIsBounded(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addMany(t, node, "home", 302, nil)
	for id := 1; id <= 301; id++ {
		say(t, node, fmt.Sprint("home/entries/", id), fmt.Sprint("On ", id))
	}
	for i := range 42 {
		upload(t, node, "home/entries/302", "a.png", plainPNG(t, 1, 1+i))
	}
	b := open(t, node, "/docs")
	// Each picture claims 1 MB. 300 threads count as 1.3 MB, which leaves room for 38.
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `{
		const parse = JSON.parse;
		JSON.parse = (text) => parse(text.replace(/"size": ?\d+/g, '"size":1000000'));
	}`})
	b.visit("/")
	keys := strings.Replace(commentStoreJS("opened"), "getAll()", "getAllKeys()", 1) // that of a thread ends with the id of its to-do
	kept := func() string {
		return b.eval(keys + `.then((all) => [...[true, false].map((isThread) => all.filter((key) => key.includes("/") === isThread).length), all.some((key) => key.endsWith("/2"))])`)
	}
	waitFor(t, "300,38,false", kept)
	call(t, node, "DELETE", "/v1/lists/home/entries/301/comments/1", nil) // makes room for the next thread
	waitFor(t, "300,38,true", kept)
}
