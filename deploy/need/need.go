// Package need decides what happens to a test if this machine lacks a program, a download or a privilege.
//
// The test is skipped, and a line is added to the file that TODOD_TEST_SKIPS names. make prints a summary of that file.
// With TODOD_TEST_STRICT=1, a missing Debian package, a failed download or too short a timeout fails the test instead.
//
// The tests of every top-level folder use this package, so it is not internal. The programs do not link it.
package need

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"testing"
)

// Lack describes something that a test needs and this machine does not have.
type Lack struct {
	what   string
	remedy string
	inCI   bool // .ci/run provides it
}

// debianPackages names the package of each program whose package has another name.
var debianPackages = map[string]string{
	"/usr/libexec/evolution-calendar-factory": "evolution-data-server",

	"WebKitWebDriver":    "webkit2gtk-driver",
	"Xvfb":               "xvfb",
	"calcurse-caldav":    "calcurse",
	"certutil":           "libnss3-tools",
	"dbus-run-session":   "dbus",
	"deb-systemd-helper": "init-system-helpers",
	"ip":                 "iproute2",
	"mkfifo":             "coreutils",
	"nft":                "nftables",
	"nginx":              "nginx-light",
	"node":               "nodejs",
	"promtool":           "prometheus",
	"sh":                 "dash",
	"ss":                 "iproute2",
	"systemd-analyze":    "systemd",
	"task":               "taskwarrior",
	"todo-txt":           "todotxt-cli",
}

// Package is a missing Debian package.
func Package(name string) Lack {
	return Lack{what: name, remedy: "apt install " + name, inCI: true}
}

// Download is a program or library that Go or npm could not fetch.
func Download(name string) Lack {
	return Lack{what: name, remedy: "let the tests download it", inCI: true}
}

// Root is the privilege to mount disks, make networks and act as another user.
func Root() Lack {
	return Lack{what: "root", remedy: "run the tests as root on Linux, outside a container"}
}

// Linux is missing on every other system.
func Linux() Lack {
	return Lack{what: "Linux", remedy: "run the tests on Linux"}
}

// Other is anything else. The remedy says how to get it.
func Other(what, remedy string) Lack {
	return Lack{what: what, remedy: remedy}
}

// Omit records that a test leaves something out, or ends it with a failure in a strict run. The details go to the test's log.
// Every other function of this package decides through Omit.
func Omit(t testing.TB, lack Lack, details ...any) {
	t.Helper()
	if len(details) > 0 {
		t.Log(details...)
	}

	line := fmt.Sprintf("%s: %s", lack.what, lack.remedy)
	if lack.inCI && os.Getenv("TODOD_TEST_STRICT") == "1" {
		t.Fatalf("a strict run needs %s", line)
	}

	t.Logf("skipped without %s", line)
	if err := record(line + "\t" + t.Name()); err != nil {
		t.Fatalf("record a skip: %v", err)
	}
}

// record appends a line to the list of skips, if there is one. The tests of several packages may do that at once.
func record(line string) error {
	path := os.Getenv("TODOD_TEST_SKIPS")
	if path == "" {
		return nil
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = file.WriteString(line + "\n")
	return errors.Join(err, file.Close())
}

// Skip is Omit for the whole rest of a test.
func Skip(t testing.TB, lack Lack, details ...any) {
	t.Helper()
	Omit(t, lack, details...)
	t.SkipNow()
}

// Target skips a long test in a plain "go test", whose default timeout of ten minutes is too short for all of them.
// It names the target of make that runs the test. With -run or another -timeout the test runs, and a benchmark always runs.
func Target(t testing.TB, target string) {
	t.Helper()
	if _, isBenchmark := t.(*testing.B); isBenchmark {
		return
	}

	hasDefaultTimeout := flag.Lookup("test.timeout").Value.String() == "10m0s"
	isSelected := flag.Lookup("test.run").Value.String() != ""
	if hasDefaultTimeout && !isSelected {
		Skip(t, Lack{what: "a longer timeout", remedy: "run 'make " + target + "'", inCI: true})
	}
}

// HasPrograms reports whether all programs are installed. It calls Omit for each missing one.
func HasPrograms(t testing.TB, names ...string) bool {
	t.Helper()
	all := true
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			Omit(t, Package(cmp.Or(debianPackages[name], name)))
			all = false
		}
	}
	return all
}

// Programs skips a test unless all programs are installed.
func Programs(t testing.TB, names ...string) {
	t.Helper()
	if !HasPrograms(t, names...) {
		t.SkipNow()
	}
}

// Program returns the path of a program, or skips the test.
func Program(t testing.TB, name string) string {
	t.Helper()
	Programs(t, name)
	path, _ := exec.LookPath(name) // Programs has just found it
	return path
}

// HasPython reports whether the system's Python has a module. It calls Omit if not.
func HasPython(t testing.TB, module string) bool {
	t.Helper()
	err := exec.Command("/usr/bin/python3", "-c", "import "+module).Run()
	if err != nil {
		Omit(t, Package("python3-"+module))
	}
	return err == nil
}

// Python skips a test unless the system's Python has a module.
func Python(t testing.TB, module string) {
	t.Helper()
	if !HasPython(t, module) {
		t.SkipNow()
	}
}

// HasNPM installs a package, such as tsdav@2.5.2, into dir and reports whether that worked. It calls Omit if not.
func HasNPM(t testing.TB, dir, name string) bool {
	t.Helper()
	if !HasPrograms(t, "node", "npm") {
		return false
	}
	npm := exec.Command("npm", "install", "--prefix", dir, "--prefer-offline", "--fetch-retry-maxtimeout=2000",
		"--fetch-retry-mintimeout=1000", "--no-audit", "--no-fund", "--ignore-scripts", name)
	out, err := npm.CombinedOutput()
	if err != nil {
		Omit(t, Download(name), err, string(out))
	}
	return err == nil
}

// NPM installs a package into dir, or skips the test.
func NPM(t testing.TB, dir, name string) {
	t.Helper()
	if !HasNPM(t, dir, name) {
		t.SkipNow()
	}
}

// GoProgram installs a program, given as PATH@VERSION, into dir, or skips the test.
func GoProgram(t testing.TB, dir, name string) {
	t.Helper()
	install := exec.Command("go", "install", name)
	install.Env = append(os.Environ(), "GOBIN="+dir)
	if out, err := install.CombinedOutput(); err != nil {
		Skip(t, Download(name), err, string(out))
	}
}
