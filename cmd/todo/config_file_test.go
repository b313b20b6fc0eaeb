package main

import (
	"os"
	"path/filepath"
	"testing"
)

func TestSettingsFilesThatRead(t *testing.T) {
	for text, want := range map[string]string{
		// TOML 1.0, sections "Keys" and "String".
		`list = 'home'`:                        "home",
		`"list"='a\b' # literal`:               `a\b`,
		"list = \"\"\"\nho\\\n  me\"\"\"\n":    "home",
		"\ufefflist = \"K\\u00fcche\"\r\n\r\n": "Küche",
		// Not TOML, but release 0.1.0 reads them.
		"list = \"a\"\nlist = \"b\"":        "b",
		`list = "K\xc3\xbcche\041"`:         "Küche!",
		"# K\xfcche\nlist = \"a\" # \xfc\n": "a",
	} {
		file := filepath.Join(t.TempDir(), "config.toml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := loadConfig(file)
		if err != nil || c.values["list"] != want {
			t.Errorf("%q: got %q, %v, want %q", text, c.values["list"], err, want)
		}
		if err := c.set("list", `new "one"`, false); err != nil {
			t.Fatal(err)
		}
		if c, err = loadConfig(file); err != nil || c.values["list"] != `new "one"` {
			t.Errorf("%q after a change: %v, %v", text, c.values, err)
		}
	}
}
