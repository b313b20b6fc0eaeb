package deploy_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"todod/cmd/localnode"
	"todod/deploy/need"
	"todod/httpapi/api"
)

const day = 24 * time.Hour

// The shipped rules are evaluated by promtool, on the metrics of three real nodes. They have their own certificate, weekly backups
// and an ended push subscription. Then they get one fault after another.
func TestAlertRules_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	need.Programs(t, "promtool")
	t.Parallel()
	c := startMonitoredCluster(t)

	fresh := c.scrapeWhen("a backup of each node", func(s samples) bool {
		return s.count("todod_backup_last_timestamp_seconds") == len(c.nodes)
	})
	c.addFailingTarget("push", http.StatusGone)
	healthy := c.scrapeWhen("the end of the subscription", func(s samples) bool { return s.sum("todod_reminder_failed") == 3 })
	if due := healthy.sum("todod_certificates_due"); due != 3 {
		t.Errorf("todod_certificates_due adds up to %v, want 3, because less than a third of the certificate's time is left", due)
	}

	c.addFailingTarget("webhook", http.StatusForbidden)
	refused := c.scrapeWhen("a refused message", func(s samples) bool { return s.sum("todod_reminder_failed") == 6 })

	c.addFailingTarget("webhook", http.StatusGone)
	ended := c.scrapeWhen("the end of a webhook", func(s samples) bool { return s.sum("todod_reminder_failed") == 9 })

	c.writeCertificate(6 * day)
	expiring := c.scrapeWhen("the new certificate", func(s samples) bool { return s.sum("todod_certificates_late") == 3 })

	daily := healthy.with("todod_backup_interval_seconds", day.Seconds())
	hourly := healthy.with("todod_backup_interval_seconds", time.Hour.Seconds())
	failing := healthy.with("todod_backup_failures_total", 1)
	checkRules(t, []ruleCase{
		{"a healthy cluster just before its weekly backup", fresh, healthy, 7 * day, ""},
		{"a missed weekly backup", healthy, healthy, 8*day + time.Hour, "TododBackup"},
		{"a missed daily backup", daily, daily, 2*day + time.Hour, "TododBackup"},
		{"hourly backups with a pause", hourly, hourly, 5 * time.Hour, ""},
		{"a failed backup", healthy, failing, 3 * time.Hour, "TododBackup"},
		{"the first refused message", healthy, refused, 3 * time.Hour, "TododReminders"},
		{"a webhook that has ended", refused, ended, 3 * time.Hour, "TododReminders"},
		{"a certificate in its last week", expiring, expiring, 3 * time.Hour, "TododCertificate"},
	})
}

// ruleCase is two hours of metrics, which change from before to after 45 minutes before their end.
type ruleCase struct {
	name          string
	before, after samples
	backupAge     time.Duration // at the end; a multiple of half an hour
	alert         string        // the only one that fires, or "" if none is even pending
}

func checkRules(t *testing.T, cases []ruleCase) {
	t.Helper()
	rules, err := filepath.Abs("../monitoring/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}

	var tests []any
	for _, c := range cases {
		tests = append(tests, c.forPromtool())
	}
	text, err := yaml.Marshal(map[string]any{"rule_files": []string{rules}, "evaluation_interval": "30m", "tests": tests})
	dir := t.TempDir()
	if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "tests.yml"), text, 0o600)); err != nil {
		t.Fatal(err)
	}
	mustRun(t, dir, "promtool", "test", "rules", "tests.yml")
}

// forPromtool returns the case as a group of promtool's unit tests. Their clock starts at 0, so the backup is moved to 1 s.
func (c ruleCase) forPromtool() map[string]any {
	minutes := int(c.backupAge.Minutes())
	earlier := c.before.with("todod_backup_last_timestamp_seconds", 1)
	var input []any
	for series, after := range c.after.with("todod_backup_last_timestamp_seconds", 1) {
		first := "_" // the series did not exist yet
		if before, ok := earlier[series]; ok {
			first = strconv.FormatFloat(before, 'f', -1, 64)
		}
		last := strconv.FormatFloat(after, 'f', -1, 64)
		values := fmt.Sprintf("_x%d %s%s", minutes-120, strings.Repeat(first+" ", 75), strings.Repeat(last+" ", 46))
		input = append(input, map[string]string{"series": series, "values": values})
	}

	want := []any{}
	if c.alert != "" {
		want = append(want, map[string]any{"labels": fmt.Sprintf(`{alertname=%q, alertstate="firing"}`, c.alert), "value": 1})
	}
	check := map[string]any{
		"expr":        "group by (alertname, alertstate) (ALERTS)",
		"eval_time":   fmt.Sprint(minutes, "m"),
		"exp_samples": want,
	}
	return map[string]any{"name": c.name, "interval": "1m", "input_series": input, "promql_expr_test": []any{check}}
}

// samples holds the value of each series, such as up{job="todod",instance="n1"}.
type samples map[string]float64

func (s samples) sum(metric string) (sum float64) {
	for series, value := range s {
		if strings.HasPrefix(series, metric+"{") {
			sum += value
		}
	}
	return sum
}

