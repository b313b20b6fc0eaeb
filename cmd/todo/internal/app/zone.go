package app

import (
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"todod/cmd/internal/cli"
	"todod/httpapi/text/fold"
)

// ZoneFolder has a file for each time zone on most systems.
const ZoneFolder = "/usr/share/zoneinfo"

// ZoneName returns the IANA name of the user's time zone, which defines "today". An unnamed zone becomes its offset if
// that is in whole hours. If the machine has no time zone, as in a container, it returns "" and the list's zone
// applies.
func ZoneName(now time.Time) string {
	name := now.Location().String()
	if name == "UTC" && os.Getenv("TZ") == "" {
		return ""
	}
	if name == "Local" {
		file, _ := os.Readlink("/etc/localtime") // if it is not a link, the name is unknown
		_, name, _ = strings.Cut(file, "zoneinfo/")
	}
	if _, err := time.LoadLocation(name); err == nil && name != "" {
		return name
	}
	if _, offset := now.Zone(); offset%3600 == 0 {
		return fmt.Sprintf("Etc/GMT%+d", -offset/3600) // in these names + is west
	}
	return "UTC"
}

// CheckZone rejects an unknown time zone and suggests similar names.
func CheckZone(name string, folder fs.FS) error {
	if _, err := time.LoadLocation(name); err == nil && name != "Local" {
		return nil
	}
	hint := "zones have names like Europe/Berlin"
	if names := similarZones(name, folder); len(names) > 0 {
		hint = "did you mean " + strings.Join(names, " or ") + "?"
	}
	return cli.UsageError("there is no time zone %q: %s", name, hint)
}

// similarZones returns up to three zones whose name or city is close to name.
func similarZones(name string, folder fs.FS) (names []string) {
	normalize := func(s string) string { return strings.NewReplacer(" ", "", "_", "").Replace(fold.String(s)) }
	city := func(s string) string { return normalize(s[strings.LastIndexByte(s, '/')+1:]) }
	const tooFar = 3 // names at this edit distance are not similar
	const maxNames = 3
	best := tooFar
	_ = fs.WalkDir(folder, ".", func(path string, d fs.DirEntry, err error) error {
		// Take only names such as Europe/Berlin. The folders posix and right repeat all zones.
		if err != nil || d.IsDir() || !strings.Contains(path, "/") || strings.HasPrefix(path, "posix/") ||
			strings.HasPrefix(path, "right/") {
			return nil
		}
		distance := min(fold.Distance(normalize(name), normalize(path)), fold.Distance(city(name), city(path)))
		if distance < best {
			best = distance
			names = nil
		}
		if distance == best && distance < tooFar && len(names) < maxNames {
			names = append(names, path)
		}
		return nil
	})
	return names
}
