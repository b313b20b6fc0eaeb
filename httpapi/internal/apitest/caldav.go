package apitest

import (
	"encoding/base64"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"todod/deploy/need"
	"todod/fsm"
)

const CalendarType = "Content-Type: text/calendar; charset=utf-8"

var CalendarPaths = regexp.MustCompile(`/dav/\w+/[^/<]+/`)

// Vtodo returns a calendar with a to-do of these lines.
func Vtodo(lines ...string) string {
	return "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//a//b\r\nBEGIN:VTODO\r\nDTSTAMP:20261220T081500Z\r\n" + strings.Join(lines, "\r\n") + "\r\nEND:VTODO\r\nEND:VCALENDAR\r\n"
}

func (p *People) Phone(name, method, path, body string, header ...string) *Answer {
	p.T.Helper()
	if p.Secrets["phone of "+name] == "" {
		p.Token("phone of "+name, name, fsm.Credential{})
	}
	pair := base64.StdEncoding.EncodeToString([]byte(name + ":" + p.Secrets["phone of "+name]))
	return p.Do(method, path, body, append(header, "Authorization: Basic "+pair, CalendarType)...)
}

// IcalJS installs ical.js, and returns the command that runs a script with it.
func IcalJS(t *testing.T, file string) *exec.Cmd {
	script, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	need.NPM(t, dir, "ical.js@2.2.1")
	node := exec.Command("node", "--input-type=module", "--eval", string(script))
	node.Dir = dir
	return node
}
