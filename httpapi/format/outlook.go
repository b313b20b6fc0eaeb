package format

// outlook reads the CSV of Outlook's tasks, in English or German.
var outlook = reader{"Outlook", []string{"subject reminderonoff", "betreff erinnerungeinaus"}, func(in *input) error {
	for r := range in.table.records(usual("title", "subject betreff")) {
		e := r.entry()
		if e != nil && e.Start == e.Date { // Outlook's default
			e.Start = ""
		}
		in.emit(e)
	}
	return in.table.err
}}
