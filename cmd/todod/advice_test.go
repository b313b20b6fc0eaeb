package main

import "testing"

func TestAdviceToResetRepeatsTheFolderFlags(t *testing.T) {
	for _, c := range []struct {
		args []string
		want string
	}{
		{nil, `'todod reset'`},
		{[]string{"--id", "n2"}, `'todod reset --id n2'`},
		{[]string{"--id=n2", "--data", "/srv/to do's"}, `'todod reset --data /srv/to\ do\'s --id n2'`},
	} {
		cmd := serveCommand()
		if err := cmd.ParseFlags(c.args); err != nil {
			t.Fatal(err)
		}
		if got := folderAdvice(cmd).Replace("'todod reset'"); got != c.want {
			t.Errorf("serve %q advises %s, want %s", c.args, got, c.want)
		}
	}
}
