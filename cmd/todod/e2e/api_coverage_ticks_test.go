package e2e_test

import (
	"fmt"

	"todod/httpapi/api"
)

// staleTicks sends ticks that name the rev which the user saw.
func (d *day) staleTicks() {
	batch := func(status int, fields string, seen uint64, more string) response {
		d.t.Helper()
		const body = `{"commands":[{"op":"patch","list":%q,"id":1,%s,"seen_rev":%d}%s]}`
		return d.send(status, "POST", "/v1/batch", fmt.Sprintf(body, d.list("ticks"), fields, seen, more))
	}
	added := decoded[api.Entry](d.walk, d.send(201, "POST", d.path("ticks", "/entries"), `{"title":"Butter"}`))
	d.sendOK("PATCH", d.path("ticks", "/entries/1"), `{"done":true}`)
	reopened := decoded[api.Entry](d.walk, d.sendOK("PATCH", d.path("ticks", "/entries/1"), `{"done":false}`))
	for _, seen := range []uint64{added.Rev, reopened.Rev} {
		e := decoded[api.BatchResult](d.walk, batch(200, `"done":true`, seen, "")).Results[0].Entry
		if e.Done != (seen == reopened.Rev) {
			d.t.Errorf("Butter was reopened at rev %d. After a tick that saw rev %d, done is %v", reopened.Rev, seen, e.Done)
		}
	}
	batch(400, `"done":false`, 1, "")
	batch(400, `"done":true,"title":"Ghee"`, 1, "")
	batch(400, `"done":true`, 1, fmt.Sprintf(`,{"op":"delete","list":%q,"id":1}`, d.list("ticks")))
}
