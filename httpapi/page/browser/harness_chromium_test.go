package browser_test

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// The headless shell is Chromium without its own window. It needs less CPU, but shows no notifications.
const (
	wholeChromium = "chromium"
	headlessShell = "chromium-headless-shell"
)

func runsBenchmarks() bool { return flag.Lookup("test.bench").Value.String() != "" }

// usualChromium returns the program of the shared browser. Benchmarks, pictures and late replies get what users run.
func usualChromium() string {
	if runsBenchmarks() || os.Getenv("PICTURES") != "" || lateLimit > 0 {
		return wholeChromium
	}
	if _, err := exec.LookPath(headlessShell); err != nil {
		return wholeChromium
	}
	return headlessShell
}

var (
	wholeBrowserTests sync.Map // the names of the tests that have called useWholeBrowser
	endWholeBrowser   = func() {}
)

// wholeBrowser starts the whole Chromium when the first test needs it.
var wholeBrowser = sync.OnceValues(func() (whole context.Context, err error) {
	if usualChromium() == wholeChromium {
		return browser, nil
	}
	whole, endWholeBrowser, err = startBrowser(wholeChromium, filepath.Join(filepath.Dir(todod), "whole"))
	return whole, err
})

// useWholeBrowser lets a top-level test and its subtests open their tabs in the whole Chromium.
func useWholeBrowser(t *testing.T) { wholeBrowserTests.Store(t.Name(), true) }

func usesWholeBrowser(t testing.TB) bool {
	name, _, _ := strings.Cut(t.Name(), "/")
	_, found := wholeBrowserTests.Load(name)
	return found
}

// requireWholeBrowser fails a test that would check less in the headless shell.
func requireWholeBrowser(t testing.TB) {
	t.Helper()
	if !usesWholeBrowser(t) && !runsBenchmarks() {
		t.Fatal("the headless shell shows no notification and hides no tab: begin this test with useWholeBrowser(t)")
	}
}

// parentFor replaces the shared browser with the whole Chromium, if the test has asked for that.
func parentFor(t testing.TB, parent context.Context) context.Context {
	t.Helper()
	if parent != browser || !usesWholeBrowser(t) {
		return parent
	}
	whole, err := wholeBrowser()
	if err != nil {
		t.Fatal("start chromium:", err)
	}
	return whole
}

// unusedFeatures are parts of Chromium's own window, and processes that it starts in advance. They cost more CPU than most tests.
const unusedFeatures = "Translate,WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,InitialWebUI,WebUIReloadButton," +
	"PreloadTopChromeWebUI,SpareRendererForSitePerProcess"

// cpuSavingFlags returns the flags that make short tests cheaper. Benchmarks get none, so they measure what users run.
func cpuSavingFlags() []chromedp.ExecAllocatorOption {
	if runsBenchmarks() {
		return nil
	}
	return []chromedp.ExecAllocatorOption{
		chromedp.Flag("in-process-gpu", true),
		chromedp.Flag("enable-features", "NetworkServiceInProcess2"),
		chromedp.Flag("js-flags", "--no-maglev --no-turbofan"), // a page closes before optimised code pays off
	}
}

// startBrowser starts a Chromium that keeps its files in a folder.
func startBrowser(program, dir string, more ...chromedp.ExecAllocatorOption) (browser context.Context, end func(), err error) {
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(program), chromedp.NoSandbox, chromedp.UserDataDir(dir),
		chromedp.Flag("disable-dev-shm-usage", true), chromedp.Flag("accept-lang", "en-GB"), chromedp.WSURLReadTimeout(time.Minute),
		chromedp.Flag("disable-gpu", true), chromedp.Flag("disable-software-rasterizer", true), // an emulated GPU only costs CPU
		chromedp.Flag("disable-smooth-scrolling", true), // the browser drops keys while it animates a scroll
		chromedp.Flag("disable-features", unusedFeatures), chromedp.Env("TZ="+zone.String(), "LANGUAGE=en_GB"))
	options = append(options, cpuSavingFlags()...)
	allocator, cancel := chromedp.NewExecAllocator(context.Background(), append(options, more...)...)
	browser, endBrowser := chromedp.NewContext(allocator)
	return browser, func() { endBrowser(); cancel() }, chromedp.Do(browser)
}
