package localnode

import (
	"fmt"
	"time"
)

// Noon returns a time zone, with its IANA name, in which it is between 12:00 and 13:00 now. Tests that say "today" run in it, so that
// they never meet midnight.
func Noon() *time.Location {
	west := time.Now().UTC().Hour() - 12
	return time.FixedZone(fmt.Sprintf("Etc/GMT%+d", west), -west*3600)
}
