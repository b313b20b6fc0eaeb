package deliver

import (
	"crypto/ecdsa"
	"crypto/sha256"
	"encoding/json"
	"math/big"
	"net/http"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
)

// The keys of the browser in RFC 8291, section 5.
const browserKeys = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4 " +
	"BTBZMqHH6r4Tts7J_aSIgg"

// pusher is a Client with a replica, and mocks of the push services at which a browser has subscribed with its key.
type pusher struct {
	*Client
	t     *testing.T
	index uint64
	now   time.Time
	base  string // the public address of the cluster
	key   *ecdsa.PrivateKey
}

// newPusher returns a client for Web Push with a fixed clock, and with a replica that holds a new key for signing
// messages. The mocks of push services check signatures against that key, which is also in p.key.
func newPusher(t *testing.T) *pusher {
	r, err := fsm.Open(fsm.Config{Dir: t.TempDir(), NoSync: true, Fatal: func(err error) { t.Error(err) }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	p := &pusher{t: t, now: time.Unix(1_614_265_330, 0), base: "https://todo.example.org"}
	p.Client = New(allowPrivate, func() time.Time { return p.now }, r)
	p.Address = func() string { return p.base }

	// NewPushKey returns the command with which a leader stores a key, or nil once the replica has one.
	p.apply(p.NewPushKey().Command())
	p.key, err = p.pushKey()
	if err != nil || p.NewPushKey() != nil {
		t.Fatalf("the next leader does not find the key: %v", err)
	}
	return p
}

// apply applies a command to the replica.
func (p *pusher) apply(cmd machine.Command) {
	p.index++
	p.replica.Apply(&raft.Log{Index: p.index, Term: 1, Data: machine.EncodeLogEntry(machine.EntryHeader{Time: 1}, []*machine.Command{&cmd})})
}

// send pushes a message to the browser, through the service at an address.
func (p *pusher) send(address string, m *fsm.Message) error {
	return p.Send(p.t.Context(), &fsm.Target{Kind: Push, Address: address, Secret: browserKeys}, m)
}

// standard mocks a push service that applies RFC 8030, 8291 and 8292. It returns the subject of the sender's token, a
// signed JWT, or why it refuses the request.
func (p *pusher) standard(r *http.Request, body []byte) (subject, refusal string) {
	// The header is "vapid t=HEADER.CLAIMS.SIGNATURE, k=KEY" in base64. The signature covers HEADER.CLAIMS.
	vapid := regexp.MustCompile(`^vapid t=([\w-]+\.([\w-]+))\.([\w-]{86}), ?k=([\w-]+)$`)
	parts := vapid.FindStringSubmatch(r.Header.Get("Authorization"))
	ttl, _ := strconv.Atoi(r.Header.Get("TTL"))
	encrypted := r.Header.Get("Content-Encoding") == "aes128gcm"
	const maxBody = 4096 // the size that every service must accept
	if parts == nil || ttl <= 0 || !encrypted || len(body) > maxBody {
		return "", "bad request"
	}
	signed, claims, publicKey := parts[1], parts[2], parts[4]

	// The signature is the two numbers of ECDSA, 32 bytes each. It must be by the key that the browser subscribed with.
	signature := fromBase64(p.t, parts[3])
	sigR, sigS := new(big.Int).SetBytes(signature[:32]), new(big.Int).SetBytes(signature[32:])
	hash := sha256.Sum256([]byte(signed))
	if publicKey != publicText(p.key) || !ecdsa.Verify(&p.key.PublicKey, hash[:], sigR, sigS) {
		return "", "not the key of the subscription"
	}

	// The token's audience must be this service.
	var in struct {
		Aud, Sub string
		Exp      int64
	}
	err := json.Unmarshal(fromBase64(p.t, claims), &in)
	expiresWithinADay := in.Exp > p.now.Unix() && in.Exp <= p.now.Unix()+24*3600
	if err != nil || in.Aud != "http://"+r.Host || !expiresWithinADay {
		return "", "bad claims"
	}
	return in.Sub, ""
}

// Apple refuses a subject that is not on the internet: github.com/web-push-libs/web-push/issues/947 and
// github.com/alphastorm/omp-session-gateway/issues/173.
func (p *pusher) apple(r *http.Request, body []byte) (subject, refusal string) {
	subject, refusal = p.standard(r, body)
	if refusal == "" && !regexp.MustCompile(`^(mailto:\w+@|https://)[\w.]+\.org$`).MatchString(subject) {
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
