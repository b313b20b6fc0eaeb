package format

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"todod/httpapi/internal/intake"
	"todod/server/calendar/due"
)

func TestParentsNamedByTitle(t *testing.T) {
	for _, c := range []struct {
		file, want string
		guesses    int
	}{
		{"Task,Parent\nClean,\nKitchen,Clean\nClean,\nBath,Clean", "3<2 5<4", 2},
		{"Task,Project,Parent\nPlan,Rome,\nHotel,Rome,Plan\nPlan,Oslo,\nTrain,Oslo,Plan\nMap,Rome,Plan", "3<2 5<4 6<2", 0},
		{"Task,Project,Parent\nPlan,Rome,\nTrain,Oslo,Plan\nPlan,Oslo,", "3<4", 0},
		{"Task,Parent\nClean,Clean\nClean,", "2<3", 0},
	} {
		got := importIn(c.file, "all")
		var pairs []string
		for _, e := range got.entries {
			if i := slices.IndexFunc(got.entries, func(p *Entry) bool { return p.ID == e.Parent }); i >= 0 {
				pairs = append(pairs, fmt.Sprint(e.Line, "<", got.entries[i].Line))
			}
		}
		if strings.Join(pairs, " ") != c.want || strings.Count(got.report, "guessed") != c.guesses {
			t.Errorf("%q: got %v | %s, want %s", c.file, pairs, got.report, c.want)
		}
	}
	checkExamples(t, []example{
		{"Name,Projects,Parent task\nMove,Flat,\nPack,,Move\nBooks,,Pack", "all", "Flat: Move / Flat: Pack ^Move / Flat: Books ^Pack", ""},
		{"Name,Projects,Parent task\nBooks,,Pack\nPack,,Move\nMove,Flat,", "all", "Flat: Books ^Pack / Flat: Pack ^Move / Flat: Move", ""},
		{"Name,Projects,Parent task\nMove,Flat,\nPack,Garden,Move", "all", "Flat: Move / Flat: Pack ^Move #Garden", "guessed"},
	})
}

func TestMarkdownOfObsidian(t *testing.T) {
	checkExamples(t, []example{
		{"- [ ] Bins 🔁 every week 📅 2031-03-04 ⏫ #home", "", "Bins (2) 2031-03-04 FREQ=WEEKLY #home", ""},
		{"- [ ] Water 🔁 every 3 days when done 🛫 2031-03-01 📅 2031-03-04 🔽", "", "Water (8) 2031-03-04 FREQ=DAILY;INTERVAL=3 from done start 2031-03-01", ""},
		{"- [ ] Bins 🔁 every\u00a0week 📅\u00a02031-03-04", "", "Bins 2031-03-04 FREQ=WEEKLY", ""},
		{"- [x] Tax ➕ 2026-01-01 🔁 every year ⏳ 2026-03-04 ✅ 2026-03-05 🔼", "", "x Tax (5) 2026-03-04", ""},
		{"- [ ] A [due:: 2031-03-04] [priority:: highest]\n- [ ] B due:2031-03-05", "", "A (1) 2031-03-04 / B 2031-03-05", ""},
		{"- [ ] A 🔁 every blue moon 📅 2031-03-04", "", `A 2031-03-04 "Repeat: every blue moon"`, "not understood"},
		{"- [ ] A 📅 2031-02-30", "", "A 📅 2031-02-30", "stays in the title"},
		{"- [ ] Fix #123 for #home ✅", "", "Fix #123 for #home ✅", ""},
		{"- [-] Vet\n- [>] Tax\n- [!] Fee\n- [?] Call", "", "x Vet / Tax / Fee / Call", `cancelled.*\[>\].*\[!\].*\[\?\]`},
		{"<!--\n- [ ] Example\n-->\n<!-- x -->\n- [ ] Real", "", "Real", "comment.*Example"},
		{"%%\n- [ ] Hidden\n%%\n%% x %%\n- [ ] Real", "", "Real", "comment.*Hidden"},
		{"- [ ] A\n\n> [!todo]\n> - [ ] B\n>   - [ ] C\n>     soon\n- [ ] D\n  > quoted", "", `A / B / C ^B ">     soon" / D "> quoted"`, "todo.*is no to-do"},
		{"- [ ] Tyres 🔁 every year 🛫 2031-03-01", "", "Tyres 2031-03-01 FREQ=YEARLY start 2031-03-01", ""},
		{"- [ ] A 🛫 2031-03-01 ⏳ 2031-03-02 📅 2031-03-04", "", `A 2031-03-04 start 2031-03-01 "Scheduled: 2031-03-02"`, "has no place beside"},
	})
}

