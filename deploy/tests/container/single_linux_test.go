package container_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/creack/pty"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

const (
	site      = "https://" + domain
	gatewayIP = "172.16.54.1"
	forged    = "X-Forwarded-For: 127.0.0.1, 198.51.100.7"
)

// installation is the Compose file on an engine.
type installation struct {
	*engine
	files []string // the flags that name the Compose files
	proxy string   // the proxy's container
}

// The steps follow the life of one installation, so each needs the ones before it.
func TestSingleNode(t *testing.T) {
	file, err := filepath.Abs("../../single/compose.yaml")
	check(t, err)
	in := &installation{engine: newEngine(t), files: []string{"-f", file}, proxy: "todod-single-caddy-1"}

	for _, step := range []struct {
		name string
		run  func()
	}{
		{"start", in.start},
		{"strangers before the first account", in.refuseStrangers},
		{"first account", in.signIn},
		{"forged address", in.forgeAddress},
		{"tick during a restart", func() { in.tickDuringRestart(502) }},
		{"new containers and network", in.recreate},
		{"down with volumes", in.removeVolumes},
		{"power failure", in.reboot},
		{"upgrade and go back", in.upgradeAndGoBack},
		{"backup through pipes", in.backUpAndRestore},
		{"recover and reset", in.repair},
		{"folder of root", in.mountFolderOfRoot},
		{"existing Traefik", in.useTraefik},
	} {
		passed := t.Run(step.name, func(sub *testing.T) {
			in.t = sub
			defer func() { in.t = t }()
			step.run()
		})
		if !passed {
			logs, _ := output(in.compose("logs", "--tail", "30", "todod")) // whatever there is
			proxy, _ := in.command("docker", "logs", "--tail", "30", in.proxy).CombinedOutput()
			t.Fatalf("a step failed; the logs of todod and the proxy end with:\n%s%s", logs, proxy)
		}
	}
}

func (in *installation) compose(line ...string) *exec.Cmd {
	return in.command(slices.Concat([]string{"docker-compose"}, in.files, line)...)
}

// do runs a line of docker compose.
func (in *installation) do(line string) string {
	in.t.Helper()
	out, err := output(in.compose(strings.Fields(line)...))
	check(in.t, err)
	return out
}

func (in *installation) todo(line string) *exec.Cmd {
	return in.command(append([]string{in.dir + "/bin/todo"}, strings.Fields(line)...)...)
}

func (in *installation) want(text string, parts ...string) {
	in.t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			in.t.Fatalf("no %q in:\n%s", part, text)
		}
	}
}

// wantFrom waits until a command succeeds and prints a text.
func (in *installation) wantFrom(command func() *exec.Cmd, text string) {
	in.t.Helper()
	waitFor(in.t, text, func() error {
		out, err := output(command())
		if err == nil && !strings.Contains(out, text) {
			err = fmt.Errorf("got %s", out)
		}
		return err
	})
}

// curl returns the arguments of a request that prints the body and then the status.
func curl(args ...string) []string {
	return append([]string{"curl", "-sS", "--max-time", "10", "--cacert", "proxy.crt", "-w", " status %{http_code}"}, args...)
}

func (in *installation) wantStatus(path string, status int) {
	in.t.Helper()
	in.wantFrom(func() *exec.Cmd { return in.command(curl(site + path)...) }, fmt.Sprint(" status ", status))
}

// wantMilk checks that the session and the lists have survived.
func (in *installation) wantMilk() {
	in.t.Helper()
	in.wantStatus("/readyz", 200)
	out, err := output(in.todo("ls home"))
	check(in.t, err)
	in.want(out, "Milk")
}

func (in *installation) start() {
	unnamed := in.compose("config")
	unnamed.Env = append(unnamed.Env, "DOMAIN=")
	_, err := output(unnamed)
	in.want(fmt.Sprint(err), "into the file .env")

	in.run("docker", "volume", "create", "todod-single_data")
	in.do("up --build --detach --wait")
	in.trustCaddy()
}

// trustCaddy copies the certificate of Caddy's authority to where the clients read it.
func (in *installation) trustCaddy() {
	waitFor(in.t, "Caddy's authority", func() error {
		_, err := output(in.compose("cp", "caddy:/data/caddy/pki/authorities/local/root.crt", "proxy.crt"))
		return err
	})
	in.wantStatus("/readyz", 200)
}

