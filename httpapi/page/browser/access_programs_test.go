package browser_test

import (
	"fmt"
	"strings"
	"testing"
)

// A program can only be removed under People, and is offered as no assignee.
func TestProgramIsNoPerson(t *testing.T) {
	t.Parallel()
	ann := withAccounts(t, start(t, 1))["ann"]
	ann.send("POST", "/v1/programs", `{"name":"billing"}`)
	ann.send("POST", "/v1/lists/app/entries", `{"title":"Pay"}`)
	ann.send("PUT", "/v1/lists/app/shares/billing", `{"may":"write"}`)
	ann.send("PUT", "/v1/lists/app/shares/eve", `{"may":"write"}`)

	ann.visit("/settings/people")
	ann.waitText(".people", "billing · program")
	const actions = `[...document.querySelectorAll('[aria-label$=": billing"]')].map((b) => b.textContent).join()`
	if got := ann.eval(actions); got != "Remove" {
		t.Errorf("a program has the actions %q, want only Remove", got)
	}

	ann.visit("/list/app")
	ann.waitRows("Pay")
	ann.eval(fmt.Sprintf(`document.querySelector(%q).focus()`, boxOf("Pay")))
	ann.wait(`document.querySelectorAll(".list-tools .avs > *").length === 2`) // the shares are known
	ann.keys("@")
	ann.waitText("dialog", "Eve")
	if offered := ann.text("dialog"); strings.Contains(offered, "Billing") {
		t.Errorf("the choice of an assignee has the program: %s", offered)
	}
}