func TestOtherFormatsAreRefusedByName(t *testing.T) {
	checkExamples(t, []example{
		{"* TODO Vet\n  DEADLINE: <2031-03-04 Tue>\n  - [ ] Find the carrier\n* DONE Tax", "", "", "org-mode"},
		{"* TODO Vet\n* DONE Tax", "", "", "org-mode"},
		{"todod backup 1\n{\"version\":9}\n\x01\xff\xfe", "", "", "is a backup.*todod restore"},
		{"* Home\n** TODO Vet", "", "", "org-mode"},
		{"# Notes\n* TODO later\n- [ ] Vet", "", "Vet #Notes", "no to-do"},
		{"Home:\n - Vet @done", "", "", "TaskPaper"},
		{"Home:\n\t- Vet", "", "", "TaskPaper"},
		{"- Vet @today\n- Tax @done", "", "", "TaskPaper"},
		{"* Home\n* TODO Vet", "", "", "org-mode"},
		{`[{"content":"Vet","priority":4,"is_completed":false,"due":{"date":"2031-03-04"}},{"content":"Tax","priority":1,"is_completed":false}]`, "", "", "Todoist's API"},
		{`{"results":[{"id":"1","project_id":"2","content":"Vet","priority":4}]}`, "", "", "Todoist's API"},
	})
}

func TestValuesOfTables(t *testing.T) {
	const todoist = "TYPE,CONTENT,DATE\ntask,A,"
	checkExamples(t, []example{
		{"Task,Done\nVet,Done ❌\nTax,Done?", "", "Vet / Tax", `Done ❌.*Done\?`},
		{"Task,Due,Completed on\nVet,1/1/4501,1/1/4501\nTax,1899-12-30,", "", "Vet / Tax", ""},
		{"Name,Projects\nPaint,\"Flat,Garden\"", "all", "Flat: Paint #Garden", ""},
		{"Name,Project\nPaint,\"Home, sweet\"", "all", "Home, sweet: Paint", ""},
		{"Task,Priority\nA,Highest\nB,High\nC,Medium\nD,Low\nE,Lowest", "", "A (1) / B (2) / C (5) / D (8) / E (9)", ""},
		{"Task,Priority\nA,High\nB,Low", "", "A (1) / B (9)", ""},
		{"Task,Priority\nA,A\nB,c", "", "A (1) / B (3)", ""},
		{"Task,Priority\nA,P1\nB,P0", "", "A (2) / B (1)", ""},
		{"Summary,Status,Resolution,Status Category\nRoof,Shipped,Done,Done\nDoor,Closed for review,,In Progress", "", "x Roof / Door", `"Status"`},
		{"Task Name,Priority,Checklist Items\nPack,Important,Socks;Hat", "", "Pack (2) / Socks ^Pack / Hat ^Pack", ""},
		{"Name,Abschnitt/Spalte,Projekte\nDach,Außen,Haus", "all", "Haus: Dach #Außen", ""},
		{todoist + "every 12 hours\ntask,B,ogni lunedì", "", `A "Date: every 12 hours" / B "Date: ogni lunedì"`, "notes have"},
		{"Title,Due Date,Repeat\nA,2031-03-04,FREQ=WEEKLY;INTERVAL=1;TT_SKIP=HOLIDAY", "", `A 2031-03-04 FREQ=WEEKLY "Repeat: TT_SKIP=HOLIDAY"`, "TT_SKIP"},
		{"Task,Date,Start,End\nVet,2031-03-04,09:00,10:00", "", "Vet 2031-03-04 09:00", `"End"`},
		{"Task,Date,Time,Repeat\nVet,2031-03-04,9.30,Bi-weekly", "", "Vet 2031-03-04 09:30 FREQ=WEEKLY;INTERVAL=2", ""},
		{`[{"title":"Trip","subtasks":[{"title":"Pack","subtasks":[{"title":"Hat","done":true}]},{"title":"Book"}]},{"title":"Tax","subtasks":[]}]`, "",
			"Trip / Pack ^Trip / x Hat ^Pack / Book ^Trip / Tax", ""},
		{"Task,Done,Date,Repeat,Completed at\nBins,no,2031-03-04,weekly,2026-01-05", "", "Bins 2031-03-04 FREQ=WEEKLY", ""},
		{zipOf("Plan.csv", "Task\nRoof", "Lists.csv", "Status,Priority,Name\nOpen,High,Ann\nDone,Low,Bob"), "all", "Plan: Roof / Lists: Ann (1) / x Lists: Bob (9)", "Lists.csv.*drop-down"},
		{zipOf("Plan.csv", "Task\nRoof", "a.png", "", "b.png", "", "c.md", "A page.", "d.md", "A page."), "all", "Plan: Roof", `^line 1: 4 files[^\n]*\n$`},
	})
}

