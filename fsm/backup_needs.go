package fsm

// Backups of a cluster at sameBackupsAt hold nothing that the version before it lacks. Its history has the same records.
const sameBackupsAt = 6

// backupNeeds returns the lowest cluster version that can restore a backup of a cluster at a version.
func backupNeeds(version uint64) uint64 {
	if version == sameBackupsAt {
		return version - 1
	}
	return version
}
