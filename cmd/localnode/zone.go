package localnode

import (
	"fmt"
	"time"
)

// Noon returns an IANA time zone in which the current time is between 12:00 and 13:00. Tests that depend on today's date use it
// so that they never cross midnight.
func Noon() *time.Location {
	west := time.Now().UTC().Hour() - 12
	return time.FixedZone(fmt.Sprintf("Etc/GMT%+d", west), -west*3600)
}
