//go:build house

package e2e_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"todod/cmd/localnode"
)

// thunderbirdPrefs skip the first-run pages, and keep Thunderbird online in a network without a way out.
const thunderbirdPrefs = `user_pref("mail.provider.suppress_dialog_on_startup", true);
user_pref("mail.shell.checkDefaultClient", false);
user_pref("mailnews.start_page.enabled", false);
user_pref("network.manage-offline-status", false);
user_pref("devtools.console.stdout.chrome", true);
user_pref("offline.autoDetect", false);
user_pref("calendar.timezone.useSystemTimezone", false);
user_pref("calendar.timezone.local", %q);
`

// thunderbird is a running Thunderbird, controlled through its Marionette protocol.
type thunderbird struct {
	t       *testing.T
	conn    net.Conn
	answers *bufio.Reader
	actions string // the text of thunderbird.js
}

// startThunderbird starts Thunderbird with a new profile that trusts a certificate authority.
func startThunderbird(t *testing.T, authority string, zone *time.Location) *thunderbird {
	t.Helper()
	d := newDevice(t, map[string]string{"ca.pem": authority, "profile/user.js": fmt.Sprintf(thunderbirdPrefs, zone)})
	d.run("certutil", "-d", "sql:profile", "-N", "--empty-password")
	d.run("certutil", "-d", "sql:profile", "-A", "-t", "C,,", "-n", "todod", "-i", "ca.pem")

	log, err := os.Create(filepath.Join(d.dir, "log"))
	must(t, err)
	defer log.Close()
	cmd := exec.Command("thunderbird", "--headless", "--marionette", "--remote-allow-system-access", "--profile", "profile")
	cmd.Dir = d.dir
	cmd.Env = []string{"HOME=" + d.dir, "PATH=" + os.Getenv("PATH"), "TZ=" + zone.String()}
	cmd.Stdout = log // the console; standard error has only GTK's complaints about the missing screen
	process, err := localnode.StartProcess(cmd, nil)
	must(t, err)
	t.Cleanup(func() {
		process.Kill()
		if text, err := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("Thunderbird's log: %s %v", text, err)
		}
	})

	actions, err := os.ReadFile("testdata/caldav/thunderbird.js")
	must(t, err)
	b := &thunderbird{t: t, actions: string(actions)}
	must(t, poll(3*waitTimeout, func() (err error) {
		b.conn, err = net.Dial("tcp", "127.0.0.1:2828")
		return err
	}))
	t.Cleanup(func() { b.conn.Close() })
	b.answers = bufio.NewReader(b.conn)
	b.read() // the greeting
	b.call("WebDriver:NewSession", map[string]any{"timeouts": map[string]any{"script": 2 * waitTimeout.Milliseconds()}})
	b.call("Marionette:SetContext", map[string]any{"value": "chrome"})
	b.do("start")
	return b
}

// read returns the next message, which is a length, a colon and JSON.
func (b *thunderbird) read() []byte {
	b.t.Helper()
	must(b.t, b.conn.SetReadDeadline(time.Now().Add(3*waitTimeout)))
	var length int
	_, err := fmt.Fscanf(b.answers, "%d:", &length)
	must(b.t, err)
	message := make([]byte, length)
	_, err = io.ReadFull(b.answers, message)
	must(b.t, err)
	return message
}

// call sends a command that must succeed, and returns its result.
func (b *thunderbird) call(command string, params map[string]any) json.RawMessage {
	b.t.Helper()
	message, err := json.Marshal([]any{0, 1, command, params})
	must(b.t, err)
	_, err = fmt.Fprintf(b.conn, "%d:%s", len(message), message)
	must(b.t, err)

	var answer [4]json.RawMessage // type, ID, error, result
	must(b.t, json.Unmarshal(b.read(), &answer))
	if string(answer[2]) != "null" {
		b.t.Fatalf("Thunderbird refused %s: %s", command, answer[2])
	}
	return answer[3]
}

// do runs an action of thunderbird.js, and returns the texts that it returns.
func (b *thunderbird) do(actionAndArguments ...string) []string {
	b.t.Helper()
	var result struct{ Value []string }
	answer := b.call("WebDriver:ExecuteScript", map[string]any{"script": b.actions, "args": actionAndArguments})
	must(b.t, json.Unmarshal(answer, &result))
	if result.Value == nil { // Marionette interrupts a script in this way
		b.t.Fatalf("%s opened a dialog: %s", actionAndArguments[0], b.call("WebDriver:GetAlertText", map[string]any{}))
	}
	return result.Value
}
