package testseed_test

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"todod/deploy/testseed"
)

// TestChild fails with all that it has drawn.
func TestChild(t *testing.T) {
	if os.Getenv("TESTSEED_CHILD") == "" {
		t.Skip("it is started by the other tests")
	}
	var drawn []uint64
	testseed.Check(t, func(t *rapid.T) { drawn = append(drawn, rapid.Uint64().Draw(t, "n")) })
	t.Errorf("\nrapid: %v\nrand: %v\ncases: %v", drawn, testseed.Rand(t, 1).Uint64(), testseed.Cases(t, 3))
}

func runChild(seed string) string {
	child := exec.Command(os.Args[0], "-test.run=^TestChild$")
	child.Env = []string{"TESTSEED_CHILD=1", "TESTSEED=" + seed}
	out, _ := child.CombinedOutput() // it always fails
	return string(out)
}

func draws(t *testing.T, output string) []string {
	t.Helper()
	lines := regexp.MustCompile(`(?m)^ *(rapid|rand|cases): .*`).FindAllString(output, -1)
	if len(lines) != 3 {
		t.Fatalf("the child printed:\n%s", output)
	}
	return lines
}

func TestFailureSaysHowToRepeatIt(t *testing.T) {
	failure := runChild("0")
	hint := regexp.MustCompile(`repeat with TESTSEED=(\d+)`).FindStringSubmatch(failure)
	if hint == nil {
		t.Fatalf("the failure names no seed:\n%s", failure)
	}

	first, repeated, other := draws(t, failure), draws(t, runChild(hint[1])), draws(t, runChild("0"))
	for i := range first {
		if repeated[i] != first[i] {
			t.Errorf("seed %s gave\n%s\nand then\n%s", hint[1], first[i], repeated[i])
		}
		if other[i] == first[i] {
			t.Errorf("two fresh seeds gave\n%s", first[i])
		}
	}
}

func TestSeedIsOneByDefault(t *testing.T) {
	if unset, one := draws(t, runChild("")), draws(t, runChild("1")); !slices.Equal(unset, one) {
		t.Errorf("without a seed: %v\nwith seed 1: %v", unset, one)
	}
}

func TestSeedsShareNoCase(t *testing.T) {
	for seed, want := range map[string]string{"1": "[0 1 2]", "2": "[3 4 5]"} {
		t.Setenv("TESTSEED", seed)
		if got := fmt.Sprint(testseed.Cases(t, 3)); got != want {
			t.Errorf("seed %s has the cases %s, want %s", seed, got, want)
		}
	}
}

func TestBadSeedIsRefused(t *testing.T) {
	if out := runChild("seven"); !strings.Contains(out, `TESTSEED is "seven": set it to a whole number`) {
		t.Errorf("the child printed:\n%s", out)
	}
}
