package deliver

import (
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"net/http"
	"strings"

	"todod/fsm"
	"todod/server/jobs/reminders"
)

// Web Push (RFC 8291 and 8292) is built on the standard library. The usual package, webpush-go, signs a new token for each
// message, and Apple wants at most one new token an hour.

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

// maxPush bounds the plaintext of a message. Encryption adds 103 bytes, and Firefox on Android gets only 2,744.
const maxPush = 2700 - 103

// push sends a message to a browser by Web Push. The service worker of the page shows it.
func (c *Client) push(ctx context.Context, t *fsm.Target, m *fsm.Message) error {
	browserKey, auth, err := pushKeys(t.Secret)
	if err != nil {
		return finalError("%v", err)
	}

	// Drop items from the end until the message fits. More counts the dropped ones.
	trimmed := *withDisplayNames(m)
	base := c.address()
	text := bodyOf(&trimmed, c.Now(), base, nil)
	for len(text) > maxPush && len(trimmed.Reminders)+len(trimmed.Notices) > 1 { // a message has only one of the two
		trimmed.Reminders = withoutLast(trimmed.Reminders)
		trimmed.Notices = withoutLast(trimmed.Notices)
		trimmed.More++
		text = bodyOf(&trimmed, c.Now(), base, nil)
	}

	key, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	salt := make([]byte, 16)
	rand.Read(salt)
	body, err := encrypt(text, browserKey, auth, key, salt)
	if err != nil {
		return err
	}

	authorization, subject, err := c.vapid(t.Address, base)
	if err != nil {
		return err
	}

	urgency := "high"
	if len(m.Notices) > 0 {
		urgency = "normal" // a phone with a low battery may wait
	}
	// There is no Topic, because FCM keeps only four topics for an offline device. The notification's tag hides a duplicate.
	err = c.post(ctx, t.Address, http.Header{
		"Content-Encoding": {"aes128gcm"},
		"Content-Type":     {"application/octet-stream"},
		"Authorization":    {authorization},
		"Ttl":              {"86400"},
		"Urgency":          {urgency},
	}, body)

	if failed, ok := err.(*reminders.Failed); ok {
		failed.Gone = failed.Gone || failed.Status == http.StatusNotFound // the subscription has ended
		if failed.Status == http.StatusNotAcceptable {
			failed.Final = false // Microsoft's service for Edge throttles with 406
		}
		// Apple's service answers BadJwtToken if it rejects the contact in the authorization, so add advice on the
		// contact.
		switch badToken := strings.Contains(failed.Reason, "BadJwtToken"); {
		case badToken && subject == noSubject:
			failed.Reason += ". " + noApplePush
		case badToken:
			failed.Reason += ". " + otherContact
		}
	}
	return err
}

func withoutLast[T any](all []T) []T { return all[:max(len(all)-1, 0)] }

// encrypt encrypts a text for a browser (RFC 8291) as a single record of RFC 8188.
func encrypt(text []byte, browser *ecdh.PublicKey, auth []byte, key *ecdh.PrivateKey, salt []byte) ([]byte, error) {
	shared, err := key.ECDH(browser)
	if err != nil {
		return nil, err
	}
	senderKey := key.PublicKey().Bytes()
	secret, err := hkdf.Key(sha256.New, shared, auth, "WebPush: info\x00"+string(browser.Bytes())+string(senderKey), 32)
	if err != nil {
		return nil, err
	}
	contentKey, err1 := hkdf.Key(sha256.New, secret, salt, "Content-Encoding: aes128gcm\x00", 16)
	nonce, err2 := hkdf.Key(sha256.New, secret, salt, "Content-Encoding: nonce\x00", 12)
	block, err3 := aes.NewCipher(contentKey)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return nil, err
	}
	sealer, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	// The header is: salt | record size | length of the key | the sender's public key.
	out := binary.BigEndian.AppendUint32(append([]byte(nil), salt...), 4096)
	out = append(append(out, byte(len(senderKey))), senderKey...)
	return sealer.Seal(out, nonce, append(append([]byte(nil), text...), 2), nil), nil // 2 ends the last record
}
