package cli

import "testing"

func TestNumberSteps(t *testing.T) {
	const (
		chain         = "check 'todod status' on a member, run 'todod token' there, then 'todod reset --join TOKEN' here, and start the node"
		numberedChain = "1. Check 'todod status' on a member.\n2. Run 'todod token' there.\n" +
			"3. Then 'todod reset --join TOKEN' here.\n4. Start the node."
	)
	for _, c := range []struct{ name, advice, want string }{
		{"steps in one sentence", "todod: the log is damaged: " + chain + "\n", "todod: the log is damaged:\n" + numberedChain + "\n"},
		{"a purpose", "todod: n1 was removed. To join again, " + chain, "todod: n1 was removed. To join again:\n" + numberedChain},
		{"an alternative", "the key is missing: restore it, or " + chain, "the key is missing: restore it, or:\n" + numberedChain},
		{
			"remarks get no number",
			"it is damaged: " + chain + ". Without a leader, see 'todod recover --help'. For this node, add --id n1 to 'todod reset'.",
			"it is damaged:\n" + numberedChain + "\nWithout a leader, see 'todod recover --help'. For this node, add --id n1 to 'todod reset'.",
		},
		{
			"a condition keeps its steps",
			"n1 is old: It lacks writes. Save them with 'todod backup FILE'. Start n1 from its newest folder. " +
				"Otherwise run 'todod token', then 'todod reset' here.",
			"n1 is old: It lacks writes.\n1. Save them with 'todod backup FILE'.\n2. Start n1 from its newest folder.\n" +
				"3. Otherwise run 'todod token', then 'todod reset' here.",
		},
	} {
		if got := NumberSteps(c.advice); got != c.want {
			t.Errorf("%s: got\n%s\nwant\n%s", c.name, got, c.want)
		}
	}

	for _, plain := range []string{
		"todod: see 'todod status'. For this node, add --server n2:5454 to 'todod status'.",
		"todod: run 'todod token', then 'todod join TOKEN'",
		"added: Wash. Dry. Fold. Then run 'todo ls', then 'todo done 1'",
	} {
		if got := NumberSteps(plain); got != plain {
			t.Errorf("a line with few steps became\n%s", got)
		}
	}
}
