package dav

// The cluster versions from which features work. deploy/docs/upgrades.md lists the versions.
const (
	editsVersion = 2 // a command carries the calendar object of the next occurrence

	chosenZoneVersion = 3
)
