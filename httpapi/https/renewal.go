package https

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"net/url"
	"reflect"
	"strings"
	"time"

	"github.com/caddyserver/certmagic"
	"github.com/mholt/acmez/v3/acme"

	"todod/server"
)

const (
	// attemptTimeout bounds an attempt to get a certificate. It is shorter than lockTTL.
	attemptTimeout = 90 * time.Second
	// renewalInterval is how often a node checks for missing or expiring certificates.
	renewalInterval = 5 * time.Second
	// The pause after a refusal grows from minRetry to maxRetry. That makes four attempts in the first hour. Let's Encrypt allows five.
	minRetry, retryFactor, maxRetry = time.Minute, 4, 24 * time.Hour
	// adviceInterval is how often the cluster asks the ACME server when to renew a certificate (RFC 9773).
	adviceInterval = 6 * time.Hour
	// shortLived is the lifetime below which a certificate is renewed at half time.
	shortLived = 10 * 24 * time.Hour
	// schedules is the storage folder with the schedule of each host.
	schedules = "schedules"
)

// schedule decides when a host's certificate is ordered. The nodes share it, because they share the account and its rate limits.
type schedule struct {
	Error   string        `json:"error,omitempty"`  // why the last order failed
	Pause   time.Duration `json:"pause,omitempty"`  // after the last refusal
	Next    time.Time     `json:"next,omitzero"`    // the end of that pause
	Asked   time.Time     `json:"asked,omitzero"`   // when the ACME server was last asked for advice
	Advised time.Time     `json:"advised,omitzero"` // when it wants the certificate to be renewed
}

// recordOrder records the result of an order. A refusal pauses the whole cluster, because refusals count against rate limits. So does
// an error of the DNS provider, which comes after the order was opened.
func (s *schedule) recordOrder(err error) {
	s.Error = failureReason(err)
	_, isRefusal := errors.AsType[acme.Problem](err)
	_, isProviderError := errors.AsType[providerError](err)
	switch {
	case err == nil:
		*s = schedule{Asked: time.Now()}
	case isRefusal || isProviderError:
		s.Pause = min(max(retryFactor*s.Pause, minRetry), maxRetry)
		s.Next = time.Now().Add(s.Pause)
	}
}

// needsOrder reports whether a certificate is missing or should be renewed.
func (s schedule) needsOrder(leaf *x509.Certificate) bool {
	if leaf == nil {
		return true
	}
	lifetime := leaf.NotAfter.Sub(leaf.NotBefore)
	shortAndHalfOver := lifetime < shortLived && time.Until(leaf.NotAfter) < lifetime/2
	advised := !s.Advised.IsZero() && time.Now().After(s.Advised)
	return isDue(leaf) || shortAndHalfOver || advised
}

// hasWork reports whether it is time to order or to ask for advice. It ignores times that a clock recorded while it was ahead.
func (s schedule) hasWork(leaf *x509.Certificate) bool {
	left := time.Until(s.Next)
	paused := left > 0 && left <= maxRetry+time.Hour
	return !paused && (s.needsOrder(leaf) || time.Since(s.Asked).Abs() > adviceInterval)
}

// isDue reports whether a certificate has less than a third of its lifetime left.
func isDue(leaf *x509.Certificate) bool {
	return time.Until(leaf.NotAfter) < leaf.NotAfter.Sub(leaf.NotBefore)/3
}

// state returns the schedule of a host and its certificate, which may be nil, from the local replica.
func (o *orders) state(host string) (s schedule, leaf *x509.Certificate) {
	_ = json.Unmarshal([]byte(o.storage.local(schedules+"/"+host)), &s) // a missing schedule is the zero one
	if cert := o.find(host); cert != nil {
		leaf = cert.Leaf
	}
	return s, leaf
}

// renew orders each certificate that is missing or due for renewal, unless its host is in backoff.
func (o *orders) renew(ctx context.Context) {
	if len(o.certs.readShared().names) == 0 { // nobody ran 'todod setup': this node is about to join a cluster
		return
	}

	for _, host := range o.certs.publicHosts() {
		plan, leaf := o.state(host) // the host's schedule, and its certificate or nil
		justFailed := plan.Error != "" && time.Since(o.lastAttempt[host]) < minRetry
		if !plan.hasWork(leaf) || justFailed {
			continue
		}

		// A host that needs a DNS program is left to the nodes that have one (runsHere).
		dns := o.certs.solverFor(host)
		attempt := func() {
			if err := o.attempt(ctx, host, dns); err != nil {
				o.certs.cfg.Logger.Debug("the renewal could not be recorded", "name", host, "err", err)
			}
		}

		if dns == nil { // validated on port 443
			o.lastAttempt[host] = time.Now()
			attempt()
		} else if dns.runsHere() && o.dnsOrderRunning.CompareAndSwap(false, true) { // one DNS order at a time
			o.lastAttempt[host] = time.Now()
			// A DNS order may take minutes, and must not delay the other hosts.
			go func() {
				defer o.dnsOrderRunning.Store(false)
				attempt()
			}()
		}
	}
}

