package show

import (
	"strings"
	"testing"
	"time"

	"todod/httpapi/api"
)

func TestLongKeyWidensNoOtherRow(t *testing.T) {
	at := time.Date(2018, 12, 19, 9, 30, 0, 0, time.UTC)
	long := strings.Repeat("k", 60)
	entries := []api.Entry{{UID: "port", Notes: "5432", Updated: at}, {UID: long, Notes: "x", Updated: at}}
	var got strings.Builder
	if err := Keys(&got, entries, Options{Width: 80, Now: at}); err != nil {
		t.Fatal(err)
	}

	want := "KEY   SIZE     LIFETIME  CHANGED\n" +
		"port  4 bytes  -         2018-12-19 09:30:00\n" +
		long + "\n" +
		"      1 byte   -         2018-12-19 09:30:00\n"
	if got.String() != want {
		t.Errorf("got\n%swant\n%s", got.String(), want)
	}
}
