package signin

import (
	"slices"
	"strings"
)

// commonWords are tried first by anybody who guesses, alone and with digits or signs after them.
var commonWords = []string{
	"password", "passw0rd", "p@ssword", "p@ssw0rd", "passwort", "motdepasse", "contraseña", "contrasena",
	"todod", "admin", "administrator", "welcome", "letmein", "changeme", "secret", "iloveyou",
	"qwerty", "qwertz", "azerty", "abc", "abcd", "test", "sunshine", "princess", "football", "baseball", "superman",
}

// commonRuns are the digits, the alphabet and the rows of keyboards.
var commonRuns = []string{
	"01234567890", "09876543210", "abcdefghijklmnopqrstuvwxyz",
	"qwertyuiop", "qwertzuiop", "azertyuiop", "asdfghjkl", "1q2w3e4r5t6y", "1qaz2wsx3edc",
}

// maxCommonSuffix is how many digits and signs after a common word still leave it easy to guess, as in "password2024!".
const maxCommonSuffix = 5

// IsCommon reports whether a password is among the first that somebody would guess: a common word, a run of keys, or
// one character again and again. NIST SP 800-63B asks for such a check of new passwords.
func IsCommon(password string) bool {
	password = strings.ToLower(password)
	word := strings.TrimRight(password, "0123456789!?.*#")
	if slices.Contains(commonWords, word) && len(password)-len(word) <= maxCommonSuffix {
		return true
	}
	if len(slices.Compact([]rune(password))) == 1 {
		return true
	}
	return slices.ContainsFunc(commonRuns, func(run string) bool { return strings.Contains(run, password) })
}
