package format

import (
	"strings"
	"testing"
	"time"
)

// These tests are about values that an import could overlook. Each gets its field or a remark.

func TestTaskwarriorScheduledAndUntil(t *testing.T) {
	const weekly = `"due":"20261206T230000Z","recur":"weekly"`
	for attributes, want := range map[string]string{
		`"scheduled":"20270108T230000Z"`:                                                    "2027-01-09 x",
		`"scheduled":"20270109T090000Z"`:                                                    "2027-01-09 10:00 Europe/Berlin x",
		`"scheduled":"20270108T230000Z","due":"20270119T230000Z"`:                           "2027-01-20 start 2027-01-09 x",
		`"scheduled":"20270108T230000Z","due":"20270119T230000Z","wait":"20270101T230000Z"`: "scheduled 2027-01-09 has no effect",
		`"scheduled":"soon"`:                                                                `scheduled "soon" was left out`,
		weekly + `,"until":"20270119T230000Z"`:                                              "2026-12-07 FREQ=WEEKLY;UNTIL=20270120 x",
		`"due":"20261207T170000Z","recur":"weekly","until":"20270117T230000Z"`:              "FREQ=WEEKLY;UNTIL=20270117 x", // the 18th at midnight
		`"until":"20270119T230000Z"`:                                                        "until 2027-01-20 has no effect",
	} {
		if got := importIn(`[{"uuid":"a","status":"pending","description":"A",` + attributes + `}]`); !strings.Contains(got.todos+got.report, want) {
			t.Errorf("%s\ngot  %s | %s\nwant %s", attributes, got.todos, got.report, want)
		}
	}
}

func TestTrelloChecklistsAndMissingComments(t *testing.T) {
	const passport = `"idCard":"c","checkItems":[{"name":"Passport","state":"incomplete"}]}`
	board := func(card, rest string) string {
		return `{"shortLink":"s","name":"B","lists":[],"cards":[{"id":"c","name":"Trip"` + card + `}],` + rest + `}`
	}
	const comment = `"actions":[{"type":"commentCard","data":{"text":"Soon","card":{"id":"c"}}}]`
	checkExamples(t, []example{
		{board(`,"badges":{"comments":3}`, comment), "", `Trip comment "Soon"`, `2 of the comments of "Trip" are not in the file.*2 of them, on 1 of the cards`},
		{board("", `"checklists":[{"name":"Ann",`+passport+`,{"name":"Bob",`+passport+`]`), "", "Trip / Ann: Passport ^Trip / Bob: Passport ^Trip", "shortLink"},
		{board(`,"closed":true`, `"checklists":[{"name":"Checklist",`+passport+`]`), "", "x Trip / x Passport ^Trip", "archived"},
	})
	if got := importIn(board(`,"badges":{"comments":1}`, comment)); strings.Contains(got.report, "in the file") {
		t.Errorf("no comment is missing: %s", got.report)
	}
}

func TestTodoistRepeatWithoutADay(t *testing.T) {
	for words, guessed := range map[string]bool{
		"every year": true, "every 3 months": true, "every other week": true, "every week": true, "every other monday": true, "every! 2 days": true, "jedes Jahr": true,
		"every day": false, "every day at 9": false, "every monday": false, "every weekday": false, "every 15": false, "every 4 March": false, "every last day": false,
		"every year starting 2027-03-04": false, "every 2 weeks starting 2026-01-05": false,
	} {
		got := importIn("TYPE,CONTENT,DATE\ntask,Boiler," + words + "\n")
		if strings.Contains(got.report, "has no date and begins on") != guessed || !strings.Contains(got.todos, "FREQ") {
			t.Errorf("%s gave %s with the report %q; want a rule, and a remark on a guessed date: %v",
				words, got.todos, got.report, guessed)
		}
	}
}

