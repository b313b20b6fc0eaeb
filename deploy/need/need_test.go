package need

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestChild runs in the child processes of the other tests.
func TestChild(t *testing.T) {
	switch os.Getenv("NEED_CHILD") {
	case "programs":
		t.Run("both", func(t *testing.T) { Programs(t, "no-such-a", "no-such-b") })
		t.Run("one", func(t *testing.T) { Programs(t, "sh", "no-such-a") })
	case "root":
		Skip(t, Root())
		t.Error("the test went on")
	case "time":
		Target(t, "slow-test")
	default:
		Programs(t, "sh")
	}
}

func TestReport(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		lacks, strict string
		passes        bool
		says          string
	}{
		{"nothing", "1", true, "PASS\n"},
		{"programs", "", true, "   2 without programs: apt install no-such-a no-such-b\n"},
		{"programs", "1", false, "a strict run needs no-such-a: apt install no-such-a\n"},
		{"root", "1", true, "   1 without root: run the tests as root"},
	} {
		cmd := exec.Command("./report", self, "-test.run=^TestChild$")
		cmd.Env = append(os.Environ(), "CI=true", "NEED_CHILD="+c.lacks, "TODOD_TEST_STRICT="+c.strict)
		out, err := cmd.CombinedOutput()
		if (err == nil) != c.passes || !strings.Contains(string(out), c.says) {
			t.Errorf("the child test ended with %[2]v, want the outcome and the text of %+[1]v:\n%[3]s", c, err, out)
		}
		if c.lacks == "nothing" && strings.Contains(string(out), "skipped") {
			t.Errorf("a complete run says: %s", out)
		}
	}
}

// go test passes -test.timeout=10m0s unless it is given another timeout.
func TestTarget(t *testing.T) {
	for _, c := range []struct{ flags, strict, result string }{
		{"-test.timeout=10m0s", "", "SKIP"},
		{"-test.timeout=10m0s", "1", "FAIL"},
		{"-test.timeout=10m0s -test.run=Child", "1", "PASS"},
		{"-test.timeout=30m", "1", "PASS"},
		{"-test.timeout=0", "1", "PASS"},
	} {
		cmd := exec.Command(os.Args[0], strings.Fields("-test.v -test.skip=Report|Target "+c.flags)...)
		cmd.Env = append(os.Environ(), "NEED_CHILD=time", "TODOD_TEST_SKIPS=", "TODOD_TEST_STRICT="+c.strict)
		out, _ := cmd.CombinedOutput()
		if !strings.Contains(string(out), "--- "+c.result+": TestChild") {
			t.Errorf("the child test of %+v did not end with %s:\n%s", c, c.result, out)
		}
		if c.result != "PASS" && !strings.Contains(string(out), "run 'make slow-test'") {
			t.Errorf("%+v does not name the target:\n%s", c, out)
		}
	}
}
