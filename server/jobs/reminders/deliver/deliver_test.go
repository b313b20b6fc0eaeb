package deliver

import (
	"context"
	"crypto/ecdh"
	"encoding/base64"
	"mime"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/jobs/reminders"
)

// The example of Standard Webhooks.
func TestSign(t *testing.T) {
	got, err := sign("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", "msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265330",
		[]byte(`{"test": 2432232314}`))
	if want := "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="; err != nil || got != want {
		t.Errorf("%s, %v, want %s", got, err, want)
	}
	if _, err := sign(NewSecret(), "a", "1", nil); err != nil {
		t.Error(err)
	}
}

// A webhook gets a reminder as JSON, signed as Standard Webhooks specifies. Both timestamps are the fixed time of the
// client.
func TestWebhook(t *testing.T) {
	s, last := mockTarget(t, http.StatusNoContent)
	to := &fsm.Target{Kind: Webhook, Address: s.URL, Secret: NewSecret()}
	if err := newClient(allowPrivate).Send(t.Context(), to, message); err != nil {
		t.Fatal(err)
	}
	want := `{"type":"reminder","timestamp":"2021-02-25T15:02:10Z",` +
		`"data":{"reminders":[{"list":"bob","id":1,"title":"Zähne putzen",` +
		`"date":"2026-12-24","time":"08:00","due":"2026-12-24T07:00:00Z","at":"2026-12-24T07:00:00Z"}]},`
	if !strings.HasPrefix(last.body, want) {
		t.Errorf("the webhook's body is %s, want it to begin with %s", last.body, want)
	}
	signed, err := sign(to.Secret, message.ID, "1614265330", []byte(last.body))
	if err != nil || last.Header.Get("Webhook-Signature") != signed || last.Header.Get("Webhook-Id") != message.ID {
		t.Errorf("the headers are %v, %v, want the message's ID and the signature %s", last.Header, err, signed)
	}
}

func TestNtfy(t *testing.T) {
	s, last := mockTarget(t, http.StatusOK)
	to := &fsm.Target{Kind: Ntfy, Address: s.URL + "/topic", Secret: "tk_x"}
	if err := newClient(allowPrivate).Send(t.Context(), to, message); err != nil {
		t.Fatal(err)
	}
	title, err := new(mime.WordDecoder).DecodeHeader(last.Header.Get("Title"))
	if err != nil || title != "Zähne putzen" || last.body != "Thu 24 Dec 08:00, bob" || last.URL.Path != "/topic" {
		t.Errorf("ntfy got the title %q and the body %q, %v, want the to-do's title, and its time and list, at /topic",
			title, last.body, err)
	}
	if last.Header.Get("X-Sequence-Id") != message.ID || last.Header.Get("Authorization") != "Bearer tk_x" {
		t.Errorf("the headers are %v, want the message's ID and the access token", last.Header)
	}
}

func TestTexts(t *testing.T) {
	many := &fsm.Message{More: 3, Reminders: []fsm.Reminder{
		{List: "bob", Title: "a"},
		{List: "eve", Title: "b", Date: "2026-12-24", Time: "08:00", TZ: "Europe/Berlin"},
	}}
	n := textOf(many, "")
	body := n.body(100, verbatim)
	if n.title != "5 reminders" || body != "a (bob)\nb (Thu 24 Dec 08:00 Europe/Berlin, eve)\nand 3 more" {
		t.Errorf("the notice is %q with %q, want 5 reminders, of which two are listed", n.title, body)
	}
	if body := n.body(50, verbatim); body != "a (bob)\nand 4 more" {
		t.Errorf("in 50 bytes: %s", body)
	}
}

// reasonIn takes a short reason from the body of a service's refusal: plain text, or a known JSON field. It drops
// anything else, hides the secret parts of the request's URL, and keeps at most 120 characters.
func TestReasonOfService(t *testing.T) {
	req := httptest.NewRequest("POST", "/hook/s3cr3t-path?token=AbCdEf123", nil)
	for body, want := range map[string]string{
		// Plain text, and the JSON fields of known services.
		"no_text\n":           "no_text",
		`{"reason":"BadTtl"}`: "BadTtl",
		`{"error":"Unauthorized","errorCode":401,"errorDescription":"no such token"}`: "no such token",
		`{"error":{"nested":1},"message":"Unknown Webhook"}`:                          "Unknown Webhook",

		// Unknown JSON fields, HTML and binary data give no reason.
		`{"private":"data"}`:     "",
		"<html>Not found</html>": "",
		"\xff\x00":               "",

		// Control characters become a space, and the URL's secrets are hidden. The limit counts characters, not bytes.
		"no\r\n\x1b/hook/s3cr3t-path?token=AbCdEf123": "no /hook/…?token=…",
		strings.Repeat("ä", 500):                      strings.Repeat("ä", 120),
	} {
		if got := reasonIn([]byte(body), req); got != want {
			t.Errorf("%q: %q, want %q", body, got, want)
		}
	}
}

