package deliver

import (
	"crypto/ecdsa"
	"crypto/sha256"
	"encoding/json"
	"math/big"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/reminders"
)

// The keys of the browser in RFC 8291, section 5.
const browserKeys = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4 BTBZMqHH6r4Tts7J_aSIgg"

// pusher is a Client with a replica, and mocks of the push services at which a browser has subscribed with its key.
type pusher struct {
	*Client
	t     *testing.T
	index uint64
	now   time.Time
	base  string
	key   *ecdsa.PrivateKey
}

func newPusher(t *testing.T) *pusher {
	r, err := fsm.Open(fsm.Config{Dir: t.TempDir(), NoSync: true, Fatal: func(err error) { t.Error(err) }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	p := &pusher{t: t, now: time.Unix(1_614_265_330, 0), base: "https://todo.example.org"}
	p.Client = New(true, func() time.Time { return p.now }, r)
	p.Address = func() string { return p.base }
	p.apply(p.NewPushKey().Command())
	if p.key, err = p.pushKey(); err != nil || p.NewPushKey() != nil {
		t.Fatalf("the next leader does not find the key: %v", err)
	}
	return p
}

func (p *pusher) apply(cmd fsm.Command) {
	p.index++
	p.replica.Apply(&raft.Log{Index: p.index, Term: 1, Data: fsm.EncodeLogEntry(fsm.EntryHeader{Time: 1}, []*fsm.Command{&cmd})})
}

func (p *pusher) send(address string, m *fsm.Message) error {
	return p.Send(p.t.Context(), &fsm.Target{Kind: Push, Address: address, Secret: browserKeys}, m)
}

// standard applies RFC 8030, 8291 and 8292. It shows the token's subject.
func (p *pusher) standard(r *http.Request, body []byte) (subject, refusal string) {
	parts := regexp.MustCompile(`^vapid t=([\w-]+\.([\w-]+))\.([\w-]{86}), ?k=([\w-]+)$`).FindStringSubmatch(r.Header.Get("Authorization"))
	if ttl, _ := strconv.Atoi(r.Header.Get("TTL")); parts == nil || ttl <= 0 || r.Header.Get("Content-Encoding") != "aes128gcm" || len(body) > 4096 {
		return "", "bad request"
	}
	b, hash := decode(p.t, parts[3]), sha256.Sum256([]byte(parts[1]))
	if parts[4] != publicText(p.key) || !ecdsa.Verify(&p.key.PublicKey, hash[:], new(big.Int).SetBytes(b[:32]), new(big.Int).SetBytes(b[32:])) {
		return "", "not the key of the subscription"
	}
	var in struct {
		Aud, Sub string
		Exp      int64
	}
	if json.Unmarshal(decode(p.t, parts[2]), &in) != nil || in.Aud != "http://"+r.Host || in.Exp <= p.now.Unix() || in.Exp > p.now.Unix()+24*3600 {
		return "", "bad claims"
	}
	return in.Sub, ""
}

// Apple refuses a subject that is not on the internet: github.com/web-push-libs/web-push/issues/947 and
// github.com/alphastorm/omp-session-gateway/issues/173.
func (p *pusher) apple(r *http.Request, body []byte) (subject, refusal string) {
	if subject, refusal = p.standard(r, body); refusal == "" && !regexp.MustCompile(`^(mailto:\w+@|https://)[\w.]+\.org$`).MatchString(subject) {
		refusal = `{"reason":"BadJwtToken"}`
	}
	return subject, refusal
}

// Mozilla passes 2,744 bytes on to Android: github.com/mozilla-services/autopush-rs, docs/src/http.md.
func (p *pusher) mozilla(r *http.Request, body []byte) (subject, refusal string) {
	if len(body) > 2744 {
		return "", `{"errno":104,"message":"too large"}`
	}
	return p.standard(r, body)
}

func TestPushSubject(t *testing.T) {
	p := newPusher(t)
	apple, subject := service(p.apple).listen(t, http.StatusForbidden)
	mozilla, _ := service(p.mozilla).listen(t, http.StatusRequestEntityTooLarge)
	if err := p.send(apple, message); err != nil || *subject != "https://todo.example.org" {
		t.Errorf("with a public address: %q, %v", *subject, err)
	}
	for _, p.base = range []string{"", "http://127.0.0.1:5454", "https://192.168.1.10", "https://[fd00::1]", "https://NAS.Local:8443", "https://nas"} {
		if err := p.send(apple, message); err == nil || !strings.Contains(err.Error(), "push_contact") {
			t.Errorf("Apple, at %s: %v", p.base, err)
		}
		if err := p.send(mozilla, message); err != nil {
			t.Errorf("Mozilla, at %s: %v", p.base, err)
		}
	}
	p.apply(fsm.SetSetting{Name: fsm.SettingPushContact, Value: "mailto:ann@example.org"}.Command(fsm.Root))
	for _, p.base = range []string{"https://nas", "https://todo.corp", "https://todo.example.org"} {
		if err := p.send(apple, message); err != nil || *subject != "mailto:ann@example.org" {
			t.Errorf("with a contact, at %s: %q, %v", p.base, *subject, err)
		}
	}
	refuses, _ := service(func(*http.Request, []byte) (string, string) { return "", `{"reason":"BadJwtToken"}` }).listen(t, http.StatusForbidden)
	if err := p.send(refuses, message); err == nil || !strings.Contains(err.Error(), "push_contact") {
		t.Errorf("a refused contact: %v", err)
	}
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
	p, token, since := newPusher(t), "", time.Time{}
	apple, _ := service(func(r *http.Request, body []byte) (string, string) {
		if got := r.Header.Get("Authorization"); got != token {
			if p.now.Sub(since) < time.Hour {
				return "", `{"reason":"TooManyRequests"}`
			}
			token, since = got, p.now
		}
		return p.apple(r, body)
	}).listen(t, http.StatusForbidden)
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
	for _, m := range []*fsm.Message{digest("a"), digest(strings.Repeat("🦷", 50)), longest} {
		if err := p.send(mozilla, m); err != nil {
			t.Error(err)
		}
	}
}

// For an offline device, FCM keeps four collapsible messages and 100 others:
// firebase.google.com/docs/cloud-messaging/customize-messages/collapsible-message-types.
func TestPushWaitsForOfflineAndroid(t *testing.T) {
	p, topics, others := newPusher(t), map[string]bool{}, 0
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
		gone, _ := target(t, status)
		if failed, ok := p.send(gone.URL, message).(*reminders.Failed); !ok || !failed.Gone {
			t.Errorf("status %d gave %+v, want a subscription that is gone", status, failed)
		}
	}
}

// Microsoft's service for Edge throttles with 406 and Retry-After: github.com/microsoft/WindowsAppSDK/issues/3501.
func TestThrottledPushIsTriedAgain(t *testing.T) {
	p := newPusher(t)
	edge, _ := target(t, http.StatusNotAcceptable, "Retry-After", "900")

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
