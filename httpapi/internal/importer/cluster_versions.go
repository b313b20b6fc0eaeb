package importer

// The cluster versions from which features work. deploy/docs/upgrades.md lists the versions.
const (
	assigneesSince = 2
	quietSince     = 2
	sectionsSince  = 2

	chosenZoneSince      = 3
	renamedSectionsSince = 3

	bytesSince = 8
)
