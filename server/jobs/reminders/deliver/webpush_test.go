package deliver

import (
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/server/jobs/reminders"
)

// The token of a push message names a contact as its subject: the setting push_contact, or the cluster's address
// (p.base). Apple refuses a subject that is not on the internet, and Mozilla accepts it.
func TestPushSubject(t *testing.T) {
	p := newPusher(t)
	apple, subject := service(p.apple).listen(t, http.StatusForbidden)
	mozilla, _ := service(p.mozilla).listen(t, http.StatusRequestEntityTooLarge)
	if err := p.send(apple, message); err != nil || *subject != "https://todo.example.org" {
		t.Errorf("with a public address: %q, %v", *subject, err)
	}

	// With a private address and no contact, Apple's refusal names the setting to fill in.
	for _, p.base = range []string{"", "http://127.0.0.1:5454", "https://192.168.1.10", "https://[fd00::1]",
		"https://NAS.Local:8443", "https://nas"} {
		if err := p.send(apple, message); err == nil || !strings.Contains(err.Error(), "push_contact") {
			t.Errorf("Apple, at %s: %v", p.base, err)
		}
		if err := p.send(mozilla, message); err != nil {
			t.Errorf("Mozilla, at %s: %v", p.base, err)
		}
	}

	// A public contact wins over any address. If a service refuses it, the error names the setting too.
	p.apply(fsm.SetSetting{Name: fsm.SettingPushContact, Value: "mailto:ann@example.org"}.Command(fsm.Root))
	for _, p.base = range []string{"https://nas", "https://todo.corp", "https://todo.example.org"} {
		if err := p.send(apple, message); err != nil || *subject != "mailto:ann@example.org" {
			t.Errorf("with a contact, at %s: %q, %v", p.base, *subject, err)
		}
	}
	refuseAll := func(*http.Request, []byte) (string, string) { return "", `{"reason":"BadJwtToken"}` }
	refuses, _ := service(refuseAll).listen(t, http.StatusForbidden)
	if err := p.send(refuses, message); err == nil || !strings.Contains(err.Error(), "push_contact") {
		t.Errorf("a refused contact: %v", err)
	}

	// A private contact is used only if the address is private too.
	p.apply(fsm.SetSetting{Name: fsm.SettingPushContact, Value: "mailto:ann@nas.lan"}.Command(fsm.Root))
	if err := p.send(apple, message); err != nil || *subject != p.base {
		t.Errorf("with a private contact of an earlier release: %q, %v", *subject, err)
	}
	p.base = "https://nas"
	lenient, subject := service(p.standard).listen(t, http.StatusForbidden)
	if err := p.send(lenient, message); err != nil || *subject != "mailto:ann@nas.lan" {
		t.Errorf("with that contact and no public address: %q, %v", *subject, err)
	}
}

// Apple's page "Sending web push notifications in web apps and browsers" asks for at most one new token an hour.
func TestPushTokenIsReused(t *testing.T) {
	p := newPusher(t)
	var token string // the newest that the mock has seen
	var since time.Time
	apple, _ := service(func(r *http.Request, body []byte) (string, string) {
		if got := r.Header.Get("Authorization"); got != token {
			if p.now.Sub(since) < time.Hour {
				return "", `{"reason":"TooManyRequests"}`
			}
			token, since = got, p.now
		}
		return p.apple(r, body)
	}).listen(t, http.StatusForbidden)

	// These 30 hours outlast any token, so the client must renew it, but not too often.
	for i := range 60 {
		p.now = p.now.Add(30 * time.Minute)
		if err := p.send(apple, message); err != nil {
			t.Fatalf("message %d: %v", i, err)
		}
	}
}

func TestPushFitsFirefoxOnAndroid(t *testing.T) {
	p := newPusher(t)
	mozilla, _ := service(p.mozilla).listen(t, http.StatusRequestEntityTooLarge)
	longest := &fsm.Message{Reminders: []fsm.Reminder{{List: strings.Repeat("<", 300), Title: strings.Repeat("<", 200)}}}
	for _, m := range []*fsm.Message{manyReminders("a"), manyReminders(strings.Repeat("🦷", 50)), longest} {
		if err := p.send(mozilla, m); err != nil {
			t.Error(err)
		}
	}
}

// Ten messages to an offline Android device all wait for it. A Topic header would make them collapsible.
// For an offline device, FCM keeps four collapsible messages and 100 others:
// firebase.google.com/docs/cloud-messaging/customize-messages/collapsible-message-types.
func TestPushWaitsForOfflineAndroid(t *testing.T) {
	p := newPusher(t)
	topics, others := map[string]bool{}, 0
	fcm, _ := service(func(r *http.Request, body []byte) (string, string) {
		if topic := r.Header.Get("Topic"); topic != "" {
			topics[topic] = true
		} else {
			others++
		}
		return p.standard(r, body)
	}).listen(t, http.StatusForbidden)

	for i := range 10 {
		if err := p.send(fcm, &fsm.Message{ID: strconv.Itoa(i), Reminders: message.Reminders}); err != nil {
			t.Fatal(err)
		}
	}
	if kept := min(len(topics), 4) + min(others, 100); kept != 10 {
		t.Errorf("%d of 10 messages wait for the device", kept)
	}
}

func TestPushSubscriptionEnds(t *testing.T) {
	p := newPusher(t)
	for _, status := range []int{http.StatusNotFound, http.StatusGone} {
		gone, _ := mockTarget(t, status)
		if failed, ok := p.send(gone.URL, message).(*reminders.Failed); !ok || !failed.Gone {
			t.Errorf("status %d gave %+v, want a subscription that is gone", status, failed)
		}
	}
}

// Microsoft's service for Edge throttles with 406 and Retry-After: github.com/microsoft/WindowsAppSDK/issues/3501.
func TestThrottledPushIsTriedAgain(t *testing.T) {
	p := newPusher(t)
	edge, _ := mockTarget(t, http.StatusNotAcceptable, "Retry-After", "900")

	failed, ok := p.send(edge.URL, message).(*reminders.Failed)
	if !ok || failed.Final || failed.Gone || failed.After != 15*time.Minute {
		t.Errorf("a push that got 406 gave %#v, want another attempt after 15 minutes", failed)
	}

	hook := &fsm.Target{Kind: Webhook, Address: edge.URL, Secret: NewSecret()}
	failed, ok = p.Send(t.Context(), hook, message).(*reminders.Failed)
	if !ok || !failed.Final {
		t.Errorf("a webhook that got 406 gave %#v, want no other attempt", failed)
	}
}
