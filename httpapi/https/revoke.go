package https

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/caddyserver/certmagic"
	"github.com/mholt/acmez/v3/acme"

	"todod/fsm"
	"todod/server"
)

// exposedPrefix is the key prefix of the secrets that hold an exposedKey as JSON.
const exposedPrefix = "exposed/"

// exposedKey is the private key of a certificate or of an ACME account that was on a stolen disk. The cluster keeps it until the
// ACME server has revoked it.
type exposedKey struct {
	Key     string `json:"key"`               // in PEM
	Chain   string `json:"chain,omitempty"`   // the certificate, in PEM
	Account string `json:"account,omitempty"` // the URL of the account
}

// RevokeAfter calls remove, which deletes the secrets of the cluster. If that succeeds, the nodes revoke the former public
// certificates and deactivate the ACME account. They keep trying while the ACME server is down.
func (c *Certificates) RevokeAfter(ctx context.Context, remove func() error) error {
	node := *c.node.Load()
	// Read the private keys before remove deletes them, because a revocation must be signed with them.
	var exposed []string
	if err := newStorage(node).read(ctx, func(r *server.Reading) { exposed = exposedKeys(r) }); err != nil {
		return err
	}
	if err := remove(); err != nil {
		return err
	}
	// Queue each key for revokeExposed. The keys are only in memory now, so the end of ctx must not stop this.
	for _, value := range exposed {
		if _, err := node.SetSecret(context.WithoutCancel(ctx), fsm.SetSecret{Key: exposedPrefix + rand.Text(), Value: value}); err != nil {
			return err
		}
	}
	return nil
}

// exposedKeys returns the keys in certmagic's storage and those that still wait for their revocation, as JSON.
func exposedKeys(r *server.Reading) (all []string) {
	for _, key := range r.SecretKeys(exposedPrefix) {
		all = append(all, secret(r, key))
	}
	for _, key := range r.SecretKeys(acmePrefix) {
		if base, ok := strings.CutSuffix(key, ".key"); ok {
			var account acme.Account
			_ = json.Unmarshal([]byte(secret(r, base+".json")), &account) // that of a certificate has no location
			text, _ := json.Marshal(exposedKey{Key: secret(r, key), Chain: secret(r, base+".crt"), Account: account.Location})
			all = append(all, string(text))
		}
	}
	return all
}

// revokeExposed asks the ACME server to revoke each exposed key, and then deletes the key. Several nodes may do so at once.
func (o *orders) revokeExposed(ctx context.Context) {
	exposed := map[string]string{}
	readLocal(o.storage.node, func(r *server.Reading) {
		for _, key := range r.SecretKeys(exposedPrefix) {
			exposed[key] = secret(r, key)
		}
	})

	for key, value := range exposed {
		if time.Since(o.lastAttempt[key]) < minRetry {
			continue
		}
		o.lastAttempt[key] = time.Now()

		err := o.revoke(ctx, value)
		refused, isRefusal := errors.AsType[acme.Problem](err)
		alreadyRevoked := isRefusal && refused.Type == acme.ProblemTypeAlreadyRevoked
		isClientError := refused.Status/100 == 4
		switch {
		case err == nil || alreadyRevoked:
			o.certs.cfg.Logger.Info("revoked a key that was on a stolen disk")
		case isClientError && refused.Status != http.StatusTooManyRequests: // it has expired, or is already deactivated
			o.certs.cfg.Logger.Warn("gave up revoking a key that was on a stolen disk", "err", failureReason(err))
		default:
			o.certs.cfg.Logger.Warn("a key that was on a stolen disk is not revoked yet, trying again", "err", failureReason(err))
			continue
		}
		_, _ = o.storage.node.SetSecret(ctx, fsm.SetSecret{Key: key}) // deletes it; after a failure, it is revoked again
	}
}

// revoke revokes a certificate with its own key (RFC 8555, section 7.6), or deactivates an account (section 7.3.6).
func (o *orders) revoke(ctx context.Context, exposedJSON string) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	var exposed exposedKey
	if err := json.Unmarshal([]byte(exposedJSON), &exposed); err != nil {
		return err
	}
	if exposed.Account == "" { // the key is that of a certificate
		pair, err := tls.X509KeyPair([]byte(exposed.Chain), []byte(exposed.Key))
		if err != nil {
			return nil // the certificate for this key was never stored
		}
		signer := pair.PrivateKey.(crypto.Signer)
		return o.certs.client.RevokeCertificate(ctx, acme.Account{}, pair.Leaf, signer, acme.ReasonKeyCompromise)
	}
	key, err := certmagic.PEMDecodePrivateKey([]byte(exposed.Key))
	if err == nil {
		_, err = o.certs.client.GetDirectory(ctx) // UpdateAccount does not fetch it
	}
	if err == nil {
		account := acme.Account{Location: exposed.Account, PrivateKey: key, Status: acme.StatusDeactivated}
		_, err = o.certs.client.UpdateAccount(ctx, account)
	}
	return err
}
