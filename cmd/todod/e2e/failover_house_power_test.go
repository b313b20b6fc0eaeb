//go:build house

package e2e_test

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"todod/httpapi/api"
)

// reminderTimeout leaves time for the minute that a leader waits after its clock has jumped, and for the rate limit of a target.
const reminderTimeout = 150 * time.Second

// The whole house loses power. The machines have no clock battery, and return one by one with wrong clocks. 'make plug-test' runs this.
func TestHouseLosesPower(t *testing.T) {
	enterPlugTest(t)
	dir, err := chaosPrograms()
	must(t, err)
	h := newHousehold(t, "keepalived", func(m *machine) {
		m.server = filepath.Join(dir, "todod")
		m.env = append(m.env, "CHAOS_CLOCK="+filepath.Join(m.dir, "clock"), "TODOD_BACKUP_DIR=backups", "TODOD_SCHEDULE=10s")
	})
	rung := h.addReminderTarget()
	h.laptop.run("todo add bin Umbrella", "Umbrella")
	h.laptop.run("todo rm bin 1", "removed")
	h.plan("Passport", 10*24*time.Hour)

	behind, epoch, ahead := -time.Hour, -time.Since(time.Unix(3600, 0)), 40*24*time.Hour
	for i, clocks := range [][3]time.Duration{{ahead, behind, epoch}, {behind, epoch, ahead}, {epoch, ahead, behind}, {epoch, epoch, epoch}} {
		round := fmt.Sprint("cut", i+1)
		h.plan("before-"+round, 20*time.Second)
		h.returnWithClocks(round, []int{2 * i % 3, (2*i + 1) % 3, (2*i + 2) % 3}, clocks)

		corrected := time.Now()
		for _, m := range h.nodes {
			m.write("clock", "0s")
		}
		for _, m := range h.nodes {
			m.await("todod status --check", "can lose 1")
		}
		h.laptop.await("curl -sSf -m 1 --cacert "+h.trust+" "+h.url+"/readyz", "OK")
		h.writeAll(round)
		h.plan("after-"+round, 5*time.Second)
		h.awaitReminders(rung, "before-"+round, "after-"+round)
		h.awaitBackups(corrected)
		h.laptop.run("todo trash bin", "Umbrella")
		h.laptop.run("todo reminders", "Passport")
		if _, early := rung.Load("Passport"); early {
			t.Error("a reminder rang ten days early")
		}
		t.Logf("%s, clocks off by %v: all was well %.0f s after the correction", round, clocks, time.Since(corrected).Seconds())
	}
	h.wantAllTitles()
}

// returnWithClocks cuts the power of all machines, and starts them in an order. From the second on, the cluster must accept writes.
func (h *household) returnWithClocks(round string, order []int, clocks [3]time.Duration) {
	for _, m := range h.nodes {
		m.powerOff()
		<-m.node.Ended
	}
	for i, at := range order {
		m := h.nodes[at]
		m.write("clock", clocks[i].String())
		m.powerOn(fmt.Sprint("n", at+1))
		if i == 0 {
			m.await("ip -br addr", sharedIP)
			continue
		}
		title := fmt.Sprintf("wrong-%s-%d", round, i)
		h.titles += " " + title
		h.laptop.await(fmt.Sprintf(`curl -sSk --fail-with-body -m 5 --oauth2-bearer %s -H Idempotency-Key:house-loses-power-%s --json {"title":"%[2]s"} %s/v1/lists/home/entries`, h.token, title, h.url), title)
	}
	if clocks[0] != clocks[1] { // no node can know that equal clocks are wrong
		h.nodes[0].awaitVerdict("clock")
	}
}

// addReminderTarget adds a webhook that gets no alerts, and returns the titles that it has received.
func (h *household) addReminderTarget() *sync.Map {
	l, err := net.Listen("tcp", testIP+":0")
	must(h.t, err)
	h.t.Cleanup(func() { l.Close() })
	rung := new(sync.Map)
	go http.Serve(l, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var message struct {
			Data struct{ Reminders []struct{ Title string } }
		}
		if json.NewDecoder(r.Body).Decode(&message) == nil {
			for _, one := range message.Data.Reminders {
				rung.Store(one.Title, true)
			}
		}
	}))
	h.laptop.run("todo remind-to http://"+l.Addr().String(), "")
	return rung
}

// plan adds a to-do with a reminder.
func (h *household) plan(title string, ahead time.Duration) {
	h.t.Helper()
	_, err := h.curl(fmt.Sprintf(` --json {"title":%q,"remind":[%q]}`, title, time.Now().Add(ahead).UTC().Format(time.RFC3339)))
	must(h.t, err)
}

func (h *household) awaitReminders(rung *sync.Map, titles ...string) {
	h.t.Helper()
	must(h.t, poll(reminderTimeout, func() error {
		for _, title := range titles {
			if _, ok := rung.Load(title); !ok {
				return fmt.Errorf("the reminder %s has not rung", title)
			}
		}
		return nil
	}))
}

// awaitBackups waits until the last backup of each node is dated between since and now.
func (h *household) awaitBackups(since time.Time) {
	h.t.Helper()
	waitFor(h.t, "new backups", func() error {
		var c api.Cluster
		if err := json.NewDecoder(strings.NewReader(h.nodes[0].run("todod status -o json", ""))).Decode(&c); err != nil {
			return err
		}
		for _, m := range c.Members {
			if m.LastBackup.Before(since) || m.LastBackup.After(time.Now()) {
				return fmt.Errorf("the last one of %s is of %s", m.ID, m.LastBackup)
			}
		}
		return nil
	})
}