// fromGateway sends a request from the machine itself to the node's container, past the proxy.
func (in *installation) fromGateway(port, path string, args ...string) (string, error) {
	ip := in.run("docker", "inspect", "-f", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", "todod-single-todod-1")
	url := "http://" + strings.TrimSpace(ip) + ":" + port + path
	return output(in.command(slices.Concat([]string{"nsenter", "--net", "--target", in.pid()}, curl(append(args, url)...))...))
}

func (in *installation) refuseStrangers() {
	in.want(in.run(curl(site+"/v1/lists")...), "status 403", "todod user add NAME")
	in.want(in.run(curl("-H", "X-Forwarded-For: 127.0.0.1", "-d", `{"name":"eve"}`, site+"/v1/people")...), "status 403")

	out, err := in.fromGateway("5454", "/v1/lists", "-H", "Host: localhost")
	check(in.t, err)
	in.want(out, "status 400", "speaks HTTPS")

	const refused = "exit status 7" // curl could not connect
	_, err = in.fromGateway("7454", "/")
	in.want(fmt.Sprint(err), refused)
	for _, port := range []string{"5454", "7454"} {
		_, err := output(in.command(curl("http://" + machineIP + ":" + port)...))
		in.want(fmt.Sprint(err), refused)
	}
}

func (in *installation) signIn() {
	link := strings.TrimSpace(in.do("exec -T todod /todod user add ann"))
	in.want(link, site+"/welcome#")
	login := in.todo("login " + link)
	login.Stdin = strings.NewReader("correct horse battery staple\n")
	_, err := output(login)
	check(in.t, err)
	_, err = output(in.todo("add home Milk"))
	check(in.t, err)

	in.want(in.do("exec -T todod /todod oidc"), site+"/v1/session/oidc/return")
	phone, err := output(in.todo("token --phone"))
	check(in.t, err)
	in.want(phone, site+"/dav/")
	if strings.Contains(phone, "ca.pem") {
		in.t.Errorf("phones are told to trust the cluster's authority, which the proxy does not use:\n%s", phone)
	}
}

// forgeAddress reads the client's address from the line that the node logs when an app sends a password.
func (in *installation) forgeAddress() {
	in.want(in.run(curl("-H", forged, "--user", "ann:wrong", site+"/v1/lists")...), "status 401")
	in.wantFrom(func() *exec.Cmd { return in.compose("logs", "todod") }, "client="+clientIP)

	out, err := in.fromGateway("5454", "/v1/lists", "-H", forged, "-H", "X-Forwarded-Proto: https")
	check(in.t, err)
	in.want(out, "status 403", "--proxy "+gatewayIP, "fixed address")
	in.wantFrom(func() *exec.Cmd { return in.compose("logs", "todod") }, "proxy="+gatewayIP)
}

// tickDuringRestart ticks a to-do while the proxy answers with a status of its own.
func (in *installation) tickDuringRestart(status int) {
	id := strconv.Itoa(in.addEntry("Eggs"))
	in.do("stop todod")
	in.wantStatus("/readyz", status)

	requests := func() int {
		log, err := in.command("docker", "logs", in.proxy).CombinedOutput()
		check(in.t, err)
		return strings.Count(string(log), "/v1/")
	}
	before := requests()
	var said strings.Builder
	tick := in.todo("done home " + id + " --timeout 2m")
	tick.Stdout, tick.Stderr = &said, &said
	ticking, err := localnode.StartProcess(tick, nil)
	check(in.t, err)
	defer ticking.Kill()
	waitFor(in.t, "the tick at the proxy", func() error {
		if requests() == before {
			return fmt.Errorf("%s has logged no request", in.proxy)
		}
		return nil
	})

	in.do("start todod")
	<-ticking.Ended
	if ticking.Code != 0 {
		in.t.Fatalf("todo exited with %d: %s", ticking.Code, &said)
	}
	shown, err := output(in.todo("show home " + id + " --output json"))
	check(in.t, err)
	in.want(strings.ReplaceAll(shown, " ", ""), `"done":true`)
}

// addEntry adds a to-do to the list home, and returns its id.
func (in *installation) addEntry(title string) int {
	out, err := output(in.todo("add home " + title + " --output json"))
	check(in.t, err)
	var added struct{ ID int }
	check(in.t, json.Unmarshal([]byte(out), &added))
	return added.ID
}

// recreate lets another container join the new network first. It must not get the proxy's address.
func (in *installation) recreate() {
	in.do("down")
	in.do("up --no-start")
	in.run("docker", "run", "--detach", "--name", "other", "--network", "todod-proxy", "caddy:2", "caddy", "run")
	in.do("up --detach")
	in.wantMilk()
	in.run("docker", "rm", "--force", "other")
}

// removeVolumes deletes Caddy's volume, so that Caddy makes a new authority. The lists and their backups stay.
func (in *installation) removeVolumes() {
	in.do("exec -T todod /todod backup /data/backups/kept.backup")
	in.do("down --volumes")
	in.do("up --detach --wait")
	in.trustCaddy()
	in.wantMilk()
	in.do("exec -T todod /todod verify /data/backups/kept.backup")
}

func (in *installation) reboot() {
	in.cutPower()
	in.boot()
	in.wantMilk()
}

func (in *installation) upgradeAndGoBack() {
	image := func() string { return in.run("docker", "inspect", "-f", "{{.Image}}", "todod-single-todod-1") }
	previous := image()
	in.run("docker", "tag", "todod-single-todod", "todod-previous")

	in.write("golang/compiled/todo", "another release")
	in.makeImage(goImage(in.t))
	in.do("up --build --detach")
	in.wantMilk()
	if image() == previous {
		in.t.Fatal("the container still has the previous image")
	}

	in.run("docker", "tag", "todod-previous", "todod-single-todod")
	in.do("up --detach")
	in.wantMilk()
	in.want(image(), previous)
}

func (in *installation) backUpAndRestore() {
	in.wantFrom(func() *exec.Cmd { return in.compose("exec", "-T", "todod", "/todod", "status") }, "last good one")
	in.do("cp todod:/data/backups daily")
	daily, err := filepath.Glob(filepath.Join(in.dir, "daily", "*.backup"))
	if err != nil || len(daily) == 0 {
		in.t.Fatalf("no daily backup: %v", err)
	}
	in.run(in.dir+"/bin/todod", "verify", daily[0])

	atTerminal := in.command("docker", "exec", "-it", "todod-single-todod-1", "/todod", "backup", "-")
	screen, terminal, err := pty.Open()
	check(in.t, err)
	defer screen.Close()
	defer terminal.Close()
	atTerminal.Stdin = terminal
	_, err = output(atTerminal)
	in.want(fmt.Sprint(err), "exit status 2", "leave out -t")

	in.write("lists.backup", in.do("exec -T todod /todod backup -"))
	in.addEntry("Later")
	in.restore()
	out, err := output(in.todo("ls home"))
	check(in.t, err)
	in.want(out, "Milk")
	if strings.Contains(out, "Later") {
		in.t.Errorf("after the restore:\n%s", out)
	}
}

func (in *installation) restore() {
	backup, err := os.Open(filepath.Join(in.dir, "lists.backup"))
	check(in.t, err)
	defer backup.Close()
	restore := in.compose("exec", "-T", "todod", "/todod", "restore", "-", "--yes")
	restore.Stdin = backup
	_, err = output(restore)
	check(in.t, err)
}

// repair runs the commands that need a stopped node.
func (in *installation) repair() {
	in.do("stop todod")
	in.do("run --rm todod recover --yes")
	in.do("start todod")
	in.wantMilk()

	in.do("stop todod")
	in.do("run --rm todod reset --yes")
	in.do("start todod")
	in.wantStatus("/readyz", 200)
	in.restore()
	login := in.todo("login --name ann")
	login.Stdin = strings.NewReader("correct horse battery staple\n")
	_, err := output(login)
	check(in.t, err)
	in.wantMilk()
}

func (in *installation) mountFolderOfRoot() {
	in.write("folder/notes", "")
	_, err := output(in.compose("run", "--rm", "--volume", in.dir+"/folder:/data", "todod"))
	in.want(fmt.Sprint(err), "--backup-dir", "to user 65532")
}

// traefikFile is the Compose file of a Traefik that ran before todod.
const traefikFile = `name: edge
services:
  traefik:
    image: traefik:3
    command: [traefik, --providers.docker, --providers.docker.exposedbydefault=false, --providers.file.filename=/host/tls.yaml,
      --entrypoints.websecure.address=:443, --accesslog, --global.checknewversion=false]
    ports: ["443:443"]
    volumes: ["./docker.sock:/var/run/docker.sock", ".:/host:ro"]
`

// useTraefik replaces Caddy with the two blocks of YAML in the manual.
func (in *installation) useTraefik() {
	if _, err := exec.LookPath("traefik"); err != nil {
		need.Skip(in.t, need.Other("traefik", "install it from conda-forge"))
	}
	manual, err := os.ReadFile("../../docs/install.md")
	check(in.t, err)
	blocks := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(string(manual), -1)
	if len(blocks) != 2 {
		in.t.Fatalf("the manual has %d blocks of YAML", len(blocks))
	}
	in.write("override.yaml", blocks[0][1])
	in.write("traefik.yaml", traefikFile)
	in.write("traefik-added.yaml", blocks[1][1])
	in.write("tls.yaml", "tls: {certificates: [{certFile: /host/proxy.crt, keyFile: /host/proxy.key}]}\n")
	in.run(strings.Fields("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout proxy.key " +
		"-out proxy.crt -subj /CN=proxy -addext subjectAltName=DNS:" + domain)...)
	in.makeImage("traefik:3", "traefik", "sh") // Traefik needs the dynamic loader too, but ldd names it only for sh

	in.do("down")
	in.files, in.proxy = append(in.files, "-f", "override.yaml"), "edge-traefik-1"
	in.do("up --detach")
	in.run("docker-compose", "-f", "traefik.yaml", "-f", "traefik-added.yaml", "up", "--detach")
	in.wantMilk()
	in.forgeAddress()

	in.do("down")
	in.do("up --detach")
	in.wantMilk()
	in.tickDuringRestart(404)
}
