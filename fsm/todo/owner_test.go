package todo

import (
	"strings"
	"testing"
)

// PersonName trims a name and returns it in lower case and NFC. A second call changes nothing.
func TestPersonName(t *testing.T) {
	for name, want := range map[string]string{
		"ann": "ann", " ANN ": "ann", "J\u00d6RG": "j\u00f6rg", "jo\u0308rg": "j\u00f6rg", "\u0130": "i",
		"ann@example.org": "ann@example.org", strings.Repeat("x", MaxPersonName): strings.Repeat("x", MaxPersonName),

		// These names are refused.
		"": "", "  ": "", "a b": "", "a/b": "", "a:b": "", "a\tb": "", "a\u00a0b": "", "..": "", "Root": "", "\xff": "",
		strings.Repeat("x", MaxPersonName+1): "", strings.Repeat("x", 1000): "",
	} {
		got, err := PersonName(name)
		wantAccepted := want != ""
		if got != want || (err == nil) != wantAccepted {
			t.Errorf("%q: got %q, %v, want %q", name, got, err, want)
		}
		if again, err := PersonName(got); wantAccepted && (again != got || err != nil) {
			t.Errorf("%q: got %q, %v, want it unchanged", got, again, err)
		}
	}
}

// OWNER/NAME is valid only with accounts, and never as a new name.
func TestOwnerQualifiedListNames(t *testing.T) {
	for _, c := range []struct {
		op       Op
		accounts bool
		want     string // List and To after the check, with a space between them; "" if the command is refused
	}{
		{Op{Kind: Delete, List: "ann/a", ID: 1}, false, ""},
		{Op{Kind: Delete, List: "ann/a", ID: 1}, true, "ann/a "},
		{Op{Kind: Delete, List: "ANN/A", ID: 1}, true, "ann/A "},
		{Op{Kind: Delete, List: "/a", ID: 1}, true, ""},
		{Op{Kind: Delete, List: "ann/", ID: 1}, true, ""},
		{Op{Kind: Delete, List: "ann/a/b", ID: 1}, true, ""},
		{Op{Kind: Move, List: "a", ID: 1, To: "ann/b"}, true, "a ann/b"},
		{Op{Kind: Move, List: "a", ID: 1, To: "ann/b"}, false, ""},
		{Op{Kind: PatchList, List: "ann/a", To: "b"}, true, "ann/a b"},
		{Op{Kind: PatchList, List: "ann/a", To: "ann/b"}, true, ""},
		{Op{Kind: Share, List: "a", To: "Eve", May: Read}, true, "a eve"},
		{Op{Kind: Share, List: "a", To: "", May: Read}, true, ""},
	} {
		cmd := Command{Ops: []Op{c.op}, Accounts: c.accounts}
		err := cmd.Check()
		got := ""
		if err == nil {
			got = cmd.Ops[0].List + " " + cmd.Ops[0].To
		}
		if got != c.want {
			t.Errorf("%+v: got %q, %v, want %q", c.op, got, err, c.want)
		}
	}
}
