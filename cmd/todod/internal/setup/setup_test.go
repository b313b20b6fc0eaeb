package setup

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/httpapi/api"
)

// setup names the cluster's authority only if installing it is the way to end a browser's warning.
func TestTrustAdvice(t *testing.T) {
	private := &api.ClusterAddress{URL: "https://192.168.1.250", OwnCA: true}
	if got := trustAdvice(api.Addresses{}, &api.Cluster{Address: private}); !strings.Contains(got, "install https://192.168.1.250/ca.pem") {
		t.Errorf("a private address: %q", got)
	}
	for name, got := range map[string]string{
		"no address":       trustAdvice(api.Addresses{}, &api.Cluster{}),
		"a proxy":          trustAdvice(api.Addresses{}, &api.Cluster{Address: &api.ClusterAddress{URL: "https://todo.example"}}),
		"an excluded name": trustAdvice(api.Addresses{Unsigned: true}, &api.Cluster{Address: private}),
		"a pending order":  trustAdvice(api.Addresses{}, &api.Cluster{Address: private, Certificates: []api.Certificate{{Host: "todo.example"}}}),
	} {
		if got != "" {
			t.Errorf("with %s the advice is %q, want none", name, got)
		}
	}
}

// A Raspberry Pi boots in 1970 and may or may not get the time from the network.
func TestAwaitClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		clock := func(corrected time.Duration) func() time.Time {
			return func() time.Time {
				if time.Since(start) < corrected {
					return time.Date(1970, 1, 2, 0, 0, 0, 0, time.UTC)
				}
				return time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
			}
		}
		if err := awaitClock(t.Context(), clock(5*time.Second)); err != nil || time.Since(start) > 6*time.Second {
			t.Errorf("%v after %s", err, time.Since(start))
		}
		if err := awaitClock(t.Context(), clock(time.Hour)); err == nil || !strings.Contains(err.Error(), "says 1970-01-02") {
			t.Error(err)
		}
	})
}

func TestDefaultName(t *testing.T) {
	for _, c := range []struct{ sudoUser, user, want string }{
		{"ann", "root", "ann"},
		{"", "tom", "tom"},
		{"", "root", "admin"},
		{"root", "root", "admin"},
		{"Ann Smith", "root", "admin"},
		{"", "", "admin"},
	} {
		env := map[string]string{"SUDO_USER": c.sudoUser, "USER": c.user}
		if got := defaultName(func(name string) string { return env[name] }); got != c.want {
			t.Errorf("with %v the first account is %q, want %q", env, got, c.want)
		}
	}
}
