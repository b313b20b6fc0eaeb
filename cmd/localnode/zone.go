package localnode

import (
	"fmt"
	"time"
)

// Noon returns an IANA time zone in which the current time is between 12:00 and 13:00. Tests that depend on today's date use it
// so that they never cross midnight.
func Noon() *time.Location {
	west := time.Now().UTC().Hour() - 12
	if west == 0 {
		// A browser reports Etc/GMT+0 as UTC, which the page takes for a hidden zone. Abidjan has the same time all year.
		return time.FixedZone("Africa/Abidjan", 0)
	}
	return time.FixedZone(fmt.Sprintf("Etc/GMT%+d", west), -west*3600)
}
