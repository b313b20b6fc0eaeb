package signin

import "testing"

func TestIsCommon(t *testing.T) {
	for password, want := range map[string]bool{
		"password": true, "Password1!": true, "Passwort2027": true, "12345678": true, "87654321": true,
		"qwertyui": true, "qwerty123": true, "aaaaaaaa": true, "üüüüüüüü": true,
		"a long and secret password": false, "password for the blue door": false, "admin804163957": false,
		"80416395": false, "tree frog": false,
	} {
		if got := IsCommon(password); got != want {
			t.Errorf("IsCommon(%q) = %t, want %t", password, got, want)
		}
	}
}
