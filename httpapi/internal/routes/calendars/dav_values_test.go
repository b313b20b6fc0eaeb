package calendars

import (
	"net/http"
	"regexp"
	"testing"

	"todod/httpapi/internal/apitest"
)

// A calendar app sees only the description of a binary value. Whatever it makes of that line, the value stays.
func TestCalendarAppLeavesABinaryValueAlone(t *testing.T) {
	w := apitest.NewWorld(t)
	const valuePath, objectPath = "/v1/lists/app/values/k", "/dav/me/app/k.ics"
	description := regexp.MustCompile(`DESCRIPTION:(.*(?:\r\n .*)*)\r\n`)
	w.Do("POST", "/v1/lists", `{"name":"app","values":false}`).Want(http.StatusCreated, "") // a list of values would be no calendar
	w.Do("PUT", valuePath, "\xffolder").Want(http.StatusCreated, "")
	older := description.FindString(w.Do("GET", objectPath, "").Body)

	for name, uploaded := range map[string]string{
		"unchanged":  "${0}",
		"outdated":   older,
		"dropped":    "",
		"with a tag": "DESCRIPTION:$1\\n#app\r\n",
		"as HTML":    "DESCRIPTION:<p>$1</p>\r\n",
		"typed":      "DESCRIPTION:my note\r\n",
	} {
		value := "\xff" + name
		w.Do("PUT", valuePath, value).Want(http.StatusNoContent, "")
		w.Do("PATCH", "/v1/lists/app/keys/k", `{"priority":0}`).Want(http.StatusOK, "")
		object := description.ReplaceAllString(w.Do("GET", objectPath, "").Body, uploaded+"PRIORITY:1\r\n")
		w.Do("PUT", objectPath, object, apitest.CalendarType).Want(http.StatusNoContent, "")

		if got := w.Get(valuePath); got != value {
			t.Errorf("a description that is %s gives the value %q, want %q", name, got, value)
		}
		if e := w.Entry("/v1/lists/app/keys/k"); e.Priority != 1 {
			t.Errorf("a description that is %s loses the edit of the priority", name)
		}
		if name == "typed" { // the app keeps the text that its user has typed
			w.Do("GET", objectPath, "").Contains("DESCRIPTION:my note")
		}
	}
}

// A calendar app cannot see the list that has the address, so the refusal says which it is.
func TestListOfValuesKeepsItsAddress(t *testing.T) {
	w := apitest.NewWorld(t)
	w.Do("PUT", "/v1/lists/app/values/k", "v").Want(http.StatusCreated, "")
	w.Do("MKCALENDAR", "/dav/me/app/", "").Want(http.StatusMethodNotAllowed, "").Contains("list of values")
}

// A list that a calendar app has made stays a calendar, also if a program's lock or value is its first entry.
func TestNewCalendarStaysOnPhones(t *testing.T) {
	w := apitest.NewWorld(t)
	for list, query := range map[string]string{"errands": "?ttl=60", "chores": ""} {
		w.Do("MKCALENDAR", "/dav/me/"+list+"/", "").Want(http.StatusCreated, "")
		w.Do("PUT", "/v1/lists/"+list+"/values/job"+query, "v", "If-None-Match: *").Want(http.StatusCreated, "")
		w.Do("PROPFIND", "/dav/me/"+list+"/", "", "Depth: 0").Want(http.StatusMultiStatus, "")
	}
}
