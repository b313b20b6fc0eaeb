package due

import (
	"strings"
	"sync"
	"time"

	"todod/fsm/todo"
)

const (
	// maxZone is the longest name of a zone in bytes; the longest that exists has 32.
	maxZone = 64
	// maxZones is how many zones are cached. There are about 600 names.
	maxZones = 1024
)

// zones caches zones: loading one takes 50 us, and a page may name 1,000.
var zones = struct {
	sync.RWMutex
	byName map[string]*time.Location
}{byName: map[string]*time.Location{}}

// Zone returns the zone of an IANA name, or a *todo.Invalid of the field tz. It may be called concurrently.
func Zone(name string) (*time.Location, error) {
	zones.RLock()
	zone := zones.byName[name]
	zones.RUnlock()
	if zone != nil {
		return zone, nil
	}
	if !isZoneName(name) {
		return nil, unknownZone()
	}
	name = strings.Clone(name) // the zone keeps its name, which may share the bytes of a database row
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil, unknownZone()
	}
	zones.Lock()
	defer zones.Unlock()
	if len(zones.byName) < maxZones {
		zones.byName[name] = zone
	}
	return zone, nil
}

// ZoneOf returns the time zone of a list or its owner, and UTC if there is none or one that this machine does not know.
func ZoneOf(l *todo.List) *time.Location {
	if zone, err := Zone(l.Zone()); err == nil {
		return zone
	}
	return time.UTC
}

func unknownZone() error {
	return invalid("tz", "must be the name of a time zone like Europe/Berlin")
}

// isZoneName reports whether name looks like an IANA time zone name, such as "Europe/Berlin". It is stricter than
// time.LoadLocation, which also accepts "", the machine-dependent "Local", and other files beside the zones, such as
// those in right/, which count leap seconds.
func isZoneName(name string) bool {
	if len(name) > maxZone {
		return false
	}
	area, _, _ := strings.Cut(name, "/")
	switch area {
	case "Local", "localtime", "posixrules", "posix", "right", "SystemV", "Factory":
		return false
	}
	for part := range strings.SplitSeq(name, "/") {
		if part == "" || !isLetter(part[0]) {
			return false
		}
		for i := range len(part) {
			c := part[i]
			isDigit := '0' <= c && c <= '9'
			allowed := isLetter(c) || isDigit || c == '_' || c == '-' || c == '+'
			if !allowed {
				return false
			}
		}
	}
	return true
}

func isLetter(c byte) bool { return c >= 'A' && c <= 'Z' || c >= 'a' && c <= 'z' }
