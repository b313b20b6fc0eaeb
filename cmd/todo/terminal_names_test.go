package main

import (
	"net"
	"os"
	"strings"
	"testing"

	"todod/httpapi/api"
)

func movingNode() *fakeNode {
	return &fakeNode{
		strict: true,
		lists:  []api.List{{Name: "Move"}, {Name: "home"}, {Name: "Car"}, {Name: "CAR"}, {Name: "old"}},
		entries: []api.Entry{
			{List: "Move", ID: 7, Title: "Sell sofa"},
			{List: "Move", ID: 8, Title: "Drive home"},
			{List: "Move", ID: 9, Title: "Sell bike"},
			{List: "old", ID: 1, Title: "Paint fence"},
			{List: "home", ID: 2, Title: "Move bike"},
		},
	}
}

func TestLooseNamesAtTerminal(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("pack.txt", []byte("Pack books\nPack cups\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, try := range []struct{ defaultList, line, sent, shown string }{
		{"", "add move Tape", "POST /v1/lists/Move/entries", ""},
		{"", "add move Tape --yes", "POST /v1/lists/move/entries", ""},
		{"", "add Home office", "", "Which one?"},
		{"", "add car Oil", "", "Which one?"},
		{"", "done move 7", "/Move/entries/7", ""},
		{"", "done move 7 -o json", "/move/entries/7", ""},
		{"", "mv home 2 move", `"Move"`, ""},
		{"", "import move pack.txt", "/Move/import", "due:2030-12-19"},
		{"home", "add move Tape", "", `add "Tape" to Move`},

		{"", "done sofa", "/Move/entries/7", ""},
		{"", "edit sell sofa --priority 1", "/Move/entries/7", ""},
		{"", "done sofa -o json", "", "no to-dos selected"},
		{"", "done bike", "", "2) home 2: Move bike"},
		{"", "done fence", "", `no open to-do matches "fence"`},
		{"", "done home", "/Move/entries/8", ""},
		{"", "done -l home sofa", "", "no open to-do of the list home"},
		{"home", "done sofa", "/Move/entries/7", ""},
		{"home", "done move sofa", "/Move/entries/7", ""},
		{"home", "done move bike", "/home/entries/2", ""},

		{"", "edit Move 7 9 --add-tag ad", `{"op":"patch","list":"Move","id":9,"tags":["ad"]}`, "Continue?"},
		{"", "edit Move 7 9 --add-tag ad -o json", "", "one to-do"},
		{"", "edit Move 7 9 --priority 1 --add-note x", "", "one to-do"},
		{"", "edit Move 7 9", "", "one to-do"},
		{"", "edit Move 7 --date none", `"date":""`, ""},
		{"", "postpone Move 7 friday", `"id":7,"date":`, ""},
		{"", "attach Move 7 --get lease.pdf", "", "'todo show' has the numbers"},
	} {
		n := movingNode()
		screen, _ := runInTerminal(t, n, 120, 24, "y\ny\n", map[string]string{"TODO_LIST": try.defaultList}, strings.Fields(try.line)...)
		sent := strings.Join(n.sent, "\n")
		if !strings.Contains(sent, try.sent) || (sent == "") != (try.sent == "") || !strings.Contains(screen, try.shown) {
			t.Errorf("%+v: sent %q, on the screen %q", try, sent, screen)
		}
	}
}

// A signed-in user's command looks up the list first, so the write begins after todo has given up.
func TestStoppedNodeIsNamedWhenSignedIn(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
	env := map[string]string{"TODO_TOKEN": "secret", "TODO_LIST": "home"}
	screen, code := runInTerminal(t, movingNode(), 120, 24, "", env, "add", "Tape", "--server", l.Addr().String())
	if code != 5 || !strings.Contains(screen, "nothing answers at") {
		t.Errorf("code %d, on the screen %q", code, screen)
	}
}
