package browser_test

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/security"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

const giteaConfig = `I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = %s
ROOT_URL = %s
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
`

// writeGiteaKey gives Gitea an RSA key for its tokens, because it takes seconds to make its own.
// ES256 would fail for one key in 128: Gitea drops the leading zero of a coordinate, against RFC 7518, section 6.2.1.2.
func writeGiteaKey(t *testing.T, dir string) {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)

	path := filepath.Join(dir, "data", "jwt", "private.pem")
	must(t, os.MkdirAll(filepath.Dir(path), 0o700))
	must(t, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600))
}

// startGitea starts Gitea behind HTTPS, with the users bob and eve.
func startGitea(t *testing.T) *httptest.Server {
	t.Helper()
	if _, err := exec.LookPath("gitea"); err != nil {
		need.Skip(t, need.Other("gitea", "install it from conda-forge"))
	}
	addr, err := localnode.FreeAddr()
	must(t, err)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: addr})
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	front, dir := httptest.NewTLSServer(proxy), t.TempDir()
	t.Cleanup(func() { front.CloseClientConnections(); front.Close() })
	config := filepath.Join(dir, "app.ini")
	must(t, os.WriteFile(config, fmt.Appendf(nil, giteaConfig, addr[strings.LastIndex(addr, ":")+1:], front.URL), 0o600))
	writeGiteaKey(t, dir)
	gitea := func(line string) *exec.Cmd {
		cmd := exec.Command("gitea", append(strings.Fields(line), "--work-path", dir, "--config", config)...)
		cmd.Env = append(os.Environ(), "HOME="+dir)
		return cmd
	}
	const create = "admin user create --must-change-password=false --password gitea-password "
	for _, line := range []string{"migrate", create + "--username bob --email bob@example.org", create + "--username eve --email eve@example.org"} {
		if out, err := gitea(line).CombinedOutput(); err != nil {
			t.Fatalf("gitea %s: %v\n%s", line, err, out)
		}
	}
	p, err := localnode.StartProcess(gitea("web"), nil)
	must(t, err)
	t.Cleanup(p.Kill)
	waitFor(t, "true", func() string {
		res, err := front.Client().Get(front.URL + "/api/healthz")
		return fmt.Sprint(err == nil && res.Body.Close() == nil && res.StatusCode == http.StatusOK)
	})
	return front
}

// giteaClient registers todod at Gitea.
func giteaClient(t *testing.T, gitea *httptest.Server, redirect string) (id, secret string) {
	t.Helper()
	body := fmt.Sprintf(`{"name":"todod","confidential_client":true,"redirect_uris":[%q]}`, redirect)
	req, err := http.NewRequest("POST", gitea.URL+"/api/v1/user/applications/oauth2", strings.NewReader(body))
	must(t, err)
	req.Header.Set("Content-Type", "application/json")
	req.SetBasicAuth("bob", "gitea-password")
	res, err := gitea.Client().Do(req)
	must(t, err)
	defer res.Body.Close()
	var client struct {
		ID     string `json:"client_id"`
		Secret string `json:"client_secret"`
	}
	must(t, json.NewDecoder(res.Body).Decode(&client))
	return client.ID, client.Secret
}

// atGitea signs in and allows the client.
func (b *tab) atGitea(user string) {
	b.t.Helper()
	b.wait(`document.querySelector("#user_name") && document.readyState === "complete"`)
	b.eval(fmt.Sprintf(`(user_name.value = %q, password.value = "gitea-password", user_name.form.submit(), "")`, user))
	b.wait(`document.querySelector("#authorize-app") && document.readyState === "complete"`)
	b.eval(`(document.querySelector("#authorize-app").click(), "")`)
}

// Gitea ignores prompt=login, and gives no auth_time. Bob has stayed signed in there, in the browser in which Eve opens her invitation.
func TestSharedBrowserAtGitea(t *testing.T) {
	t.Parallel()
	gitea, axe := startGitea(t), axeCore(t)
	trusted := filepath.Join(t.TempDir(), "gitea.pem")
	must(t, os.WriteFile(trusted, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: gitea.Certificate().Raw}), 0o600))
	h := &providerHome{t: t, nodes: start(t, 1, func(n *localnode.Node) { n.Env = append(n.Env, "SSL_CERT_FILE="+trusted) })}
	h.address = "http://" + h.nodes[0].HTTP
	setAddress(t, h.nodes[0], h.address)
	h.invitation("ann")
	id, secret := giteaClient(t, gitea, h.address+returnPath)
	h.admin(true, secret, "oidc", gitea.URL, "--client-id", id, "--label", "Gitea")
	visit := func(path string) *tab {
		b := openIn(t, browser, h.address, path).asPhone()
		devTools(b, security.SetIgnoreCertificateErrors, security.SetIgnoreCertificateErrorsParams{Ignore: true})
		b.click("#provider")
		return b
	}

	link := h.invitation("eve")
	shared := visit(link)
	shared.atGitea("bob")
	shared.waitText("h1", "Is bob your account?")
	shared.click("#provider")
	shared.waitText("#problem", "Nothing was linked")
	shared.click("#provider") // Gitea shows no form now
	shared.waitText("h1", "Is bob your account?")
	shared.checkPhone(axe, "question", "main")
	shared.end()

	eve := visit(link)
	eve.atGitea("eve")
	eve.waitText("h1", "Is eve your account?")
	eve.click("#send")
	eve.waitText("dialog.install", "Step 2 of 3")
	eve.tapOn(".install .btn.plain")
	eve.waitText(".welcome", "Welcome, Eve")
	eve.eval(`(localStorage.clear(), "")`)
	eve.visit("/account")
	eve.waitText(".provider", "Linked account: eve")
	eve.submitPassword(`[autocomplete="new-password"]`)
	eve.waitText(".provider", "Ask an admin for a new link")
	if audit := h.admin(true, "", "audit"); !strings.Contains(strings.Join(strings.Fields(audit), " "), "account at sign-in provider eve eve") {
		t.Errorf("the audit log lacks the name:\n%s", audit)
	}

	// Gitea remembers the scopes that Eve has allowed, and a sign-in asks for fewer.
	eve.endSession()
	eve.visit("/signin")
	eve.click("#provider")
	eve.waitSignedInAs("eve")
}
