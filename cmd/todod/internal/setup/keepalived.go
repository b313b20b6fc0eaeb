package setup

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"todod/server/datadir"
	"todod/server/nodeerr"
)

// Root runs the code in this file, as part of 'todod setup' and 'todod join'. The node has no part in moving the address.

const (
	addressUnit      = "todod-address.service"
	keepalivedConfig = "todod/keepalived.conf" // below /etc
	keepalivedCheck  = "todod/check-address"
	keepalivedUnit   = "systemd/system/" + addressUnit
)

const keepalivedConfigText = `# 'todod setup' wrote this file, and replaces it.
global_defs {
    vrrp_version 3
    # Not the usual group, so that other VRRP routers of this network never see these messages.
    vrrp_mcast_group4 224.0.0.218
    enable_script_security
    script_user nobody
    dynamic_interfaces
}
# The machine may hold the address while this passes.
vrrp_script node {
    script "%[1]s %[2]s %[3]s"
    interval 1
    timeout 1
    fall 2
    rise 1
    init_fail
}
# It has the full priority while this passes too. An election takes less than three checks.
vrrp_script ready {
    script "%[1]s %[2]s priority"
    interval 1
    timeout 1
    weight -50
    fall 3
    rise 1
    init_fail
}
vrrp_instance todod {
    interface %[4]s
    virtual_router_id %[5]d
    advert_int 0.2
    # Ready machines have equal priorities, so one that returns leaves the address where it is.
    state BACKUP
    priority 100
    # When a leader is back, the holder gets time to notice that.
    preempt_delay 2
    # After a partition, clients may have the hardware address of the wrong machine.
    garp_master_refresh 2
    # Two machines may take the address at once. The one that yields makes the other announce it again.
    higher_prio_send_advert true
    virtual_ipaddress {
        %[3]s/32
    }
    track_script {
        node
        ready
    }
}
`

// keepalivedCheckText is a script, because starting todod twice a second would cost more CPU time than an idle node.
const keepalivedCheckText = `# 'todod setup' wrote this file, and replaces it.
# bash check-address HOST:PORT WHAT exits with 0 if the node answers 200 to /readyz?for=WHAT.
exec 2>/dev/null
host=${1%:*}
exec 3<>"/dev/tcp/${host//[][]/}/${1##*:}" || exit
printf 'GET /readyz?for=%s HTTP/1.0\r\n\r\n' "$2" >&3
read -r -t 0.9 _ status _ <&3 && [ "$status" = 200 ]
`

const keepalivedUnitText = `# 'todod setup' wrote this file, and replaces it.
[Unit]
Description=todod, the address that the machines share
Wants=network-online.target
After=network-online.target todod.service
PartOf=todod.service
# After todod is removed, there is no node to hold the address for.
ConditionFileIsExecutable=%s
StartLimitIntervalSec=0

[Service]
ExecStart=%s
Restart=always
RestartSec=1
NoNewPrivileges=yes
ProtectSystem=full
ProtectHome=read-only

[Install]
WantedBy=multi-user.target todod.service
`

// keepalived is the configuration of the keepalived that holds the shared address. A node supplies only the two addresses.
type keepalived struct {
	shared netip.Addr
	node   netip.AddrPort // where the check reaches the node
	device string
	daemon string // the path of keepalived
	bash   string // the path of the shell that runs the check
	todod  string // the path of this program
	etc    string
}

// plainWord matches paths and device names that mean nothing special to keepalived, systemd or a shell.
var plainWord = regexp.MustCompile(`^[A-Za-z0-9_./+-]+$`)

func findKeepalived() (string, error) {
	for _, name := range []string{"keepalived", "/usr/sbin/keepalived"} {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}
	return "", errors.New(
		"a shared address needs keepalived: install it with 'sudo apt install keepalived', then run 'sudo todod setup' again")
}

// command returns the command line of keepalived. It shares no file with another keepalived on this machine.
func (k *keepalived) command() string {
	return k.daemon + " --dont-fork --vrrp --log-console --no-syslog --use-file " + filepath.Join(k.etc, keepalivedConfig) +
		" --pid /run/todod-address.pid --vrrp_pid /run/todod-address-vrrp.pid"
}