// attempt orders a host's certificate if that is needed, and otherwise asks the ACME server when to renew it. It stores
// the outcome in the host's schedule. It does nothing if another node holds the lock or has just done the work.
// dns answers the DNS-01 challenge, and is nil for a validation on port 443.
func (o *orders) attempt(ctx context.Context, host string, dns *solver) error {
	key := schedules + "/" + host
	if locked, err := o.storage.withLongerLocks(dns.extraTime()).tryLock(ctx, key); !locked {
		return err
	}
	defer o.storage.Unlock(ctx, key) // if that fails, the lock expires

	if err := o.storage.read(ctx, func(*server.Reading) {}); err != nil { // catch up with the lock's last holder
		return err
	}
	plan, leaf := o.state(host) // the host's schedule, and its certificate or nil
	if !plan.hasWork(leaf) {
		return nil
	}
	if !reflect.DeepEqual(dns, o.certs.solverFor(host)) { // 'todod setup' has just changed the DNS provider
		return nil
	}
	bounded, cancel := context.WithTimeout(ctx, attemptTimeout+dns.orderTime())
	defer cancel()
	if plan.needsOrder(leaf) {
		previousError := plan.Error
		// Only a first attempt names the certificate that it replaces, because that may be why an order was refused.
		isFirstAttempt := previousError == ""
		plan.recordOrder(o.order(bounded, host, dns, isFirstAttempt))
		if plan.Error == "" {
			o.certs.cfg.Logger.Info("got a certificate", "name", host)
		} else if plan.Error != previousError { // the same error is logged once
			o.certs.cfg.Logger.Warn("got no certificate, trying again", "name", host, "err", plan.Error)
		}
	} else {
		advice, _ := o.certs.client.GetRenewalInfo(bounded, leaf) // without advice, the lifetime decides
		plan = schedule{Asked: time.Now(), Advised: advice.SelectedTime}
	}
	text, err := json.Marshal(plan)
	if err != nil {
		return err
	}
	return o.storage.Store(ctx, key, text)
}

// order gets a new certificate. A first attempt names the certificate that it replaces, which exempts it from rate limits. Later
// ones do not, because that may be what the ACME server refused.
func (o *orders) order(ctx context.Context, host string, dns *solver, first bool) error {
	if dns != nil {
		if err := dns.checkToken(); err != nil {
			return err
		}
	}
	cfg := o.config(host, dns)
	cfg.DisableARI = !first
	cfg.Issuers[0] = nonInteractiveIssuer{cfg.Issuers[0].(*certmagic.ACMEIssuer)}
	return cfg.RenewCertSync(ctx, host, true) // it also obtains a first certificate
}

// nonInteractiveIssuer is an issuer that never asks for an e-mail address on standard input.
type nonInteractiveIssuer struct{ *certmagic.ACMEIssuer }

// PreCheck implements certmagic.PreChecker.
func (s nonInteractiveIssuer) PreCheck(ctx context.Context, names []string, _ bool) error {
	return s.ACMEIssuer.PreCheck(ctx, names, false)
}

// failureReason describes why an order or another request to the ACME server failed. It returns "" for a nil error.
func failureReason(err error) string {
	provider, isProviderError := errors.AsType[providerError](err)
	refused, isRefusal := errors.AsType[acme.Problem](err)
	networkErr, isNetworkError := errors.AsType[*url.Error](err)
	switch {
	case err == nil:
		return ""
	case isProviderError:
		return string(provider)
	case isRefusal && strings.Contains(refused.Detail, "TXT"):
		return "the ACME server did not find the DNS record, so give the provider more time with 'sudo todod setup --dns-wait DURATION': " +
			refused.Detail
	case isRefusal:
		return "the ACME server refused it: " + refused.Detail
	case isNetworkError:
		return "the ACME server does not answer: " + networkErr.Err.Error()
	}
	return err.Error()
}