// The status of a failed request decides what follows: no retry (Final), a target that is turned off (Gone), or a
// retry, which waits as long as Retry-After asks.
func TestHTTPStatusErrors(t *testing.T) {
	for _, c := range []struct {
		status int
		header []string
		want   reminders.Failed
	}{
		{302, []string{"Location", "/elsewhere"},
			reminders.Failed{Reason: "it answered 302: give the address to which it redirects", Final: true}},
		{400, nil, reminders.Failed{Reason: "it answered 400", Final: true}},
		{410, nil, reminders.Failed{Reason: "it answered 410", Gone: true}},
		{429, []string{"Retry-After", "120"}, reminders.Failed{Reason: "it answered 429", After: 2 * time.Minute}},
		// The date is ten minutes after the client's clock.
		{503, []string{"Retry-After", "Thu, 25 Feb 2021 15:12:10 GMT"},
			reminders.Failed{Reason: "it answered 503", After: 10 * time.Minute}},
		{500, []string{"Retry-After", "soon"}, reminders.Failed{Reason: "it answered 500"}},
	} {
		c.want.Status = c.status
		s, _ := mockTarget(t, c.status, c.header...)
		err := newClient(allowPrivate).Send(t.Context(), &fsm.Target{Kind: Ntfy, Address: s.URL}, message)
		if got, ok := err.(*reminders.Failed); !ok || *got != c.want {
			t.Errorf("status %d gave %+v, want %+v", c.status, err, c.want)
		}
	}
}

// One 404 may come from a proxy that restarts.
func TestSecond404TurnsAWebhookOff(t *testing.T) {
	s, _ := mockTarget(t, 404)
	hook := fsm.Target{Kind: Webhook, Address: s.URL, Secret: NewSecret(), Error: "it answered 503"}
	c := newPusher(t)
	for _, gone := range []bool{false, true} {
		failed, ok := c.Send(t.Context(), &hook, message).(*reminders.Failed)
		if !ok || failed.Gone != gone {
			t.Fatalf("after %q: %+v", hook.Error, failed)
		}
		hook.Error = failed.Reason
	}
}

// A change that was refused a moment ago must not make one reminder turn the target off.
func Test404LeavesAWebhookForChangesOn(t *testing.T) {
	s, _ := mockTarget(t, 404)
	hook := fsm.Target{ID: "a", Kind: Webhook, Address: s.URL, Secret: NewSecret(), Error: "it answered 404"}
	c := newPusher(t)
	c.apply(machine.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{ClusterVersion: fsm.MaxVersion}.Encode()})
	c.apply(hook.Command(fsm.Root))
	for _, changes := range []bool{true, false} {
		c.apply(fsm.ChooseChanges{Target: hook.ID, On: changes}.Command(fsm.Root))
		if failed, ok := c.Send(t.Context(), &hook, message).(*reminders.Failed); !ok || failed.Gone == changes {
			t.Errorf("changes on: %v, result: %+v", changes, failed)
		}
	}
}

// An error never contains the address, which may be a secret.
func TestErrorsOmitAddress(t *testing.T) {
	s, _ := mockTarget(t, 200)
	s.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	for _, c := range []*Client{newClient(allowPrivate), newClient(publicOnly)} {
		err := c.Send(ctx, &fsm.Target{Kind: Ntfy, Address: s.URL + "/hidden"}, message)
		if err == nil || strings.Contains(err.Error(), "hidden") {
			t.Errorf("sending gave %v, want an error without the target's path", err)
		}
	}
}

// Loopback, private and reserved addresses do not count as public, even when they are embedded in an IPv6 address.
func TestPrivateAddresses(t *testing.T) {
	for text := range strings.FieldsSeq(`
		127.0.0.1 ::1 ::ffff:127.0.0.1 10.1.2.3 172.16.0.1 192.168.1.1 169.254.169.254 100.64.0.1 0.0.0.0 0.1.2.3
		224.0.0.1 255.255.255.255 fe80::1 fe80::1%eth0 fc00::1 :: ff02::1
		64:ff9b::7f00:1 2002:7f00:1:: 2001:db8::1 198.18.0.1`) {
		if public(netip.MustParseAddr(text)) {
			t.Errorf("%s counts as public", text)
		}
	}
	for text := range strings.FieldsSeq("1.1.1.1 8.8.8.8 2606:4700:4700::1111 ::ffff:8.8.8.8 172.32.0.1") {
		if !public(netip.MustParseAddr(text)) {
			t.Errorf("%s counts as private", text)
		}
	}

	// A client for public addresses sends nothing to a mock on loopback, whether by its address or by its name.
	s, last := mockTarget(t, 200)
	for _, address := range []string{s.URL, strings.Replace(s.URL, "127.0.0.1", "localhost", 1)} {
		err := newClient(publicOnly).Send(t.Context(), &fsm.Target{Kind: Webhook, Address: address, Secret: NewSecret()}, message)
		if failed, ok := err.(*reminders.Failed); !ok || !failed.Final || last.Request != nil {
			t.Errorf("sending to the private address %s gave %v, want a final failure and no request", address, err)
		}
	}
}

// Web Push encryption gives the result of the example in RFC 8291, section 5.
func TestEncrypt(t *testing.T) {
	senderKey, err := ecdh.P256().NewPrivateKey(fromBase64(t, "yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw"))
	if err != nil {
		t.Fatal(err)
	}
	secret := "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4 BTBZMqHH6r4Tts7J_aSIgg"
	browser, auth, err := pushKeys(secret)
	if err != nil {
		t.Fatal(err)
	}

	salt := fromBase64(t, "DGv6ra1nlYgDCS1FRnbzlw")
	got, err := encrypt([]byte("When I grow up, I want to be a watermelon"), browser, auth, senderKey, salt)
	want := "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInm" +
		"YWAmS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN"
	if text := base64.RawURLEncoding.EncodeToString(got); err != nil || text != want {
		t.Errorf("the encrypted message is %s, %v, want %s", text, err, want)
	}

	// A browser's public key and authentication secret are refused if either is too short.
	for _, bad := range [][2]string{{"", ""}, {"BCVx", "BTBZMqHH6r4Tts7J_aSIgg"}, {strings.Fields(secret)[0], "AA"}} {
		if _, _, err := pushKeys(bad[0] + " " + bad[1]); err == nil {
			t.Errorf("invalid keys %q were accepted", bad)
		}
	}
}
