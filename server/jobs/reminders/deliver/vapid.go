package deliver

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"todod/fsm"
)

const (
	// noSubject stands in if the cluster has no contact. Mozilla needs some subject. Apple refuses this one.
	noSubject   = "mailto:reminders@todod.invalid"
	noApplePush = "Apple devices get no push until an admin runs 'todod settings push_contact mailto:ADDRESS'"
	// otherContact follows a push service's refusal of any other subject.
	otherContact = "The service may refuse the cluster's contact: an admin sets another with 'todod settings push_contact mailto:ADDRESS'"

	// tokenLasts is the lifetime of a token. It is used for half of that, because Apple wants at most one new token an hour.
	tokenLasts = 12 * time.Hour
	// maxTokens limits the cached tokens. There is one for each push service.
	maxTokens = 64
)

// subjectOf returns how push services can contact the operator (RFC 8292, section 2.1). base is the cluster's address.
func subjectOf(v *fsm.View, base string) string {
	contact := v.Setting(fsm.SettingPushContact)
	if IsPublicContact(contact) {
		return contact
	}
	if IsPublicContact(base) {
		return base
	}
	return cmp.Or(contact, noSubject) // an earlier release accepted a private contact, and a service may too
}

// IsPublicContact reports whether a text is a mailto: or https: address in a domain that may exist on the internet.
func IsPublicContact(contact string) bool {
	if mailbox, ok := strings.CutPrefix(contact, "mailto:"); ok {
		return publicHost(mailbox[strings.LastIndex(mailbox, "@")+1:])
	}
	u, err := url.Parse(contact)
	return err == nil && u.Scheme == "https" && publicHost(u.Hostname())
}

// privateDomains do not exist on the internet.
var privateDomains = []string{
	".lan", ".local", ".localdomain", ".localhost", ".home", ".home.arpa", ".internal", ".fritz.box", ".invalid", ".test",
}

func publicHost(host string) bool {
	if ip, err := netip.ParseAddr(host); err == nil {
		return public(ip)
	}
	return strings.Contains(host, ".") &&
		!slices.ContainsFunc(privateDomains, func(d string) bool { return strings.HasSuffix("."+strings.ToLower(host), d) })
}

// PushWarning says which devices get no Web Push from a cluster at this address, and what to do. It returns "" if all do.
func PushWarning(v *fsm.View, address string) string {
	if subjectOf(v, address) == noSubject {
		return noApplePush
	}
	return ""
}

// tokenCache holds the signed tokens of push services.
type tokenCache struct {
	sync.Mutex
	signed map[tokenClaims]signedToken
}

type tokenClaims struct{ audience, subject, publicKey string }

type signedToken struct {
	header string
	made   time.Time
}

// vapid returns the Authorization header by which a push service recognises the cluster (RFC 8292), and the contact in
// it. base is the cluster's address. A signed header is reused for half of its lifetime.
func (c *Client) vapid(endpoint, base string) (header, subject string, err error) {
	endpointURL, err := url.Parse(endpoint)
	if err != nil {
		return "", "", finalError("the address cannot be read")
	}
	key, err := c.pushKey()
	if err == nil {
		err = c.replica.Read(func(v *fsm.View) { subject = subjectOf(v, base) })
	}
	if err != nil {
		return "", "", err
	}

	c.tokens.Lock()
	defer c.tokens.Unlock()
	claims := tokenClaims{endpointURL.Scheme + "://" + endpointURL.Host, subject, publicText(key)}
	now := c.Now().Round(0) // drops the monotonic clock, which stands still while the machine is suspended
	if cached, ok := c.tokens.signed[claims]; ok && now.Sub(cached.made).Abs() < tokenLasts/2 {
		return cached.header, subject, nil
	}

	if header, err = claims.sign(key, now); err != nil {
		return "", "", err
	}
	if c.tokens.signed == nil || len(c.tokens.signed) >= maxTokens {
		c.tokens.signed = map[tokenClaims]signedToken{}
	}
	c.tokens.signed[claims] = signedToken{header, now}
	return header, subject, nil
}

func (t tokenClaims) sign(key *ecdsa.PrivateKey, now time.Time) (string, error) {
	claims, err := json.Marshal(map[string]any{"aud": t.audience, "exp": now.Add(tokenLasts).Unix(), "sub": t.subject})
	if err != nil {
		return "", err
	}
	text := base64.RawURLEncoding.EncodeToString([]byte(`{"typ":"JWT","alg":"ES256"}`)) + "." + base64.RawURLEncoding.EncodeToString(claims)
	hash := sha256.Sum256([]byte(text))
	r, s, err := ecdsa.Sign(rand.Reader, key, hash[:])
	if err != nil {
		return "", err
	}
	signature := append(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))...)
	return "vapid t=" + text + "." + base64.RawURLEncoding.EncodeToString(signature) + ", k=" + t.publicKey, nil
}

// NewPushKey returns the command that gives a cluster its key for Web Push, or nil if it has one.
func (c *Client) NewPushKey() *fsm.SetSecret {
	if _, err := c.pushKey(); !errors.Is(err, errNoPushKey) {
		return nil
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil
	}
	b, err := key.Bytes()
	if err != nil {
		return nil
	}
	return &fsm.SetSecret{Key: fsm.SecretPushKey, Value: base64.RawURLEncoding.EncodeToString(b), Compare: true}
}

var errNoPushKey = errors.New("the cluster has no key for Web Push yet")

func (c *Client) pushKey() (key *ecdsa.PrivateKey, err error) {
	if failed := c.replica.Read(func(v *fsm.View) { key, err = pushKeyIn(v, c.Now()) }); failed != nil {
		return nil, failed
	}
	return key, err
}

func pushKeyIn(v *fsm.View, now time.Time) (*ecdsa.PrivateKey, error) {
	stored, ok := v.Secret(fsm.SecretPushKey, now.UnixMilli())
	if !ok {
		return nil, errNoPushKey
	}
	b, err := base64.RawURLEncoding.DecodeString(stored.Value)
	if err != nil {
		return nil, err
	}
	return ecdsa.ParseRawPrivateKey(elliptic.P256(), b)
}

// PublicPushKey returns the public key with which browsers subscribe, "" if there is none yet.
func PublicPushKey(v *fsm.View, now time.Time) string {
	key, err := pushKeyIn(v, now)
	if err != nil {
		return ""
	}
	return publicText(key)
}

func publicText(key *ecdsa.PrivateKey) string {
	b, err := key.PublicKey.Bytes()
	if err != nil {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(b)
}
