package todo

import (
	"strings"
	"unicode/utf8"
)

// MaxDisplayName limits a person's display name, in Unicode code points.
const MaxDisplayName = 40

// DisplayName validates a person's display name, and returns it in NFC and with single spaces. It uses Unicode tables, so Apply
// must not call it.
func DisplayName(name string) (string, error) {
	if len(name) <= 64*MaxDisplayName && utf8.ValidString(name) && !strings.ContainsFunc(name, disturbsLine) {
		name = NFC(strings.Join(strings.Fields(name), " "))
	}
	return name, CheckDisplayName(name)
}

// CheckDisplayName validates a stored display name. It uses no Unicode tables.
func CheckDisplayName(name string) error {
	switch {
	case !utf8.ValidString(name):
		return invalid("display_name", "must be valid UTF-8")
	case strings.ContainsFunc(name, disturbsLine):
		return invalid("display_name", "must have no control characters or direction marks")
	case name == "" || utf8.RuneCountInString(name) > MaxDisplayName:
		return invalid("display_name", "must have 1 to %d characters", MaxDisplayName)
	}
	return nil
}

// disturbsLine reports whether r is a control character, a line or paragraph separator, or has the Unicode property Bidi_Control.
func disturbsLine(r rune) bool {
	return r < 0x20 || r >= 0x7f && r <= 0x9f ||
		r == 0x061c || r == 0x200e || r == 0x200f ||
		r >= 0x2028 && r <= 0x202e || r >= 0x2066 && r <= 0x2069
}
