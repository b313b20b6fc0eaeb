package need

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestChild runs in the child process of TestReport.
func TestChild(t *testing.T) {
	switch os.Getenv("NEED_CHILD") {
	case "programs":
		t.Run("both", func(t *testing.T) { Programs(t, "no-such-a", "no-such-b") })
		t.Run("one", func(t *testing.T) { Programs(t, "sh", "no-such-a") })
	case "root":
		Skip(t, Root())
		t.Error("the test went on")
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
			t.Errorf("%+v: %v\n%s", c, err, out)
		}
		if c.lacks == "nothing" && strings.Contains(string(out), "skipped") {
			t.Errorf("a complete run says: %s", out)
		}
	}
}
