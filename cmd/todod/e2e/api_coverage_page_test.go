package e2e_test

import (
	"fmt"
	"strings"
	"time"

	"todod/httpapi/api"
)

// listOfValues marks a list, and reads all lists with it.
func (d *day) listOfValues() {
	list := d.list("settings")
	d.send(201, "POST", "/v1/lists", fmt.Sprintf(`{"name":%q,"values":true}`, list))
	d.send(201, "PUT", d.path("settings", "/values/thermostat"), "21")
	d.send(200, "PATCH", d.path("settings", ""), `{"values":true}`)
	d.page("/v1/entries", []string{"prefix", list})
	d.page("/v1/entries", []string{"prefix", list, "values", "true"}, "thermostat")
	d.read("/v1/search", "q", "thermostat", "values", "true")
	d.read("/v1/trash", "values", "true")
}

// pageAndReminders exercises the routes for the web page and for reminders.
func (d *day) pageAndReminders() {
	list := d.list("evening")
	d.send(201, "POST", "/v1/lists", fmt.Sprintf(`{"name":%q,"title":"Evening","colour":"#ff8800","sort":"due","tz":"Europe/Berlin","tz_chosen":false,"archived":false}`, list))
	d.read("/v1/preferences") // these two have no rev to wait for, so they are read before they change
	d.read("/v1/reminders")
	d.read("/v1/news")
	d.ok(d.c.SetLanguage(d.t.Context(), "en"))
	d.ok(d.c.AcknowledgeLostTargets(d.t.Context()))
	d.ok(d.c.SetNewsSeen(d.t.Context(), time.Now()))
	d.send(200, "PATCH", "/v1/preferences", `{"first_tz":"UTC"}`)
	d.send(200, "PATCH", "/v1/preferences", fmt.Sprintf(`{"lists":[%q],"filters":[{"name":"Calls","filter":"!done"}],"remind_at":"08:00","tz":"","default_remind":"","summary_at":"07:00"}`, list))
	d.send(200, "PATCH", "/v1/preferences", fmt.Sprintf(`{"lists":[%q],"if_lists":[%[1]q]}`, list))
	d.send(412, "PATCH", "/v1/preferences", `{"filters":[],"if_filters":[{"name":"Calls","filter":"done"}]}`)
	d.send(204, "PUT", d.path("evening", "/mute"), "")
	d.send(204, "DELETE", d.path("evening", "/mute"), "")

	for _, title := range []string{"Bread", "Milk"} {
		d.send(201, "POST", d.path("evening", "/entries"), fmt.Sprintf(`{"title":%q}`, title))
	}
	d.read(d.path("evening", "/notify"))
	d.send(204, "PUT", d.path("evening", "/notify"), `{"on":["assigned","added","done"]}`)
	d.send(204, "PUT", d.path("evening", "/entries/1/snooze"), fmt.Sprintf(`{"until":%q}`, time.Now().Add(time.Hour).Format(time.RFC3339)))
	d.send(204, "DELETE", d.path("evening", "/entries/1/snooze"), "")
	d.send(204, "DELETE", d.path("evening", "/entries/1"), "")
	d.send(204, "DELETE", d.path("evening", "/entries/2"), "")
	d.wantPagesOfOne(d.path("evening", "/activity"), "changes", 2)
	d.read(d.path("evening", "/activity"), "by", "eve")
	d.read("/v1/trash")
	d.listOfValues()
	if page := decoded[api.FoundTrash](d.walk, d.sendOK("GET", "/v1/trash?limit=1", "")); page.Next == "" {
		d.t.Error("the trash has one page")
	} else {
		d.send(200, "GET", "/v1/trash?limit=1&cursor="+page.Next, "")
	}

	nowhere := freeAddr(d.t) // a first message goes to each target
	for body, status := range map[string]int{
		`{"kind":"ntfy","address":"https://` + nowhere + `/x","notices":true}`:                                       200,
		`{"kind":"webhook","address":"https://` + nowhere + `/x","secret":"whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"}`: 200,
		`{"kind":"mail","address":"ann@example.org","secret":"smtps://ann:x@` + nowhere + `"}`:                       200,
		`{"kind":"push","address":"https://push.example/x","secret":"keys of no browser"}`:                           400,
	} {
		a := d.send(status, "POST", "/v1/reminders/targets", body)
		if status == 200 {
			target := "/v1/reminders/targets/" + decoded[api.MadeTarget](d.walk, a).ID
			d.send(204, "POST", target+"/test", "")
			d.send(204, "POST", target+"/keep", "")
			d.send(204, "PUT", target+"/alerts", "")
			d.send(204, "DELETE", target+"/alerts", "")
			d.send(204, "PUT", target+"/notices", "")
			d.send(204, "DELETE", target+"/notices", "")
			d.send(204, "DELETE", target, "")
		}
	}
	d.changesToAWebhook()
	d.send(200, "POST", "/v1/reminders/retry", "")
	d.linksAndFeeds()

	for _, page := range []string{"/account", "/news", "/settings", "/signin", "/welcome"} {
		d.send(200, "GET", page, "")
	}
	d.send(404, "GET", "/ca.pem", "")
}

// needsAccounts reports whether a route or parameter requires accounts. TestRights covers those.
func needsAccounts(what string) bool {
	for _, part := range []string{" /v1/people", " /v1/programs", " /v1/session", " /v1/tokens", " /v1/audit", " /v1/welcome", "/shares", " /v1/cluster/setup", " /v1/cluster/oidc", " ?owner", " ?stolen"} {
		if strings.Contains(what, part) {
			return true
		}
	}
	return false
}