func TestKanbanCards(t *testing.T) {
	checkExamples(t, []example{
		{"- [ ] Vet @{2027-03-04} @@{10:30}", "", "Vet 2027-03-04 10:30", ""},
		{"- [ ] Vet @[[2027-03-04]] @@{2:30 PM}", "", "Vet 2027-03-04 14:30", ""},
		{"- [ ] Vet<br><br>Bring the card<br>@{30-04-2027}@@{12:00}\n- [ ] Tax @{02-07-2027}", "", `Vet 2027-04-30 12:00 "Bring the card" / Tax 2027-07-02`, ""},
		{"- [ ] Tax @{02-07-2027}", "", "Tax @{02-07-2027}", "day/month"},
		{"- [ ] Tax @{02-07-2027}", "mdy", "Tax 2027-02-07", ""},
		{"- [ ] Tax @{soon}", "", "Tax @{soon}", "not understood"},
		{"- [ ] Tax 📅 2027-03-04 @{2027-03-05}", "", `Tax 2027-03-04 "Date: 2027-03-05"`, "another date"},
		{"- [ ] Ask @[[Ann]]", "", "Ask @[[Ann]]", ""},
	})
}

func TestObsidianRepeatsAtTheEndOfAMonthAndInOneMonth(t *testing.T) {
	for words, want := range map[string]string{"every month on the last": "BYMONTHDAY=-1", "every January on the 15th": "FREQ=YEARLY", "every month on the 2nd last Friday": "BYDAY=-2FR"} {
		if got := importIn("- [ ] Rent 🔁 " + words + " 📅 2027-01-15"); !strings.Contains(got.todos, want) || got.report != "" {
			t.Errorf("%s gave %s with the report %q; want %s and no remark", words, got.todos, got.report, want)
		}
	}
}

func TestJiraAndTablesInOtherLanguages(t *testing.T) {
	checkExamples(t, []example{
		{"Résumé,Clé de ticket,État\nToit,H-1,À faire\nMur,H-2,Terminé(e)", "", "Toit / x Mur", "Clé de ticket"},
		{"Zusammenfassung,Vorgangsschlüssel,Status,Fälligkeitsdatum\nDach,H-1,Zu erledigen,04/Mär/27 12:00 AM", "", "Dach 2027-03-04", "Vorgangsschlüssel"},
		{"Resumen,Clave de incidencia,Estado,Fecha de vencimiento\nTecho,H-1,Finalizada,06 abr 2027", "", "x Techo 2027-04-06", "Clave"},
		{"Zusammenfassung,Status\nDach,Offen", "", "Dach", ""},
		{"Tarea,Fecha,Hecho,Prioridad,Notas\nPan,5 de enero de 2027,Sí,Alta,dos\nLeche,,No,Baja,", "", `x Pan (1) 2027-01-05 "dos" / Leche (9)`, ""},
	})
	for _, file := range []string{
		"Summary,Issue key,Issue id,Status Category,Resolved\nRoof,H-1,1,Done,12/Sep/25 9:05 AM",
		"Résumé,Clé de ticket,Catégorie d'état,Résolu\nToit,H-1,Terminé,12/sept./25 9:05 AM",
	} {
		got := importIn(file).entries
		if want := time.Date(2025, 9, 12, 7, 5, 0, 0, time.UTC); len(got) != 1 || got[0].Completed == nil || !got[0].Completed.Equal(want) {
			t.Errorf("%s: got %+v", file, got)
		}
	}
}

func TestCalendarCommentPlaceAndLink(t *testing.T) {
	got := importIn("BEGIN:VCALENDAR\nBEGIN:VTODO\nSUMMARY:Boiler\nDESCRIPTION:Yearly\nCOMMENT:Ask for Tuesday\\, early\nLOCATION:Cellar\nURL:https://example.org/b\nEND:VTODO\nEND:VCALENDAR\n")
	const want = "Yearly\nAsk for Tuesday, early\nLocation: Cellar\nLink: https://example.org/b"
	if got.entries[0].Notes != want {
		t.Errorf("got %q", got.entries[0].Notes)
	}
	if back := importIn(encode(t, Find(ICal), got.entries)); back.entries[0].Notes != want {
		t.Errorf("after an export: %q", back.entries[0].Notes)
	}
}
