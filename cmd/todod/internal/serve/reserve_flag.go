package serve

import "todod/cmd/todod/internal/operator"

// reserveFlag is the flag for Config.DiskReserve.
type reserveFlag struct{ to *int64 }

func (r reserveFlag) String() string {
	if r.to == nil || *r.to == 0 {
		return ""
	}
	return operator.BytesText(max(*r.to, 0))
}

// Set parses a size. It stores 0 (no reserve) as -1, as Config.DiskReserve expects.
func (r reserveFlag) Set(text string) error {
	n, err := operator.ParseBytes(text)
	*r.to = n
	if n == 0 {
		*r.to = -1
	}
	return err
}

func (reserveFlag) Type() string { return "size" }
