package signin

import (
	"strings"
	"testing"
	"time"
)

func TestToken(t *testing.T) {
	token := NewToken()
	if err := CheckToken(token); err != nil || len(token) != len(TokenPrefix)+secretLen+sumLen || token == NewToken() {
		t.Fatalf("the token %s gave %v, want a valid and unique token of the usual length", token, err)
	}
	for i := range token { // each typing error is noticed
		changed := []byte(token)
		changed[i]++
		if err := CheckToken(string(changed)); err == nil || strings.Contains(err.Error(), token[10:]) {
			t.Errorf("with another character %d: %v", i, err)
		}
	}
	for _, bad := range []string{"", TokenPrefix, token[:len(token)-1], token + "a", strings.ToUpper(token)} {
		if CheckToken(bad) == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}

func TestPageToken(t *testing.T) {
	ends := time.Unix(1798106400, 0)
	text := NewPageToken("PERSON", "session", ends)
	got, err := ParsePageToken(text)
	if err != nil || got.Person != "PERSON" || !got.Ends.Equal(ends) || !got.Proves("session") || got.Proves("another") {
		t.Errorf("%s became %+v, %v", text, got, err)
	}
	for _, changed := range []string{strings.Replace(text, "PERSON", "OTHER", 1), strings.Replace(text, "_17", "_27", 1)} {
		if got, err := ParsePageToken(changed); err == nil && got.Proves("session") {
			t.Errorf("%s was accepted", changed)
		}
	}
	for _, bad := range []string{"", PageTokenPrefix, "tdp_A_1", "tdp_A_x_ab", "tdp_A_01_ab", text + "_"} {
		if _, err := ParsePageToken(bad); err == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}

func TestBrowser(t *testing.T) {
	mark := NewBrowser("hash")
	if Browser(mark, "hash") == "" {
		t.Error("a valid browser mark was not recognised")
	}
	for _, bad := range []string{Browser(mark, "other"), Browser(mark, ""), Browser("", "hash"), Browser("x"+mark, "hash")} {
		if bad != "" {
			t.Errorf("a wrong mark gives the browser %s", bad)
		}
	}
}

func FuzzParsePageToken(f *testing.F) {
	f.Add(NewPageToken("PERSON", "session", time.Unix(1, 0)))
	f.Fuzz(func(t *testing.T, text string) {
		if token, err := ParsePageToken(text); err == nil && token.text()+"_"+token.sum != text {
			t.Errorf("%q became %+v", text, token)
		}
	})
}
