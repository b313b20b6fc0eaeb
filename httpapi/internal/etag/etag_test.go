package etag

import "testing"

func TestUncompressed(t *testing.T) {
	for tag, want := range map[string]string{
		``:                             ``,
		`*`:                            `*`,
		`"7.42"`:                       `"7.42"`,
		`W/"7.42"`:                     `"7.42"`,
		`W/"7.42-gzip"`:                `"7.42"`,
		`"7.42-br"`:                    `"7.42"`,
		`"7.42-deflate"`:               `"7.42"`,
		`"7.42-other"`:                 `"7.42-other"`,
		`"7.42-0123456789abcdef"`:      `"7.42-0123456789abcdef"`,
		`"7.42-0123456789abcdef-zstd"`: `"7.42-0123456789abcdef"`,
	} {
		if got := Uncompressed(tag); got != want {
			t.Errorf("Uncompressed(%s) = %s, want %s", tag, got, want)
		}
	}
}