// Values that earlier releases did not read must not change the derived UID, or a second import would double the to-do.
func TestNewlyReadValuesKeepTheUID(t *testing.T) {
	for file, was := range map[string][2]string{
		"Task,Date,Start\nVet,2031-03-04,09:00": {"Vet", "2031-03-04"},
		"Task,Date,Time\nVet,2031-03-04,9.30":   {"Vet", "2031-03-04"},
		"Task,Due\nVet,1/1/4501":                {"Vet", "4501-01-01"},
		"Task,Due\nVet,tomorrow":                {"Vet", "2026-12-26"},
		"- [ ] Vet 📅 2031-03-04":                {"Vet 📅 2031-03-04", ""},
	} {
		e, want := importIn(file).entries[0], nthUID(1, intake.Digest(was[0], was[1], ""))
		if got := (&Namer{Taken: func(string) bool { return false }}).UID(e); got != want && e.FormerUID(1) != want {
			t.Errorf("%q has the UID %s, want %s", file, got, want)
		}
	}
}

func TestDayOfCompletionStaysInEveryZone(t *testing.T) {
	for file, format := range map[string]string{"- [x] Visa ✅ 2026-12-01": "", "Task,Completed on\nVisa,2026-12-01": "", "x 2026-12-01 Visa": Todo} {
		for _, name := range []string{"America/Los_Angeles", "Europe/Berlin", "Pacific/Auckland"} {
			zone, _ := due.Zone(name)
			// An export as todo.txt writes the day in UTC.
			if at := *importIn(file, name, format).entries[0].Completed; wallAt(at, zone).date != "2026-12-01" || day(at) != "2026-12-01" {
				t.Errorf("%q in %s: completed at %v", file, name, at)
			}
		}
	}
}

func TestEveryCSVGuardsFormulas(t *testing.T) {
	for _, title := range []string{"=cmd", "＝cmd", "＋cmd", "＠cmd", " －cmd"} {
		e := &Entry{}
		e.Title = title
		for _, name := range []string{CSV, Todoist} {
			file := encode(t, Find(name), []*Entry{e})
			if !strings.Contains(file, "'"+title) || strings.TrimSpace(importIn(file).entries[0].Title) != strings.TrimSpace(title) {
				t.Errorf("%q as %s: %s", title, name, file)
			}
		}
	}
}

// TickTick counts reminders from the start of a task, and todod from its due time.
func TestRemindersOfTickTickCountFromTheStart(t *testing.T) {
	const head = "Title,Start Date,Due Date,Reminder,Timezone,Is All Day\nA,"
	checkExamples(t, []example{
		{head + "2031-03-04T08:00:00+0000,2031-03-04T10:00:00+0000,-PT30M,Europe/Berlin,false", "", "A 2031-03-04 11:00 Europe/Berlin !-PT2H30M", "start"},
		{head + "2031-03-03T23:00:00+0000,2031-03-06T23:00:00+0000,P0DT9H0M0S,Europe/Berlin,true", "", "A 2031-03-07 start 2031-03-04 !-P2DT15H", ""},
		{head + ",2031-03-04T10:00:00+0000,-PT30M,Europe/Berlin,false", "", "A 2031-03-04 11:00 Europe/Berlin !-PT30M", ""},
	})
}

func TestReportOmitsValuesThatLoseNothing(t *testing.T) {
	for file, key := range map[string]string{
		`{"shortLink":"a","cards":[{"name":"A","due":null,"dueReminder":-1},{"name":"B","due":"2031-03-04T08:00:00Z","dueReminder":-1}]}`: "dueReminder",
		`[{"title":"P","tasks":[{"title":"A","start_date":"2031-03-04T08:00:00Z","reminders":[` +
			`{"reminder":"2031-03-04T07:00:00Z","relative_period":-3600,"relative_to":"start_date"}]}]}]`: "relative_",
		`[{"title":"A","dueDateTime":{"dateTime":"2031-03-04T00:00:00"},"recurrence":{"pattern":{"type":"daily","firstDayOfWeek":"sunday"}}}]`: "firstDayOfWeek",
	} {
		if got := importIn(file); len(got.entries) == 0 || strings.Contains(got.report, key) {
			t.Errorf("want to-dos, and no remark on %s: %s | %s", key, got.todos, got.report)
		}
	}
}
