package deliver

import (
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"todod/fsm"
	"todod/server/reminders"
)

// PushSecret returns the secret of a target from the keys of a browser's PushSubscription, or false if they cannot be read.
func PushSecret(p256dh, auth string) (secret string, ok bool) {
	secret = strings.TrimRight(p256dh, "=") + " " + strings.TrimRight(auth, "=")
	_, _, err := pushKeys(secret)
	return secret, err == nil
}

func pushKeys(secret string) (browser *ecdh.PublicKey, auth []byte, err error) {
	first, last, _ := strings.Cut(secret, " ")
	point, err1 := base64.RawURLEncoding.DecodeString(first)
	auth, err2 := base64.RawURLEncoding.DecodeString(last)
	if err := cmp.Or(err1, err2); err != nil || len(auth) != 16 {
		return nil, nil, errors.New("the keys of the push subscription are invalid")
	}
	browser, err = ecdh.P256().NewPublicKey(point)
	return browser, auth, err
}

// maxPush bounds the plaintext of a message. Push services accept 4096 bytes, including 103 bytes of encryption overhead.
const maxPush = 3900

// push sends a message to a browser by Web Push. The service worker of the page shows it.
func (c *Client) push(ctx context.Context, t *fsm.Target, m *fsm.Message) error {
	browser, auth, err := pushKeys(t.Secret)
	if err != nil {
		return final("%v", err)
	}
	short := *m
	text := bodyOf(&short, c.Now())
	for len(text) > maxPush {
		last := len(short.Reminders) - 1
		short.Reminders, short.More = short.Reminders[:last], short.More+1
		text = bodyOf(&short, c.Now())
	}
	key, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	salt := make([]byte, 16)
	rand.Read(salt)
	body, err := encrypt(text, browser, auth, key, salt)
	if err != nil {
		return err
	}
	signed, err := c.vapid(t.Address)
	if err != nil {
		return err
	}
	err = c.post(ctx, t.Address, http.Header{
		"Content-Encoding": {"aes128gcm"},
		"Content-Type":     {"application/octet-stream"},
		"Authorization":    {signed},
		"Ttl":              {"86400"},
		"Urgency":          {"high"},
		"Topic":            {m.ID}, // a retry replaces a message that is still queued for the browser
	}, body)
	if failed, ok := err.(*reminders.Failed); ok && failed.Status == http.StatusNotFound { // the subscription has ended
		failed.Gone = true
	}
	return err
}

// encrypt encrypts a text for a browser (RFC 8291) as a single record of RFC 8188.
func encrypt(text []byte, browser *ecdh.PublicKey, auth []byte, key *ecdh.PrivateKey, salt []byte) ([]byte, error) {
	shared, err := key.ECDH(browser)
	if err != nil {
		return nil, err
	}
	own := key.PublicKey().Bytes()
	secret, err := hkdf.Key(sha256.New, shared, auth, "WebPush: info\x00"+string(browser.Bytes())+string(own), 32)
	if err != nil {
		return nil, err
	}
	content, err1 := hkdf.Key(sha256.New, secret, salt, "Content-Encoding: aes128gcm\x00", 16)
	nonce, err2 := hkdf.Key(sha256.New, secret, salt, "Content-Encoding: nonce\x00", 12)
	block, err3 := aes.NewCipher(content)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return nil, err
	}
	sealer, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	out := binary.BigEndian.AppendUint32(append([]byte(nil), salt...), 4096)
	out = append(append(out, byte(len(own))), own...)
	return sealer.Seal(out, nonce, append(append([]byte(nil), text...), 2), nil), nil // 2 ends the last record
}

// vapid returns the header by which a push service recognises the cluster (RFC 8292).
func (c *Client) vapid(endpoint string) (string, error) {
	key, err := c.pushKey()
	if err != nil {
		return "", err
	}
	at, err := url.Parse(endpoint)
	if err != nil {
		return "", final("the address cannot be read")
	}
	claims, err := json.Marshal(map[string]any{"aud": at.Scheme + "://" + at.Host, "exp": c.Now().Add(12 * time.Hour).Unix(), "sub": "mailto:reminders@todod.invalid"})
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
	return "vapid t=" + text + "." + base64.RawURLEncoding.EncodeToString(signature) + ", k=" + publicText(key), nil
}

// pushSecret names the stored secret that holds the cluster's VAPID private key.
const pushSecret = "push/key"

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
	return &fsm.SetSecret{Key: pushSecret, Value: base64.RawURLEncoding.EncodeToString(b), Compare: true}
}

var errNoPushKey = errors.New("the cluster has no key for Web Push yet")

func (c *Client) pushKey() (key *ecdsa.PrivateKey, err error) {
	if failed := c.replica.Read(func(v *fsm.View) { key, err = pushKeyIn(v, c.Now()) }); failed != nil {
		return nil, failed
	}
	return key, err
}

func pushKeyIn(v *fsm.View, now time.Time) (*ecdsa.PrivateKey, error) {
	stored, ok := v.Secret(pushSecret, now.UnixMilli())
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
