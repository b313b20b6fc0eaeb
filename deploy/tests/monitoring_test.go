package deploy_test

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"todod/deploy/need"
)

// queries returns the PromQL expressions of the alert rules and the dashboard.
func queries(t *testing.T) (all []string) {
	t.Helper()
	var rules struct {
		Groups []struct {
			Rules []struct {
				Alert, Expr string
				Annotations struct{ Summary string }
			}
		}
	}
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	for path, read := range map[string]func([]byte) error{
		"../monitoring/alerts.yml":     func(b []byte) error { return yaml.Unmarshal(b, &rules) },
		"../monitoring/dashboard.json": func(b []byte) error { return json.Unmarshal(b, &dashboard) },
	} {
		text, err := os.ReadFile(path)
		if err == nil {
			err = read(text)
		}
		if err != nil {
			t.Fatalf("the queries of %s cannot be read: %v", path, err)
		}
	}
	var manual []byte
	pages, _ := filepath.Glob("../docs/*.md")
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		manual = append(manual, text...)
	}
	for _, group := range rules.Groups {
		for _, r := range group.Rules {
			all = append(all, r.Expr)
			_, section, ok := strings.Cut(r.Annotations.Summary, ": see ")
			if section = strings.TrimSuffix(section, "."); ok && !strings.Contains(string(manual), "# "+section+"\n") && section != "todod status" {
				t.Errorf("%s refers to %q, which the manual does not have", r.Alert, section)
			}
		}
	}
	for _, p := range dashboard.Panels {
		for _, target := range p.Targets {
			all = append(all, target.Expr)
		}
	}
	return all
}

var metricName = regexp.MustCompile(`\b(todod|process|go)_[a-z_]+`)

// Every metric that the alert rules and the dashboard name exists on a node.
func TestMonitoredMetricsExist_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	addr := freeAddr(t)
	start(t, nil, t.TempDir(), program(t, "todod"), "serve", "--id", "n1", "--http", addr, "--raft", freeAddr(t))
	waitReady(t, addr)
	if resp, err := http.Post("http://"+addr+"/add_entry?list=bob&date=2018-12-19&title=Dentist", "", nil); err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("adding an entry gave %v, %v, want status 200", resp, err)
	}
	resp, err := http.Get("http://" + addr + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	metrics, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	if wrong := regexp.MustCompile(`# TYPE \w+_total gauge`).Find(metrics); wrong != nil {
		t.Errorf("%s: only counters end in _total", wrong)
	}
	named := 0
	for _, query := range queries(t) {
		for _, name := range metricName.FindAllString(query, -1) {
			named++
			if !regexp.MustCompile(`(?m)^` + name + `[ {]`).Match(metrics) {
				t.Errorf("%s asks for %s, which no node has", query, name)
			}
		}
	}
	if named < 30 {
		t.Errorf("only %d metrics are named", named)
	}
}