// install writes the configuration and the unit, and starts keepalived. Without systemd it prints the command to run.
func (k *keepalived) install(out io.Writer) (started bool, err error) {
	// Each cluster on a network needs its own VRRP router ID from 1 to 255, so use the last byte of its address.
	routerID := max(1, k.shared.As4()[3])
	action := "start"
	for name, text := range map[string][]byte{
		keepalivedConfig: fmt.Appendf(nil, keepalivedConfigText, k.bash+" "+filepath.Join(k.etc, keepalivedCheck),
			k.node, k.shared, k.device, routerID),
		keepalivedCheck: []byte(keepalivedCheckText),
		keepalivedUnit:  fmt.Appendf(nil, keepalivedUnitText, k.todod, k.command()),
	} {
		path := filepath.Join(k.etc, name)
		if old, _ := os.ReadFile(path); bytes.Equal(old, text) {
			continue
		}
		action = "restart"
		if err := k.writeFile(name, text); err != nil {
			return false, fmt.Errorf("write %s: %w", path, nodeerr.Cause(err))
		}
	}

	// The check runs as nobody, and root's umask may be strict.
	check := filepath.Join(k.etc, keepalivedCheck)
	if err := cmp.Or(os.Chmod(filepath.Dir(check), 0o755), os.Chmod(check, 0o644)); err != nil {
		return false, fmt.Errorf("make %s readable: %w", check, nodeerr.Cause(err))
	}

	fmt.Fprint(out, selinuxAdvice(selinuxMode))
	if !hasSystemd(k.etc) {
		_, err := fmt.Fprintf(out, "systemd does not run here. Start this command as root, now and at every boot:\n\n  %s\n\n", k.command())
		return false, err
	}
	if err := systemctl("daemon-reload", "enable "+addressUnit, action+" "+addressUnit); err != nil {
		return true, err
	}
	return true, datadir.SyncDir(filepath.Join(k.etc, "systemd/system/multi-user.target.wants")) // the link that enable made
}

// writeFile writes a file below etc durably, and makes it readable by everybody.
func (k *keepalived) writeFile(name string, text []byte) error {
	path := filepath.Join(k.etc, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	err = cmp.Or(err, file.Chmod(0o644), file.Sync(), file.Close())
	for dir := name; err == nil && dir != "."; { // the folders may be new too
		dir = filepath.Dir(dir)
		err = datadir.SyncDir(filepath.Join(k.etc, dir))
	}
	return err
}

// selinuxMode is the file that contains 1 while SELinux enforces its policy.
const selinuxMode = "/sys/fs/selinux/enforce"

// selinuxAdvice returns a paragraph for a machine on which SELinux may stop the check, or "".
func selinuxAdvice(modeFile string) string {
	if mode, _ := os.ReadFile(modeFile); strings.TrimSpace(string(mode)) != "1" { // the file is missing without SELinux
		return ""
	}
	return "SELinux may keep keepalived from checking the node. If 'todod status' says that keepalived does not run, allow it:\n\n" +
		"  sudo semanage permissive -a keepalived_t\n\n"
}

// removeKeepalived stops todod's keepalived and deletes its files, if there are any.
func removeKeepalived(etc string) error {
	unit := filepath.Join(etc, keepalivedUnit)
	if _, err := os.Stat(unit); err != nil {
		return nil
	}
	if hasSystemd(etc) {
		if err := systemctl("disable --now " + addressUnit); err != nil {
			return err
		}
	}
	return errors.Join(os.Remove(unit), os.RemoveAll(filepath.Join(etc, keepalivedConfig)),
		os.RemoveAll(filepath.Join(etc, keepalivedCheck)))
}

// hasSystemd reports whether a running systemd reads the units below etc, as sd_booted(3) does.
func hasSystemd(etc string) bool {
	_, err := os.Stat("/run/systemd/system")
	return err == nil && etc == "/etc"
}

func systemctl(lines ...string) error {
	for _, line := range lines {
		if out, err := exec.Command("systemctl", strings.Fields(line)...).CombinedOutput(); err != nil {
			return fmt.Errorf("systemctl %s: %w: %s", line, err, bytes.TrimSpace(out))
		}
	}
	return nil
}