// count returns how many series of a metric are not 0.
func (s samples) count(metric string) (n int) {
	for series, value := range s {
		if strings.HasPrefix(series, metric+"{") && value != 0 {
			n++
		}
	}
	return n
}

// with returns a copy in which all series of a metric have another value.
func (s samples) with(metric string, value float64) samples {
	changed := maps.Clone(s)
	for series := range s {
		if strings.HasPrefix(series, metric+"{") {
			changed[series] = value
		}
	}
	return changed
}

type monitoredCluster struct {
	t       *testing.T
	dir     string
	key     *ecdsa.PrivateKey
	nodes   []*localnode.Node
	service *httptest.Server // answers with the status in the path
	metrics []string         // the names that the rules and the test read
}

func startMonitoredCluster(t *testing.T) *monitoredCluster {
	c := &monitoredCluster{t: t, dir: t.TempDir(), metrics: []string{"todod_certificates_due", "todod_reminder_failed"}}
	rules, err := os.ReadFile("../monitoring/alerts.yml")
	c.must(err)
	c.metrics = append(c.metrics, metricName.FindAllString(string(rules), -1)...)

	c.service = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status, _ := strconv.Atoi(path.Base(r.URL.Path))
		w.WriteHeader(status)
	}))
	t.Cleanup(c.service.Close)
	roots := c.writePEM("roots.pem", "CERTIFICATE", c.service.Certificate().Raw)

	c.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	c.must(err)
	der, err := x509.MarshalECPrivateKey(c.key)
	c.must(err)
	key, cert := c.writePEM("key.pem", "EC PRIVATE KEY", der), c.writeCertificate(29*day)

	todod := program(t, "todod")
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	c.nodes, err = localnode.StartCluster(ctx, todod, c.dir, 3, func(n *localnode.Node) {
		n.Env = []string{"SSL_CERT_FILE=" + roots}
		n.Args = append(n.Args, "--cert", cert, "--key", key, "--private-targets")
		n.Args = append(n.Args, "--backup-dir", filepath.Join(c.dir, "backups", n.ID), "--schedule", "168h")
	})
	for _, n := range c.nodes {
		t.Cleanup(n.Kill)
	}
	c.must(err)

	client := c.nodes[0].Client()
	defer client.Close()
	_, _, err = client.AddEntry(t.Context(), "home", api.NewEntry{Title: "Milk"}, api.WriteOptions{}) // no backup is made without data
	c.must(err)
	return c
}

func (c *monitoredCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *monitoredCluster) writePEM(name, kind string, der []byte) (file string) {
	file = filepath.Join(c.dir, name)
	c.must(os.WriteFile(file+".new", pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
	c.must(os.Rename(file+".new", file))
	return file
}

// writeCertificate gives the nodes a certificate of 90 days, of which some are left.
func (c *monitoredCluster) writeCertificate(left time.Duration) (file string) {
	end := time.Now().Add(left)
	template := &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotBefore: end.Add(-90 * day), NotAfter: end}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &c.key.PublicKey, c.key)
	c.must(err)
	return c.writePEM("cert.pem", "CERTIFICATE", der)
}

// addFailingTarget adds a target that answers its first message with a status.
func (c *monitoredCluster) addFailingTarget(kind string, status int) {
	target := api.NewTarget{Kind: kind, Address: fmt.Sprintf("%s/%s/%d", c.service.URL, kind, status)}
	if kind == "push" { // the browser of RFC 8291, section 5
		target.Secret = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4 BTBZMqHH6r4Tts7J_aSIgg"
	}

	client := c.nodes[0].Client()
	defer client.Close()
	_, err := client.AddTarget(c.t.Context(), target)
	c.must(err)
}

// scrapeWhen returns the metrics of all nodes once they show a state. It also waits out the troubles of a busy machine.
func (c *monitoredCluster) scrapeWhen(what string, reached func(samples) bool) (all samples) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), 3*waitTimeout)
	defer cancel()
	c.must(localnode.Until(ctx, func() error {
		all = samples{}
		for _, n := range c.nodes {
			c.scrape(n, all)
		}

		calm := all.sum("todod_raft_leader") == 1 && all.sum("todod_disk_slow")+all.sum("todod_disk_stalled") == 0
		if !calm || !reached(all) {
			return fmt.Errorf("the metrics do not show %s", what)
		}
		return nil
	}))
	return all
}

// scrape adds the metrics that the rules may read, with the labels that Prometheus would add.
func (c *monitoredCluster) scrape(n *localnode.Node, into samples) {
	res, err := http.Get("http://" + n.HTTP + "/metrics")
	c.must(err)
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	c.must(err)

	target := fmt.Sprintf(`{job="todod",instance=%q`, n.ID)
	into["up"+target+"}"] = 1
	for line := range strings.Lines(string(text)) {
		at := strings.LastIndex(line, " ")
		name, labels, _ := strings.Cut(strings.TrimSuffix(line[:at], "}"), "{")
		if !slices.Contains(c.metrics, name) {
			continue
		}

		value, err := strconv.ParseFloat(strings.TrimSpace(line[at:]), 64)
		c.must(err)
		if value != 0 || !strings.Contains(labels, "route=") { // thousands of unused routes would only slow promtool
			into[name+target+","+labels+"}"] = value
		}
	}
}
