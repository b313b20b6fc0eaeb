package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

func TestParseIDs(t *testing.T) {
	for in, want := range map[string]string{
		"1": "[1]", "1 2": "[1 2]", "3-5": "[3 4 5]", "1,3-4 7": "[1 3 4 7]", "2 1-3": "[2 1 3]", "18446744073709551615": "[18446744073709551615]",
		"0": "", "": "", "a": "", "5-3": "", "1-": "", "-1": "", "1--2": "", "1-1000": "ok", "1-1001": "", "1-500 501-1000": "ok", "1-500 501-1001": "",
		"18446744073709551616": "", "1-18446744073709551615": "", "+1": "", "1.5": "",
	} {
		ids, err := parseIDs(strings.Split(in, " "))
		got := fmt.Sprint(ids)
		if err != nil {
			got = ""
			if cli.Code(err) != cli.Usage {
				t.Errorf("%q: %v has the code %d", in, err, cli.Code(err))
			}
		}
		if got != want && (want != "ok" || got == "") {
			t.Errorf("%q: %s, %v, want %s", in, got, err, want)
		}
	}
}

func TestParseSetting(t *testing.T) {
	for in, want := range map[string]string{
		"": "=", "  # list": "=", `list = "bob"`: "list=bob", `list="bob"#x`: "list=bob", ` list = "b\"o\\b" # x `: `list=b"o\b`, `list = ""`: "list=",
		`list = 'bob'`: "list=bob", `list = bob`: "", "list = `bob`": "", `list`: "", `colour = "red"`: "", `list = "bob" x`: "", `list = "a/b/c"`: "", `list = "bob`: "",
		`timeout = "10s"`: "timeout=10s", `timeout = "0s"`: "", `view = "tree"`: "view=tree", `view = "wide"`: "", `server = "a:1,b:2"`: "server=a:1,b:2", `server = "a"`: "",
	} {
		name, value, err := parseSetting(in)
		got := name + "=" + value
		if err != nil {
			got = ""
		}
		if got != want {
			t.Errorf("%q: %q, %v, want %q", in, got, err, want)
		}
	}
}

// The config path follows the XDG specification, which ignores relative paths.
func TestConfigFile(t *testing.T) {
	for _, try := range []struct{ config, xdg, home, want string }{
		{"", "", "/home/bob", "/home/bob/.config/todo/config.toml"},
		{"", "/x", "/home/bob", "/x/todo/config.toml"},
		{"", "x", "/home/bob", "/home/bob/.config/todo/config.toml"},
		{"mine", "/x", "/home/bob", "mine"},
		{"", "", "", ""},
	} {
		env := map[string]string{"TODO_CONFIG": try.config, "XDG_CONFIG_HOME": try.xdg, "HOME": try.home}
		if got := configFile(func(name string) string { return env[name] }); got != try.want {
			t.Errorf("the config file for %+v is %q, want %q", try, got, try.want)
		}
	}
}

