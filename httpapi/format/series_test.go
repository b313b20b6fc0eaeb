package format

import (
	"fmt"
	"strings"
	"testing"
)

func TestSeriesOnOneLineKeepTheirOrder(t *testing.T) {
	var tasks, want []string
	for i := range 20 {
		tasks = append(tasks, fmt.Sprintf(`{"uuid":"%[1]d","parent":"p%[1]d","description":"T%[1]d","status":"pending","recur":"weekly","due":"20310304T080000Z"}`, i))
		want = append(want, fmt.Sprint("T", i))
	}
	var got []string
	for _, e := range importIn("["+strings.Join(tasks, ",")+"]", Task).entries {
		got = append(got, e.Title)
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("the to-dos came as %v", got)
	}
}
