// Package etag removes the marks that compression leaves on an entity tag. nginx makes the tag weak, and Caddy and
// todod append the content coding.
//
// RFC 9110, section 13.1.1, lets no weak tag match in If-Match. But todod's tags name a revision, which compression
// does not change.
package etag

import "strings"

// CodingSuffixes are the suffixes that name a content coding.
var CodingSuffixes = []string{"-gzip", "-br", "-zstd", "-deflate"}

// TrimCoding removes the suffix of one content coding from a tag without quotes. Any other suffix stays, because it
// may name the viewer.
func TrimCoding(opaque string) string {
	for _, suffix := range CodingSuffixes {
		if trimmed, found := strings.CutSuffix(opaque, suffix); found {
			return trimmed
		}
	}
	return opaque
}

// Uncompressed returns a quoted tag as it was before compression: W/"7.42" and "7.42-br" both give "7.42".
func Uncompressed(tag string) string {
	unclosed, isQuoted := strings.CutSuffix(tag, `"`)
	if !isQuoted {
		return tag
	}
	strong := strings.TrimPrefix(unclosed, "W/")
	return TrimCoding(strong) + `"`
}
