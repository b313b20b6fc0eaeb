package intake

import (
	"testing"
	_ "time/tzdata"
)

func TestNamesOfZones(t *testing.T) {
	for name, want := range map[string]string{
		"Europe/Berlin": "Europe/Berlin", "W. Europe Standard Time": "Europe/Berlin", "/mozilla.org/20050126_1/Europe/Paris": "Europe/Paris",
		"(UTC+01:00) Amsterdam, Berlin, Bern, Rome, Stockholm, Vienna": "Europe/Berlin", "(UTC-05:00) Eastern Time (US & Canada)": "America/New_York",
		"(UTC+02:00) Helsinki, Kyiv, Riga, Sofia, Tallinn, Vilnius": "Europe/Helsinki", "(UTC+05:30) Chennai, Kolkata, Mumbai, New Delhi": "Asia/Kolkata",
		"(UTC-09:00) Alaska": "America/Anchorage", "(UTC-03:00) Brasilia": "Etc/GMT+3", "GMT+0100": "Etc/GMT-1", "Pacific Time (US & Canada)": "America/Los_Angeles", "Mars": "", "": "",
	} {
		if got := ZoneName(name); got != want {
			t.Errorf("%q is %q, want %q", name, got, want)
		}
	}
}
