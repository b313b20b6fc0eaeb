package e2e_test

import (
	"bytes"
	endian "encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// rare is a character that the Unicode tables of the next build treat differently. See todo.NFC.
const rare = "\u2fe0"

// zoneFile returns a TZif file (RFC 9636) for a zone with a fixed offset from UTC, in seconds.
func zoneFile(ahead int32) []byte {
	var b bytes.Buffer
	b.WriteString("TZif" + strings.Repeat("\x00", 16))
	for _, count := range []uint32{0, 0, 0, 0, 1, 4} { // one type, four bytes of names
		endian.Write(&b, endian.BigEndian, count)
	}
	endian.Write(&b, endian.BigEndian, ahead)
	b.WriteString("\x00\x00ODD\x00")
	return b.Bytes()
}

// fakeZones returns a folder of fake zone data. At any time, Berlin or Paris has a different date than UTC.
func fakeZones(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	must(t, os.Mkdir(filepath.Join(dir, "Europe"), 0o700))
	must(t, os.WriteFile(filepath.Join(dir, "Europe", "Berlin"), zoneFile(13*3600+45*60), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "Europe", "Paris"), zoneFile(-11*3600), 0o600))
	return dir
}

// One of three nodes has different zone data and Unicode tables, as during a rolling upgrade. Each node prepares writes with its
// own tables, and all nodes store the same result. The replicas stay identical through a kill, a restore and leader changes,
// including to the odd node.
func TestE2EDifferentZoneAndUnicodeData_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	next := nextTodod(t)
	g := startGroup(t, 3, func(n *node) {
		n.Args = append(n.Args, "--mark-interval", "1s")
		if n.ID == "n3" {
			n.Program, n.Env = next, []string{"ZONEINFO=" + fakeZones(t)}
		}
	})
	for round, leader := range g.nodes {
		g.makeLeader(leader)
		for _, n := range g.nodes {
			n.exerciseTables(fmt.Sprintf("%s round %d", n.ID, round))
		}
	}
	g.wantDifferentTables()

	file := filepath.Join(t.TempDir(), "lists.backup")
	wantCommand(t, 0, "backup", file, "--server", g.nodes[2].HTTP)
	g.nodes[2].Kill() // it leads
	g.nodes[0].exerciseTables("n1 alone")
	wantCommand(t, 0, "restore", file, "--yes", "--server", g.nodes[0].HTTP)
	g.nodes[1].exerciseTables("n2 after the restore")
	g.nodes[2].start()
	g.waitReady(g.nodes[2])
	for _, n := range g.nodes {
		n.exerciseTables(n.ID + " at the end")
	}
	g.wantSameHashes(g.nodes...)
	g.wantAgreed()
}

// exerciseTables sends requests that depend on the tables: names, tags, days, computed dates and filters.
func (n *node) exerciseTables(name string) {
	n.t.Helper()
	list := rare + " u\u0308 " + name // another node may normalise this name differently
	path := entriesPath(list)
	for i, zone := range []string{"Europe/Berlin", "Europe/Paris"} {
		n.must(201, "POST", path, fmt.Sprintf(`{"title":"%[1]s ﬁne É","date":"2020-01-01","time":"12:00","tz":%[2]q,"tags":["a%[1]s","Å"],"repeat":"FREQ=DAILY","repeat_from":"done"}`, rare, zone))
		n.must(201, "POST", path, fmt.Sprintf(`{"title":"weekly","date":"2020-01-01","notes":%[1]q,"repeat":"FREQ=WEEKLY","repeat_from":"done"}`, rare))
		n.must(200, "PATCH", fmt.Sprint(path, "/", 4*i+1), `{"done":true}`)
		n.must(200, "PUT", fmt.Sprint(path, "/", 4*i+2, "?tz=", zone), `{"title":"weekly","date":"2020-01-01","done":true,"repeat":"FREQ=WEEKLY","repeat_from":"done"}`)
		n.must(200, "POST", "/v1/batch?tz="+zone, fmt.Sprintf(`{"commands":[{"op":"add","list":%[1]q,"title":"both","date":"2020-01-01","time":"23:30","tz":%[2]q,"repeat":"FREQ=MONTHLY","repeat_from":"done"},
			{"op":"patch","list":%[1]q,"id_of":0,"done":true},{"op":"add","list":%[1]q,"title":"%[3]s late","date":%[4]q,"time":"00:15","tz":%[2]q}]}`, list, zone, rare, time.Now().UTC().Format(time.DateOnly)))
		for _, q := range []string{"overdue=true", "due=today", "due=<=today%2B1&sort=due", "tag=a" + rare, "tag=a一", "q=" + rare, "filter=%23A+|+FINE", "sort=title,-due"} {
			n.must(200, "GET", path+"?tz="+zone+"&"+q, "")
			n.must(200, "GET", "/v1/entries?prefix="+url.QueryEscape(rare)+"&tz="+zone+"&"+q, "")
		}
		n.must(200, "POST", strings.TrimSuffix(path, "entries")+"bulk?tz="+zone, `{"filter":"overdue | due=today | 一","op":"patch","add_tags":["chosen`+rare+`"]}`)
		ical := fmt.Sprintf("BEGIN:VCALENDAR\r\nBEGIN:VTODO\r\nUID:%[1]s%[2]d\r\nSUMMARY:%[1]s\r\nDUE;TZID=%[3]s:20200329T023000\r\nEND:VTODO\r\nEND:VCALENDAR\r\n", rare, i, zone)
		n.must(200, "POST", strings.TrimSuffix(path, "entries")+"import?format=ical", ical)
	}
	rev := n.must(200, "PATCH", path+"/1", `{"done":true}`).header.Get("Todod-Index")
	n.must(200, "POST", "/v1/undo", `{"rev":`+rev+`}`)
	n.must(200, "POST", path+"/3/move", fmt.Sprintf(`{"to":%q}`, "moved "+rare+" "+name))
	n.must(204, "DELETE", path+"/4", "")
	n.must(200, "POST", strings.TrimSuffix(path, "entries")+"trash/4/restore", "")
	for _, q := range []string{rare + " fine", "一", "fine e", "Å"} {
		waitFor(n.t, "a search", func() error { return wantStatus(200)(n.get("/v1/search?q=" + url.QueryEscape(q))) })
	}
}

