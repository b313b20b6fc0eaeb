package browser_test

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"todod/cmd/localnode"
)

// leader returns the leader and the other nodes.
func leader(t testing.TB, nodes []*localnode.Node) (*localnode.Node, []*localnode.Node) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	first, err := localnode.Leader(ctx, nodes...)
	if err != nil {
		t.Fatal(err)
	}
	return first, slices.DeleteFunc(slices.Clone(nodes), func(n *localnode.Node) bool { return n == first })
}

// keepAddingJS makes the page add a to-do every 50 ms, and measures how long each takes until a node has stored it.
const keepAddingJS = `(() => {
	const begun = new Map(), send = window.fetch;
	window.longest = 0;
	window.fetch = async (url, options) => {
		const key = options?.headers?.["Idempotency-Key"];
		if (key && !begun.has(key)) begun.set(key, performance.now());
		const answer = await send(url, options);
		if (key && answer.ok) window.longest = Math.max(window.longest, performance.now() - begun.get(key));
		return answer;
	};
	let n = 0;
	const field = document.querySelector(".add input");
	window.added = () => n;
	window.timer = setInterval(() => {
		field.value = "Number " + ++n;
		field.dispatchEvent(new Event("input"));
		field.form.requestSubmit();
	}, 50);
})()`

// failOver has a page add to-dos while its node fails. It returns all titles, and how many ms the longest write took.
func failOver(t testing.TB, first, other *localnode.Node, b *tab, fail func(*localnode.Node)) (want []string, longest float64) {
	t.Helper()
	add(t, first, "numbers", "Number 0")
	b.followLink("/list/numbers")
	b.waitRows("Number 0")
	b.expectHeldReplies()
	b.eval(keepAddingJS)
	b.wait(`window.added() > 10`)
	fail(first)
	b.wait(`window.added() > 40`)
	b.evalNow(`clearInterval(window.timer)`) // the page is never idle before that
	for i := range 1 + int(number(b.evalNow(`window.added()`))) {
		want = append(want, fmt.Sprint("Number ", i))
	}
	waitFor(t, strings.Join(want, "|"), func() string { return stored(t, other, "numbers", "title") })
	b.waitRows(want...)
	b.followLink("/group")
	b.waitText(".cluster p", "This page moved on to ")
	b.followLink("/list/numbers")
	return want, number(b.eval("window.longest"))
}

// A page whose node is killed or hangs fails over to another one. No to-do is lost or stored twice.
func TestFailover(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(*localnode.Node){
		"killed": (*localnode.Node).Kill,
		"silent": func(n *localnode.Node) { n.Signal(syscall.SIGSTOP) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nodes := start(t, 3)
			first, others := leader(t, nodes)
			b := open(t, first, "/")
			want, longest := failOver(t, first, others[0], b, fail)
			t.Logf("%d added, the longest write took %.0f ms", len(want), longest)

			add(t, others[0], "numbers", "From elsewhere") // the stream has failed over too
			b.waitRows(append(want, "From elsewhere")...)
		})
	}
}

func number(text string) (n float64) {
	_, _ = fmt.Sscan(text, &n)
	return n
}

// Without a majority the lists can be read, and a change waits until it can be stored.
func TestNoMajority(t *testing.T) {
	t.Parallel()
	first, others := leader(t, start(t, 3))
	b := open(t, others[0], "/")
	loseMajority(t, b, others[0], first, others[1])
}

// loseMajority kills nodes until only one is left, and starts the first of them again.
func loseMajority(t *testing.T, b *tab, left *localnode.Node, others ...*localnode.Node) {
	t.Helper()
	add(t, left, "shop", "Milk")
	b.followLink("/list/shop")
	b.waitRows("Milk")
	b.expectHeldReplies() // a node holds a write while it waits for a leader
	for _, node := range others {
		node.Kill()
	}
	b.goToAddField()
	b.write("Bread")
	b.keys("\r")
	b.wait(`document.querySelector('.pending .content[data-note="waits here"]')?.innerText.includes("Bread")`)
	b.waitText(".toast.off.on", "Your lists can be read. Changes wait until 2 of 3 nodes are up.")
	b.saveScreenshot("waits")
	if err := others[0].Start(); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "Milk|Bread", func() string { return stored(t, left, "shop", "title") })
	b.wait(`!document.querySelector(".pending") && !document.querySelector(".toast.off.on")`)
	b.waitRows("Milk", "Bread")
}

// browserTrustingCA starts a browser that trusts the certificate authority of a cluster, as on a device where somebody has installed it.
func browserTrustingCA(t *testing.T, node *localnode.Node) context.Context {
	t.Helper()
	var authority *x509.Certificate
	waitFor(t, "<nil>", func() string { // the cluster makes it when it has a leader
		res, err := http.Get("http://" + node.HTTP + "/ca.pem")
		if err != nil {
			return err.Error()
		}
		defer res.Body.Close()
		text, err := io.ReadAll(res.Body)
		if block, _ := pem.Decode(text); block != nil {
			authority, err = x509.ParseCertificate(block.Bytes)
		} else if err == nil {
			err = fmt.Errorf("/ca.pem is %q", text)
		}
		return fmt.Sprint(err)
	})
	key := sha256.Sum256(authority.RawSubjectPublicKeyInfo)
	profile, err := os.MkdirTemp(filepath.Dir(todod), "profile") // not t.TempDir: child processes may write a moment longer
	if err != nil {
		t.Fatal(err)
	}
	browser, end, err := startBrowser(wholeChromium, profile,
		chromedp.Flag("ignore-certificate-errors-spki-list", base64.StdEncoding.EncodeToString(key[:])))
	t.Cleanup(end)
	if err != nil {
		t.Fatal(err)
	}
	return browser
}

// Failures with accounts and HTTPS, for a user who is not an admin. Offline changes are stored, the page fails over when its node
// dies, and a change waits for a majority.
func TestFailuresOverHTTPS(t *testing.T) {
	t.Parallel()
	useWholeBrowser(t)
	nodes := start(t, 3, func(n *localnode.Node) { n.Args = append(n.Args, "--advertise-http", "https://"+n.HTTP) })
	first, others := leader(t, nodes)
	b := signIn(t, browserTrustingCA(t, first), "https://"+first.HTTP, append([]*localnode.Node{first}, others...))["eve"]
	changeOffline(t, first, b)
	failOver(t, first, others[0], b, (*localnode.Node).Kill)
	loseMajority(t, b, others[0], others[1])
}

// A late response from a former node does not make the page switch back. Two such responses once made it alternate between their
// nodes forever, and each switch broke the stream.
func TestLateResponseDoesNotUndoFailover(t *testing.T) {
	t.Parallel()
	node := start(t, 3)[0]
	b := open(t, node, "/docs")
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `
		const send = fetch;
		window.fetch = async (url, options) => {
			if (url === origin + "/v1/events") throw new TypeError("refused");
			if (url.endsWith("/v1/cluster")) await new Promise(done => setTimeout(done, 300));
			window.lastRequest = performance.now();
			return send(url, options);
		}`})
	b.visit("/group")
	b.wait(`document.querySelector(".cluster p")?.textContent.includes("moved on") && performance.now() - lastRequest > 1000`)
	b.followLink("/")
	add(t, node, "home", "Milk today")
	b.waitRows("Milk")
}
