package apitest

import "net/url"

const WorkKeys = "/v1/lists/work/keys/"

const AppValues = "/v1/lists/app/values"

const (
	// CurlType is the header with which curl -d sends a body.
	CurlType = "Content-Type: application/x-www-form-urlencoded"
	// PlainText is the type of an answer in text.
	PlainText = "text/plain; charset=utf-8"
)

// TextTypes are the types with which a key takes text without ?raw.
var TextTypes = []string{CurlType, "Content-Type: ", "Content-Type: text/plain", "Content-Type: Text/Plain;charset=UTF-8"}

// ValueAt returns the path of a key of the list app.
func ValueAt(key string) string { return AppValues + "/" + url.PathEscape(key) }

// StoreEveryKind stores to-dos from which a plan can follow, and returns their keys. Each is due on 2018-12-17 in the list bob.
func StoreEveryKind(w *World) []string {
	for key, fields := range map[string]string{
		"plain":     `"x":{"mine":1}`,
		"done":      `"done":true`,
		"weekly":    `"repeat":"FREQ=WEEKLY","start":"2018-12-15","remind":["-P1D"]`,
		"afterdone": `"repeat":"FREQ=DAILY","repeat_from":"done","time":"09:00","tz":"Asia/Tokyo"`,
		"postponed": `"repeat":"FREQ=WEEKLY"`,
	} {
		w.Do("PUT", "/v1/lists/bob/keys/"+key, `{"title":"Rent","date":"2018-12-17",`+fields+`}`).Want(201, "")
	}
	w.Do("PATCH", "/v1/lists/bob/keys/postponed?scope=occurrence", `{"date":"2018-12-21"}`).Want(200, "")
	for key, line := range map[string]string{"phone": "X-APP:a", "hourly": "RRULE:FREQ=HOURLY", "series": "RRULE:FREQ=MONTHLY"} {
		object := Vtodo("UID:"+key, "SUMMARY:Rent", "DTSTART:20181217T080000", "DUE:20181217T090000", line)
		w.Do("PUT", "/dav/me/bob/"+key+".ics", object, CalendarType).Want(201, "")
	}
	return []string{"plain", "done", "weekly", "afterdone", "postponed", "phone", "hourly", "series", "missing"}
}
