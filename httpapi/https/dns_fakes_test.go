package https

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
)

const (
	duckToken  = "0a1b2c3d-4e5f-6071-8293-a4b5c6d7e8f9"
	flareToken = "Zx9+cloud/flare=token_0123456789abcdefgh"

	identicalRecord = "An identical record already exists."
)

// fakeProviders stands in for DuckDNS and Cloudflare as the transport of Go's default HTTP client, which both libraries use. It
// knows smith.duckdns.org, and the zones example.org and home.example.org. No request leaves the process.
type fakeProviders struct {
	mu      sync.Mutex
	records []fakeRecord
	made    int
	broken  func(*http.Request) (*http.Response, error) // answers in place of the providers
	publish func(name, text string)                     // is told of each new TXT record
}

type fakeRecord struct {
	ID      string `json:"id"`
	Type    string `json:"type"`
	Name    string `json:"name"`
	Content string `json:"content"`
	TTL     int    `json:"ttl"`
	zone    string
}

func newFakeProviders(t *testing.T) *fakeProviders {
	f, old := &fakeProviders{publish: func(_, _ string) {}}, http.DefaultClient.Transport
	http.DefaultClient.Transport = f
	t.Cleanup(func() { http.DefaultClient.Transport = old })
	return f
}

// all returns the records as in a zone file.
func (f *fakeProviders) all() (lines []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, r := range f.records {
		lines = append(lines, r.Name+" "+r.Type+" "+r.Content)
	}
	return lines
}

func (f *fakeProviders) RoundTrip(r *http.Request) (*http.Response, error) {
	if f.broken != nil {
		return f.broken(r)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	w := httptest.NewRecorder()
	switch r.URL.Scheme + "://" + r.URL.Host {
	case "https://www.duckdns.org":
		fmt.Fprint(w, f.duckDNS(r))
	case "https://api.cloudflare.com":
		status, result := f.cloudflare(r)
		answer := map[string]any{"success": true, "result": result}
		if status != http.StatusOK {
			code := 1000
			if result == identicalRecord {
				code = 81058
			}
			answer = map[string]any{"success": false, "errors": []any{map[string]any{"code": code, "message": result}}}
		}
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(answer)
	default:
		return nil, errors.New("no provider is at " + r.URL.Host)
	}
	return w.Result(), nil
}

// duckDNS follows duckdns.org/spec.jsp. A name has one address and one text. An update without either takes the caller's address.
func (f *fakeProviders) duckDNS(r *http.Request) string {
	q := r.URL.Query()
	if r.Method != http.MethodGet || r.URL.Path != "/update" || q.Get("token") != duckToken || strings.TrimSuffix(q.Get("domains"), ".duckdns.org") != "smith" {
		return "KO"
	}
	set := fakeRecord{Type: "A", Name: "smith.duckdns.org", Content: q.Get("ip")}
	if q.Has("txt") {
		set.Type, set.Content = "TXT", q.Get("txt")
	} else if set.Content == "" {
		set.Content = "203.0.113.7"
	}
	f.records = slices.DeleteFunc(f.records, func(old fakeRecord) bool { return old.Type == set.Type && old.Name == set.Name })
	if q.Get("clear") != "true" {
		f.records = append(f.records, set)
		if set.Type == "TXT" {
			f.publish("_acme-challenge."+set.Name, set.Content) // it is the text of all longer names too
		}
	}
	return "OK\n" + set.Content + "\nUPDATED"
}

// cloudflare answers the routes of API v4 for zones and their records. A zone's name serves as its ID. Routes and filters are
// those in client.go of github.com/libdns/cloudflare v0.2.2. Error 81058 is as in github.com/jeessy2/ddns-go/issues/1378.
func (f *fakeProviders) cloudflare(r *http.Request) (status int, result any) {
	if r.Header.Get("Authorization") != "Bearer "+flareToken {
		return http.StatusForbidden, "Invalid access token"
	}
	zones, q := []string{"example.org", "home.example.org"}, r.URL.Query()
	if r.URL.Path == "/client/v4/zones" {
		if name := q.Get("name"); slices.Contains(zones, name) {
			return http.StatusOK, []any{map[string]string{"id": name, "name": name}}
		}
		return http.StatusOK, []any{}
	}
	zone, id, ok := strings.Cut(strings.TrimPrefix(r.URL.Path, "/client/v4/zones/"), "/dns_records")
	at := slices.IndexFunc(f.records, func(old fakeRecord) bool { return old.zone == zone && "/"+old.ID == id })
	switch {
	case !ok || !slices.Contains(zones, zone) || (id != "" || r.Method == http.MethodPatch || r.Method == http.MethodDelete) && at < 0:
		return http.StatusNotFound, "No route for that URI"
	case r.Method == http.MethodGet:
		return http.StatusOK, slices.DeleteFunc(slices.Clone(f.records), func(old fakeRecord) bool {
			return old.zone != zone || old.Type != q.Get("type") || old.Name != q.Get("name") || !strings.Contains(old.Content, q.Get("content.contains"))
		})
	case r.Method == http.MethodDelete:
		f.records = slices.Delete(f.records, at, at+1)
		return http.StatusOK, map[string]string{"id": id[1:]}
	}
	f.made++
	set := fakeRecord{ID: fmt.Sprint(f.made), zone: zone}
	if json.NewDecoder(r.Body).Decode(&set) != nil || set.TTL != 1 && (set.TTL < 60 || set.TTL > 86400) {
		return http.StatusBadRequest, "TTL must be between 60 and 86400 seconds, or 1 for Automatic"
	}
	set.Name = strings.TrimPrefix(set.Name+"."+zone, "@.")
	if r.Method == http.MethodPost && slices.ContainsFunc(f.records, func(old fakeRecord) bool { return old.Name == set.Name && old.Content == set.Content }) {
		return http.StatusBadRequest, identicalRecord
	}
	if set.Type == "TXT" {
		f.publish(set.Name, strings.Trim(set.Content, `"`))
	}
	if r.Method == http.MethodPatch {
		f.records[at] = set
	} else {
		f.records = append(f.records, set)
	}
	return http.StatusOK, set
}
