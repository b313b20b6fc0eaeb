package main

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

// bytesText formats a size, such as 63.5MiB.
func bytesText(n int64) string {
	for _, u := range units {
		if n >= u.bytes {
			return strings.TrimSuffix(fmt.Sprintf("%.1f", float64(n)/float64(u.bytes)), ".0") + u.name
		}
	}
	return strconv.FormatInt(n, 10) + "B"
}

// parseBytes reads a size such as 512 or 64MiB.
func parseBytes(text string) (int64, error) {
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

// reserveFlag is the flag for Config.DiskReserve.
type reserveFlag struct{ to *int64 }

func (r reserveFlag) String() string {
	if r.to == nil || *r.to == 0 {
		return ""
	}
	return bytesText(max(*r.to, 0))
}

// Set parses a size. It stores 0 (no reserve) as -1, as Config.DiskReserve expects.
func (r reserveFlag) Set(text string) error {
	n, err := parseBytes(text)
	*r.to = n
	if n == 0 {
		*r.to = -1
	}
	return err
}

func (reserveFlag) Type() string { return "size" }
