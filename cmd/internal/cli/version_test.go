package cli

import "testing"

func TestVersionOfModule(t *testing.T) {
	for module, want := range map[string]string{
		"(devel)":                            nextRelease + "-dev",
		"v0.3.1":                             "v0.3.1",
		"v0.0.0-20261225120000-0123456789ab": nextRelease + "-dev.20261225120000.0123456789ab",
		"v0.1.1-0.20261225120000-0123456789ab+dirty": nextRelease + "-dev.20261225120000.0123456789ab+dirty",
	} {
		if got := versionOf(module); got != want {
			t.Errorf("%s: %s, want %s", module, got, want)
		}
	}
}