func FuzzSetting(f *testing.F) {
	for _, line := range []string{`list = "bob" # x`, `list = "a\u0000"`, "timeout = '1s'"} {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		name, value, err := parseSetting(line)
		if err != nil || name == "" || strings.ContainsAny(line, "\n\r") || !utf8.ValidString(value) {
			return
		}
		// A parsed setting survives a round trip.
		c := config{file: filepath.Join(t.TempDir(), "config.toml")}
		if err := os.WriteFile(c.file, []byte("# mine\n"+line+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := c.set(name, value, false); err != nil {
			t.Fatal(err)
		}
		back, err := loadConfig(c.file)
		if err != nil || back.values[name] != value || len(back.values) != 1 {
			t.Errorf("the line %q was loaded as %v, %v; want only %s = %q", line, back.values, err, name, value)
		}
	})
}

// Unedited text changes nothing, and every field can be changed through the text.
func TestEntryText(t *testing.T) {
	a := &app{env: func(string) string { return "" }, now: func() time.Time { return time.Date(2018, 12, 12, 10, 0, 0, 0, time.UTC) }}
	whole := api.Entry{ID: 1, Title: " Dentist: now ", Date: "2018-12-19", Done: true, More: api.More{Time: "09:00", TZ: "Europe/Berlin", Priority: 3, Tags: []string{"a", "b c"},
		Parent: 7, Repeat: "FREQ=DAILY", RepeatFrom: "done", Remind: []string{"-PT1H", "-PT5M"}, UID: "u", Notes: "one\n# two\n\nTitle: three\n"}}
	for _, e := range []api.Entry{whole, {ID: 2, Title: "Milk"}} {
		for _, text := range []string{entryText(e), strings.ReplaceAll(entryText(e), "\n", "\r\n"), "", "\n# a remark\n"} {
			if p, err := a.readEntry(e, text, typedSchedule{}); err != nil || !isEmptyPatch(p) {
				t.Errorf("%q changed %+v: %v", text, p, err)
			}
		}
	}
	p, err := a.readEntry(whole, entryText(api.Entry{Title: "Milk"}), typedSchedule{})
	if err != nil {
		t.Fatal(err)
	}
	e := withPatch(api.NewEntry{Title: "x", Date: "x", Done: true, More: api.More{Time: "x", TZ: "x", Priority: 1, Parent: 1, Repeat: "x", Remind: []string{"x"}, UID: "x", Notes: "x"}}, p)
	if got := fmt.Sprintf("%+v", e); got != fmt.Sprintf("%+v", api.NewEntry{Title: "Milk", More: api.More{RepeatFrom: "due", Remind: []string{}}}) {
		t.Errorf("left %s", got)
	}
	p, err = a.readEntry(whole, "date: tomorrow\ntime: 9pm\nrepeat: every 2 weeks\ntags: #x, y\n"+notesBelow+"\n\n", typedSchedule{})
	if err != nil || *p.Date != "2018-12-13" || *p.Time != "21:00" || *p.Repeat != "FREQ=WEEKLY;INTERVAL=2" || *p.RepeatFrom != "due" || fmt.Sprint(*p.Tags) != "[x y]" || *p.Notes != "" || p.Title != nil {
		t.Errorf("English: %+v, %v", p, err)
	}
	for text, want := range map[string]string{
		"Colour: red": "line 1 is not a field", "Title Milk": "line 1 is not a field", "\nDone: perhaps": "line 2: done: must be yes or no", "Priority: 10": "priority: must be",
		"Priority: -1": "priority: must be", "Below: x": "below: must be",
	} {
		if _, err := a.readEntry(whole, text, typedSchedule{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

func FuzzReadEntry(f *testing.F) {
	f.Add("Title: Milk\nDone: yes\nTags: a, b\n" + notesBelow + "\nnotes\n")
	f.Add("Title: Milk " + notesBelow)
	f.Add("Remind: -PT1H,\nBelow: 99999999999999999999\nRepeat: every day\n")
	a := &app{env: func(string) string { return "" }, now: func() time.Time { return time.Date(2018, 12, 12, 10, 0, 0, 0, time.UTC) }}
	f.Fuzz(func(t *testing.T, text string) {
		e := api.Entry{Title: "Dentist", Date: "2018-12-19"}
		p, err := a.readEntry(e, text, typedSchedule{})
		if err != nil {
			return
		}
		// After the patch is applied, the entry's text yields an empty patch.
		n := withPatch(api.NewEntry{Title: e.Title, Date: e.Date}, p)
		after := api.Entry{Title: n.Title, Date: n.Date, Done: n.Done, More: n.More}
		if again, err := a.readEntry(after, entryText(after), typedSchedule{}); err != nil && !strings.ContainsAny(text, "\r\n") || err == nil && !isEmptyPatch(again) && !strings.Contains(n.Notes, "\r") {
			t.Errorf("%q: %+v then %+v, %v", text, p, again, err)
		}
	})
}

func TestZoneSuggestions(t *testing.T) {
	folder := fstest.MapFS{"Europe/Berlin": {}, "Europe/London": {}, "America/New_York": {}, "America/Sao_Paulo": {}, "posix/Europe/Berlin": {}}
	for name, want := range map[string]string{
		"Europe/Berlin": "", "UTC": "", "Europe/Berln": "did you mean Europe/Berlin?", "berlin": "did you mean Europe/Berlin?", "New York": "did you mean America/New_York?",
		"São Paulo": "did you mean America/Sao_Paulo?", "Mars/Olympus": "zones have names like Europe/Berlin", "": "",
	} {
		if err := checkZone(name, folder); fmt.Sprint(err) != "<nil>" && !strings.Contains(err.Error(), want) || (err == nil) != (want == "") {
			t.Errorf("%q: %v, want %q", name, err, want)
		}
	}
}

func TestDateOrder(t *testing.T) {
	for _, try := range []struct{ set, all, time, lang, want string }{
		{"", "", "", "", ""}, {"", "C.UTF-8", "de_DE.UTF-8", "", ""}, {"", "POSIX", "", "", ""}, {"", "", "de_DE.UTF-8", "en_US.UTF-8", "dmy"},
		{"", "", "", "en_US.UTF-8", "mdy"}, {"dmy", "", "", "en_US", "dmy"}, {"", "", "ja_JP", "", "ymd"}, {"", "", "en_GB", "", "dmy"}, {"", "", "en_CA", "", ""},
	} {
		env := map[string]string{"TODO_DATE_ORDER": try.set, "LC_ALL": try.all, "LC_TIME": try.time, "LANG": try.lang}
		if got := dateOrder(func(name string) string { return env[name] }); got != try.want {
			t.Errorf("the date order for %+v is %q, want %q", try, got, try.want)
		}
	}
}

func TestASelectionMayBeginEarlierThisWeek(t *testing.T) {
	sunday := time.Date(2026, 12, 27, 12, 0, 0, 0, time.UTC)
	a := &app{env: func(string) string { return "" }, now: func() time.Time { return sunday }}
	for from, want := range map[string]string{"monday this week": "2026-12-21", "this weekend": "2026-12-26", "3d": "2026-12-30"} {
		sel := selection{query: api.EntriesQuery{From: from}}
		if err := a.completeQuery(&cobra.Command{}, &sel); err != nil || sel.query.From != want {
			t.Errorf("--from %q is %q, want %s: %v", from, sel.query.From, want, err)
		}
	}
}

func TestAToDoMayBeDoneEarlierThisWeek(t *testing.T) {
	thursday := time.Date(2026, 12, 24, 19, 0, 0, 0, time.UTC)
	a := &app{env: func(string) string { return "" }, now: func() time.Time { return thursday }}
	for text, want := range map[string]string{"monday this week": "2026-12-21 23:59:00", "today at 6": "2026-12-24 18:00:00"} {
		if at, err := a.parseDoneAt(text); err != nil || at.Format(time.DateTime) != want {
			t.Errorf("--at %q is %v, want %s: %v", text, at, want, err)
		}
	}
}
