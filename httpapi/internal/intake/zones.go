package intake

import (
	_ "embed"
	"regexp"
	"strings"
	"sync"
	"time"

	"todod/server/calendar/due"
)

// windowsZones maps Windows time zone names to IANA names. The data is from CLDR (windowsZones.xml).
//
//go:embed windows_zones.txt
var windowsZones string

// otherNames maps Windows zone names and city names to IANA names.
var otherNames = sync.OnceValue(func() map[string]string {
	zones := map[string]string{}
	for line := range strings.Lines(windowsZones) {
		name, zone, _ := strings.Cut(strings.TrimSpace(line), "=")
		zones[name] = zone
		zones[cityOf(zone)] = zone
	}
	for _, zone := range commonZones {
		zones[cityOf(zone)] = zone
	}
	return zones
})

func cityOf(zone string) string {
	return strings.ReplaceAll(zone[strings.LastIndex(zone, "/")+1:], "_", " ")
}

// ZoneName returns the IANA name of a time zone, or "" if it is unknown. It accepts an IANA name with an optional vendor prefix
// ("/mozilla.org/20050126_1/Europe/Berlin"), a Windows name ("W. Europe Standard Time"), or a Windows display name ("(UTC+01:00)
// Amsterdam, Berlin, Bern", "Eastern Time (US & Canada)").
func ZoneName(name string) string {
	name = strings.Trim(name, `"' `)
	if len(name) > 255 {
		return ""
	}

	candidates := []string{name, otherNames()[name]}
	if parts := strings.Split(name, "/"); len(parts) > 2 { // after a prefix, the name has two or three parts
		candidates = append(candidates, strings.Join(parts[len(parts)-2:], "/"), strings.Join(parts[len(parts)-3:], "/"))
	}

	_, place, hasOffset := strings.Cut(name, ") ")
	if !hasOffset {
		place = name
	}
	place, _, _ = strings.Cut(place, " (")
	candidates = append(candidates,
		otherNames()[strings.TrimSuffix(place, " Time")+" Standard Time"],
		otherNames()[place+"n Standard Time"], // "Alaska" has "Alaskan Standard Time"
	)
	for city := range strings.SplitSeq(place, ", ") {
		candidates = append(candidates, otherNames()[city])
	}

	for _, name := range candidates {
		if name == "" {
			continue
		}
		if _, err := due.Zone(name); err == nil {
			return name
		}
	}

	if m := zoneOffsetForm.FindStringSubmatch(name); m != nil { // fall back to a fixed offset
		if at, err := time.Parse("-0700", m[1]+m[2]); err == nil {
			_, offset := at.Zone()
			return ZoneByOffsets(offset, offset)
		}
	}
	return ""
}

var zoneOffsetForm = regexp.MustCompile(`^\(?(?:UTC|GMT) ?([+-][0-9]{2}):?([0-9]{2})(?:\)|$)`)

// commonZones lists one representative zone for each common pair of UTC offsets.
var commonZones = []string{
	"Europe/London",
	"Europe/Berlin",
	"Europe/Helsinki",
	"America/St_Johns",
	"America/Halifax",
	"America/New_York",
	"America/Chicago",
	"America/Denver",
	"America/Los_Angeles",
	"America/Anchorage",
	"Australia/Adelaide",
	"Australia/Sydney",
	"Pacific/Auckland",
	"America/Santiago",
	"Asia/Kolkata",
}

// ZoneByOffsets returns a zone with the given offsets in January and July, in seconds east of UTC, or "" if none is known.
func ZoneByOffsets(january, july int) string {
	if january == 0 && july == 0 {
		return "UTC"
	}
	if january == july && january%3600 == 0 {
		// These names have the opposite sign and no leading zero: UTC+2 is Etc/GMT-2.
		name := "Etc/GMT" + time.Unix(0, 0).In(time.FixedZone("", -january)).Format("-07")
		name = strings.Replace(strings.Replace(name, "+0", "+", 1), "-0", "-", 1)
		if _, err := due.Zone(name); err == nil {
			return name
		}
	}
	for _, name := range commonZones {
		zone, err := due.Zone(name)
		if err != nil {
			continue
		}
		_, inJanuary := time.Date(2026, 1, 1, 0, 0, 0, 0, zone).Zone()
		_, inJuly := time.Date(2026, 7, 1, 0, 0, 0, 0, zone).Zone()
		if inJanuary == january && inJuly == july {
			return name
		}
	}
	return ""
}
