package api

import "time"

// Cluster is the state of the cluster as one node sees it.
type Cluster struct {
	ID       string   `json:"id"`
	Leader   string   `json:"leader"`
	Term     uint64   `json:"term"`
	Commit   uint64   `json:"commit"`
	Applied  uint64   `json:"applied"`
	Snapshot uint64   `json:"snapshot"` // index of the last log entry in this node's newest snapshot
	State    string   `json:"state"`    // empty, joining, member, removed
	Group    string   `json:"group"`
	Folder   string   `json:"folder"`
	Version  string   `json:"version"`
	Reads    uint64   `json:"reads"` // the highest cluster version that this node can read
	Expect   int      `json:"expect,omitempty"`
	Sees     []string `json:"sees,omitempty"`
	Members  []Member `json:"members"`

	GroupVersion uint64      `json:"group_version"` // 0 before there is a cluster
	Diverged     *Divergence `json:"diverged,omitempty"`
	CA           string      `json:"ca,omitempty"` // SHA-256 of the certificate at /ca.pem, in hex

	Certificates []Certificate   `json:"certificates,omitempty"` // of this node, for public names and addresses
	Address      *ClusterAddress `json:"address,omitempty"`      // nil before 'todod setup'

	Problems  []ClusterProblem `json:"problems,omitempty"`
	Alerts    *AlertTargets    `json:"alerts,omitempty"`
	Heartbeat *Heartbeat       `json:"heartbeat,omitempty"`

	Attachments *AttachmentUsage `json:"attachments,omitempty"` // for admins
}

// Member is a node of the cluster.
type Member struct {
	ID            string `json:"id"`
	HTTP          string `json:"http"`
	Raft          string `json:"raft"`
	Voter         bool   `json:"voter"`
	NonVoter      bool   `json:"non_voter,omitempty"` // it gets no vote until it is promoted
	Alive         *bool  `json:"alive"`
	LastContactMS int64  `json:"last_contact_ms"`
	Applied       uint64 `json:"applied"`
	Version       string `json:"version"`
	Reads         uint64 `json:"reads"`           // the highest cluster version that it can read, or 0 if not known
	Disk          string `json:"disk"`            // ok, slow, tight, low, stalled; "" if not known
	DiskFree      int64  `json:"disk_free_bytes"` // as last reported

	Reclaimable int64 `json:"reclaimable_bytes,omitempty"` // the room that its restart would free, if that is much

	BackupsScheduled   bool      `json:"backups_scheduled,omitempty"`
	LastBackup         time.Time `json:"last_backup,omitzero"`          // the last good scheduled one
	LastBackupEntries  uint64    `json:"last_backup_entries,omitempty"` // the to-dos in it
	LastOffSite        time.Time `json:"last_off_site,omitzero"`        // the last success of --backup-command
	BackupError        string    `json:"backup_error,omitempty"`
	ForeignBackups     int       `json:"foreign_backups,omitempty"`
	CertificateError   string    `json:"certificate_error,omitempty"`
	CertificateExpired bool      `json:"certificate_expired,omitempty"`
	CertificateMissing bool      `json:"certificate_missing,omitempty"` // a name has none, and its order has failed

	PrivateTargets *bool `json:"private_targets,omitempty"` // it runs with --private-targets; nil if not known

	HoldsVersion bool  `json:"holds_version,omitempty"` // it runs with --hold-version
	StuckMS      int64 `json:"stuck_ms,omitempty"`      // how long it has made no progress applying the log, if that is too long
}

// JoinAddr is the body of POST /v1/cluster/join: the address of a member of the cluster to join, or a token.
type JoinAddr struct {
	Addr  string `json:"addr,omitempty"`
	Token string `json:"token,omitempty"`

	NonVoter bool `json:"non_voter,omitempty"` // stay without a vote until Promote
}

// MakeToken is the body of POST /v1/cluster/tokens. All fields are optional.
type MakeToken struct {
	Nodes   int    `json:"nodes,omitempty"`
	Replace string `json:"replace,omitempty"`
}

// Transfer is the body of POST /v1/cluster/transfer; To may be "" for any voter.
type Transfer struct {
	To string `json:"to,omitempty"`
}

// Registry lists the list processes on the leader.
type Registry struct {
	Leader    string    `json:"leader"`
	Processes []Process `json:"processes"`
}

// Process is a running list process.
type Process struct {
	List    string    `json:"list"`
	Started time.Time `json:"started"`
	Handled uint64    `json:"handled"`
	Waiting int       `json:"waiting"`
}

// Where names the node on which the process of a list runs. Alive is nil if the node that answers does not know.
type Where struct {
	List  string `json:"list"`
	Node  string `json:"node"`
	Alive *bool  `json:"alive"`
}

// Event is an event of the cluster.
type Event struct {
	Type string    `json:"type"`
	Node string    `json:"node"`
	Term uint64    `json:"term"`
	Time time.Time `json:"time"`

	// Only vote_granted, entries_dropped, snapshot_sent and snapshot_installed have these fields.
	Peer       string `json:"peer,omitempty"`        // the candidate, or the other node of a snapshot
	FirstIndex uint64 `json:"first_index,omitempty"` // of the dropped entries
	LastIndex  uint64 `json:"last_index,omitempty"`  // of the dropped entries, or of the entries in the snapshot
	EntryTerm  uint64 `json:"entry_term,omitempty"`  // of the entry at LastIndex
}

// Hash has the hashes of a node's data at an index of the log, to compare nodes.
type Hash struct {
	Index uint64 `json:"index"`
	Chain string `json:"chain"`
	Set   string `json:"set"`
}
