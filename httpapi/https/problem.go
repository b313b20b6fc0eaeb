package https

import (
	"cmp"
	"slices"
	"time"
)

// fileWarning is how long before its end a certificate from a file counts as a problem. Another program renews it on its own
// schedule.
const fileWarning = 7 * 24 * time.Hour

// Problem describes a certificate of this node that has expired or is not being renewed. It returns "" if there is none.
func (c *Certificates) Problem() (text string, expired bool) {
	return problemOf(c.Status(), c.cfg.CertFile != "", time.Now())
}

// Late counts the certificates that should have been replaced by now. One from a file is late in its last week. Any other is
// late if it is due, or if an earlier renewal has failed.
func (c *Certificates) Late() (n int) {
	for _, s := range c.Status() {
		if s.late(c.cfg.CertFile != "") {
			n++
		}
	}
	return n
}

func (s Status) late(fromFile bool) bool {
	if fromFile {
		return s.due && time.Until(s.Ends) < fileWarning
	}
	return s.due || s.unrenewed
}

// Missing reports whether a name of this node has no certificate, although it was ordered.
func (c *Certificates) Missing() bool { return slices.ContainsFunc(c.Status(), Status.missing) }

func (s Status) missing() bool { return s.Ends.IsZero() && s.Error != "" }

// problemOf describes the worst problem among the certificates: one that has expired, or else one that is missing, or
// else one that will expire. text is "" if there is none. fromFile says that they come from a file, not from ACME.
func problemOf(all []Status, fromFile bool, now time.Time) (text string, expired bool) {
	missing := ""
	for _, status := range all {
		ends := status.Ends.UTC().Format("2 Jan 2006 15:04 MST")
		fileEndsSoon := fromFile && status.Ends.Sub(now) < fileWarning
		why := ""
		if status.Error != "" {
			why = ": " + status.Error
		}
		switch {
		// No problem: a third of the lifetime is left, and no failed order is outstanding. Another node may have renewed
		// it.
		case !status.due && !status.unrenewed:
		case status.missing(): // there is no certificate, and the last order failed
			missing = status.Host + " has no certificate" + why
		case status.Ends.IsZero(): // the first order is under way
		case now.After(status.Ends):
			return "the certificate for " + status.Host + " expired on " + ends + why, true
		case status.Error != "" || fileEndsSoon: // the renewal fails, or the operator must replace the file
			text = "the certificate for " + status.Host + " expires on " + ends + why
		}
	}
	return cmp.Or(missing, text), false
}
