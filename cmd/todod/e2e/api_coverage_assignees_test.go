package e2e_test

// assignees sends people to every route that takes them. The cluster has no accounts, so nobody can be assigned.
func (d *day) assignees() {
	const chore = `"title":"Bins","date":"2431-03-01","repeat":"FREQ=DAILY"`
	d.send(201, "POST", d.path("chores", "/entries"), `{`+chore+`}`)
	for people, status := range map[string]int{`"assignee":"ann"`: 409, `"rotation":["ann","eve"]`: 409, `"assignee":"","rotation":[]`: 200} {
		if status != 200 {
			d.send(status, "POST", d.path("chores", "/entries"), `{`+chore+`,`+people+`}`)
		}
		d.send(status, "PUT", d.path("chores", "/entries/1"), `{`+chore+`,`+people+`}`)
		d.send(status, "PATCH", d.path("chores", "/entries/1"), `{`+people+`}`)
		d.send(status, "POST", d.path("chores", "/bulk"), `{"filter":"no:assignee","op":"patch",`+people+`}`)
		d.send(status, "POST", "/v1/batch", `{"commands":[{"op":"patch","list":"`+d.list("chores")+`","id":1,`+people+`}]}`)
	}
}
