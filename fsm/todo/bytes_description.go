package todo

import "crypto/sha256"

// DescribeBytes returns the line that stands for a binary or large value wherever only text can be shown.
func DescribeBytes(data []byte) string {
	return BytesRef{Size: len(data), SHA256: sha256.Sum256(data)}.describe()
}

// IsDescription reports whether a text has the form of a result of DescribeBytes.
func IsDescription(text string) bool { return description.MatchString(text) }
