package https

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"time"

	"todod/fsm"
)

// The dates of the cluster's CA are fixed, so that no clock can make them wrong.
var (
	caBegins = time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)
	caEnds   = time.Date(2100, time.January, 1, 0, 0, 0, 0, time.UTC)
)

// A server certificate begins leafBackdate before its issue and ends leafLasts after it. So it is also valid if the cluster's time
// is somewhat off, as after a power cut. Together they stay below the 398 days that browsers allow.
const (
	leafBackdate = 90 * 24 * time.Hour
	leafLasts    = 270 * 24 * time.Hour
)

// now returns the cluster's time, or this machine's if the node does not know it.
func (c *Certificates) now() time.Time {
	if node := c.node.Load(); node != nil {
		return (*node).Now()
	}
	if c.cfg.Clock != nil {
		return c.cfg.Clock.Now()
	}
	return time.Now()
}

// leafTemplate returns a server certificate without names.
func leafTemplate(now time.Time) *x509.Certificate {
	return &x509.Certificate{Subject: pkix.Name{CommonName: "todod"}, NotBefore: now.Add(-leafBackdate), NotAfter: now.Add(leafLasts),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
}

// isFresh reports whether a certificate of leafTemplate can stay in use: it began well before now, and has more than a third of its
// time left.
func isFresh(leaf *x509.Certificate, now time.Time) bool {
	return now.Sub(leaf.NotBefore) > leafBackdate/2 && leaf.NotAfter.Sub(now) > leafLasts/3
}

// repairDates stores the CA with the fixed dates if it is not valid now. Older releases dated it by one machine's clock. A valid
// CA stays as it is, because people compare its fingerprint.
// The fixed dates, caBegins and caEnds, depend on no clock. Valid means that the CA outlasts a certificate issued now.
func (c *Certificates) repairDates(ctx context.Context) error {
	ca := c.readShared().authority
	now := c.now()
	outlastsNewLeaf := func(begins, ends time.Time) bool { return now.After(begins) && now.Add(leafLasts).Before(ends) }
	if ca == nil || outlastsNewLeaf(ca.cert.NotBefore, ca.cert.NotAfter) {
		return nil
	}
	if !outlastsNewLeaf(caBegins, caEnds) { // the clock is so far off that the fixed dates would not help
		return nil
	}
	caPEM, err := ca.redate()
	if err != nil {
		return err
	}
	stored, err := (*c.node.Load()).SetSecret(ctx, fsm.SetSecret{
		Key:     caKey,
		Value:   caPEM,
		Compare: true, // another node may have been faster
		Old:     ca.pem,
	})
	if stored {
		c.cfg.Logger.Warn("corrected the dates of the cluster's certificate authority: install /ca.pem again on devices that refuse it",
			"began", ca.cert.NotBefore, "ended", ca.cert.NotAfter)
	}
	return err
}

// redate returns the CA in PEM with one more certificate, which has the same name, key and constraints, and the fixed dates.
// The first one stays: clients may have pinned it, and older releases read only that one.
func (a *authority) redate() (string, error) {
	template := *a.cert
	template.SerialNumber, template.NotBefore, template.NotAfter = nil, caBegins, caEnds
	der, err := x509.CreateCertificate(rand.Reader, &template, &template, a.key.Public(), a.key)
	return a.pem + string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), err
}
