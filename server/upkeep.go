package server

import "strings"

// Upkeep is the state of a node's scheduled backups and certificates. Nodes send it with each pong, so the names are short.
type Upkeep struct {
	Backups     bool   `json:"b,omitempty"`     // backups are scheduled
	LastBackup  int64  `json:"last,omitempty"`  // when the last good one was made, Unix ms; 0 for none
	BackupDue   bool   `json:"due,omitempty"`   // the next one is being made, or is late
	BackupError string `json:"error,omitempty"` // why the last attempt failed

	CertificateError   string `json:"cert,omitempty"` // see Config.Certificates
	CertificateExpired bool   `json:"expired,omitempty"`
}

// upkeep returns this node's state. It does not block.
func (n *Node) upkeep() (u Upkeep) {
	if c := n.certificates.Load(); c != nil {
		u = *c
	}
	if s := n.schedule; s.Dir != "" {
		u.Backups, u.LastBackup, u.BackupDue, u.BackupError = true, s.Last(), s.Due(), shorten(s.Failure())
	}
	return u
}

// checkCertificates updates the state of the certificates for upkeep.
func (n *Node) checkCertificates() {
	if n.cfg.Certificates != nil {
		problem, expired := n.cfg.Certificates()
		n.certificates.Store(&Upkeep{CertificateError: shorten(problem), CertificateExpired: expired})
	}
}

func shorten(text string) string {
	return strings.ToValidUTF8(text[:min(len(text), maxAlertDetail)], "")
}
