package operator

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// units are the units of sizes, the largest first.
var units = []struct {
	name  string
	bytes int64
}{{"TiB", 1 << 40}, {"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}}

// BytesText formats a size, such as 63.5MiB.
func BytesText(n int64) string {
	for _, u := range units {
		if n >= u.bytes {
			return strings.TrimSuffix(fmt.Sprintf("%.1f", float64(n)/float64(u.bytes)), ".0") + u.name
		}
	}
	return strconv.FormatInt(n, 10) + "B"
}

// ParseBytes reads a size such as 512 or 64MiB.
func ParseBytes(text string) (int64, error) {
	number, unit := strings.TrimSuffix(text, "B"), int64(1)
	for _, u := range units {
		if rest, ok := strings.CutSuffix(text, u.name); ok {
			number, unit = rest, u.bytes
			break
		}
	}
	n, err := strconv.ParseFloat(number, 64)
	if size := n * float64(unit); err == nil && n >= 0 && size < math.MaxInt64 {
		return int64(size), nil
	}
	return 0, fmt.Errorf("%q is not a size: write it as 64MiB", text)
}
