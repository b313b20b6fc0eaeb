package e2e_test

import (
	"encoding/json"

	"todod/httpapi/api"
)

// values puts, reads, lists and deletes values.
func (d *day) values() {
	const value = "\n[db]\r\nport=1"
	path := d.path("values", "/values")
	for _, key := range []string{"/db/a", "/db/b", "/other"} {
		d.send(201, "PUT", path+key, value, "Content-Type", "text/plain")
	}
	if got := d.read(path + "/db%2Fa"); got != value {
		d.t.Errorf("db/a has the value %q, want %q", got, value)
	}

	d.send(204, "PUT", path+"/db%2Fa?ttl=1h", value, "Content-Type", "text/plain")
	d.read(path + "/db/a")
	d.sendOK("POST", "/v1/batch", `{"commands":[{"op":"put","list":"`+d.list("values")+`","key":"db/b","value":"b","ttl":3600}]}`)

	var first api.Values
	d.ok(json.Unmarshal([]byte(d.read(path, "prefix", "db/", "limit", "1")), &first))
	if got := first.Values[0].TTL; got != 3600 {
		d.t.Errorf("db/a has the ttl %d, want 3600", got)
	}
	d.read(path, "prefix", "db/", "cursor", first.Next)

	d.sendOK("DELETE", path+"?prefix=db/", "")
	d.send(204, "DELETE", path+"/other?purge=true", "")
	d.wantTitles(d.list("values"))
}