// wantDifferentTables checks that the third node really has different tables. Otherwise the test would prove nothing.
func (g *group) wantDifferentTables() {
	g.t.Helper()
	said := map[string][]string{}
	for _, n := range g.nodes {
		var dates []string
		for _, zone := range []string{"Europe/Berlin", "Europe/Paris"} {
			var e api.Entry
			a := n.must(201, "POST", entriesPath("zones"), fmt.Sprintf(`{"title":"a","date":"2020-01-01","time":"12:00","tz":%q,"repeat":"FREQ=DAILY","repeat_from":"done"}`, zone))
			must(g.t, json.Unmarshal([]byte(a.body), &e))
			said["due in "+zone] = append(said["due in "+zone], e.Due)
			a = n.must(200, "PATCH", fmt.Sprint(entriesPath("zones"), "/", e.ID), `{"done":true}`)
			must(g.t, json.Unmarshal([]byte(a.body), &e))
			dates = append(dates, e.Date)
		}
		said["the next dates"] = append(said["the next dates"], fmt.Sprint(dates))
		a := n.must(201, "POST", entriesPath("tags"), `{"title":"a","tags":["x`+rare+`"]}`)
		var e api.Entry
		must(g.t, json.Unmarshal([]byte(a.body), &e))
		said["a tag"] = append(said["a tag"], fmt.Sprint(e.Tags))
		n.must(200, "GET", entriesPath("tags")+"?q=nothing", "")
		var found api.Entries
		must(g.t, json.Unmarshal([]byte(n.must(200, "GET", entriesPath("tags")+"?tag=x一", "").body), &found))
		said["found by a tag"] = append(said["found by a tag"], fmt.Sprint(len(found.Entries)))
	}
	for what, by := range said {
		if by[0] != by[1] || by[1] == by[2] {
			g.t.Errorf("%s: the nodes say %q, the third one should differ", what, by)
		}
	}
}

// wantAgreed waits until every node has matched the majority at a mark after the last write. No node may report a difference.
func (g *group) wantAgreed() {
	g.t.Helper()
	c, err := g.nodes[0].cluster()
	must(g.t, err)
	for _, n := range g.nodes {
		waitFor(g.t, n.ID+" to agree", func() error {
			a, err := n.get("/metrics")
			if err != nil {
				return err
			}
			_, line, _ := strings.Cut(a.body, "\ntodod_mark_agreed_index ")
			line, _, _ = strings.Cut(line, "\n")
			agreed, err := strconv.ParseFloat(line, 64)
			if err == nil && uint64(agreed) <= c.Applied {
				err = fmt.Errorf("it agreed at %v, and %d was applied", agreed, c.Applied)
			}
			if c, err := n.cluster(); err != nil || c.Diverged != nil {
				return errors.Join(err, fmt.Errorf("diverged: %+v", c.Diverged))
			}
			return err
		})
		log, err := os.ReadFile(n.Log)
		if err != nil || bytes.Contains(log, []byte("diverge")) {
			g.t.Errorf("the log of %s reports a divergence (%v)", n.ID, err)
		}
	}
}
