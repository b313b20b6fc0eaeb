package advice

import "testing"

func TestStepsAreOneLineUntilUnfolded(t *testing.T) {
	steps := Steps{"Stop n1. If it hangs, kill it", "On n1, run A, then B", "Start n1"}
	line := "n1 is old: it lacks writes. To repair it: " + steps.String()
	wantLine := "n1 is old: it lacks writes. To repair it: (1) Stop n1. If it hangs, kill it. (2) On n1, run A, then B. (3) Start n1."
	if line != wantLine {
		t.Errorf("the line is %q, want %q", line, wantLine)
	}

	want := "before\nn1 is old: it lacks writes. To repair it:\n1. Stop n1. If it hangs, kill it.\n2. On n1, run A, then B.\n3. Start n1.\n"
	if got := Unfold("before\n" + line + "\n"); got != want {
		t.Errorf("the list is %q, want %q", got, want)
	}
}

func TestUnfoldLeavesOtherTextsAlone(t *testing.T) {
	for _, text := range []string{
		"",
		"todod: check 'todod status', run 'todod token' there, then 'todod reset' here, and start the node.",
		"added: (1) Wash",
		"added: (1) Wash. (3) Fold.",
		"added: (1) Wash (2) Dry",
		"Wash. (2) Dry.",
	} {
		if got := Unfold(text); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
}
