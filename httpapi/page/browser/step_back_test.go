package browser_test

import "github.com/chromedp/cdproto/page"

// watchStepsBackJS sets window.isGoingBack from a call of history.go until the browser has carried it out.
const watchStepsBackJS = `{
	const go = history.go.bind(history);
	history.go = (steps) => {
		window.isGoingBack = true;
		go(steps);
	};
	for (const type of ["popstate", "pagehide"]) {
		addEventListener(type, () => delete window.isGoingBack);
	}
}`

// watchStepsBack prepares a new tab for waitStepBack.
func (b *tab) watchStepsBack() {
	b.t.Helper()
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: watchStepsBackJS})
}

// waitStepBack waits until the page has removed a closed sheet or to-do from the history.
// It does that with an asynchronous step back, which would cancel or undo the loading of another address.
func (b *tab) waitStepBack() {
	b.t.Helper()
	b.wait(`document.hidden || !document.querySelector("dialog.drawer:not([open])")`) // a hidden page gets no close event
	b.wait(`!window.isGoingBack`)
}
