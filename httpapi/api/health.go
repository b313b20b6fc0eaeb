package api

// ClusterProblem is a reason why a cluster is not healthy. Members that are down, disks, backups, certificates and diverged data
// have their own fields in Member and Cluster instead.
type ClusterProblem struct {
	Kind   string `json:"kind"`           // such as node_not_ready; also the kind of its alert
	Node   string `json:"node,omitempty"` // "" for the whole cluster
	Text   string `json:"text"`           // a short clause in English
	Detail string `json:"detail"`         // sentences in English, with what to do

	Unfit       bool `json:"unfit,omitempty"` // Node cannot help a majority to accept writes
	StopsWrites bool `json:"stops_writes,omitempty"`
}

// AlertTargets counts the targets that get alerts.
type AlertTargets struct {
	Targets int `json:"targets"`
	Failing int `json:"failing"` // those that did not receive their last message
}
