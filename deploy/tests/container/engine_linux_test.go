// Package container_test runs deploy/single/compose.yaml on a Docker engine of its own. Only `make container-test` runs it.
package container_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// The test and the engine have a network namespace each, and one cable between them. Neither has a way out.
const (
	machineIP = "10.54.0.1"
	clientIP  = "10.54.0.2"
	domain    = "todo.local" // Caddy signs such a name itself
)

// bootScript starts the engine in new network, mount and PID namespaces. It hides the sockets and settings of any other engine.
// Without the memory controller of cgroups version 1, containers stay within the memory limit of the test.
const bootScript = `
mount --make-rprivate /
mount -t proc proc /proc
mount -t tmpfs tmpfs /run
[ ! -d /etc/docker ] || mount -t tmpfs tmpfs /etc/docker
! mountpoint -q /sys/fs/cgroup/memory || umount /sys/fs/cgroup/memory
ip link set lo up
read -r plugged
ip addr add ` + machineIP + `/24 dev eth0
ip link set eth0 up
dockerd --host "unix://$1/docker.sock" --data-root "$1/root" --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent "/$2" &
wait
`

// engine is a machine that runs Docker.
type engine struct {
	t    *testing.T
	dir  string // has its socket, its data, and the programs in bin
	init *localnode.Process
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func waitFor(t *testing.T, what string, is func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	err := localnode.Until(ctx, func() error {
		err := is()
		if err != nil {
			time.Sleep(200 * time.Millisecond) // most checks start a program
		}
		return err
	})
	if err != nil {
		t.Fatalf("waited for %s: %v", what, err)
	}
}

// output returns the standard output of a command. An error includes both outputs.
func output(cmd *exec.Cmd) (string, error) {
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", cmd, err, out, &stderr)
	}
	return string(out), err
}

// command returns a command that knows only this engine.
func (e *engine) command(args ...string) *exec.Cmd {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = e.dir
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + e.dir, "DOMAIN=" + domain,
		"DOCKER_HOST=unix://" + e.dir + "/docker.sock", "DOCKER_BUILDKIT=0",
		"SSL_CERT_FILE=" + e.dir + "/proxy.crt", "TODO_SERVER=https://" + domain,
	}
	return cmd
}

func (e *engine) run(args ...string) string {
	e.t.Helper()
	out, err := output(e.command(args...))
	check(e.t, err)
	return out
}

func newEngine(t *testing.T) *engine {
	if os.Getenv("CONTAINER_TEST") == "" {
		t.Skip("make container-test runs this")
	}
	need.Programs(t, "dockerd", "docker", "docker-compose", "iptables", "ip", "nsenter", "curl", "openssl", "caddy")
	devices, err := net.Interfaces()
	check(t, err)
	if slices.ContainsFunc(devices, func(d net.Interface) bool { return d.Flags&net.FlagUp != 0 && d.Name != "lo" }) {
		t.Fatal("the test needs network and mount namespaces of its own: run make container-test")
	}

	dir, err := os.MkdirTemp("", "todod-engine-") // the path of t.TempDir may be too long for a socket
	check(t, err)
	e := &engine{t: t, dir: dir}
	t.Cleanup(e.remove)

	e.write("hosts", "127.0.0.1 localhost\n"+machineIP+" "+domain+"\n")
	e.run("mount", "--bind", "hosts", "/etc/hosts")
	t.Cleanup(func() { e.run("umount", "/etc/hosts") })
	e.boot()
	e.makeBaseImages()
	return e
}

func (e *engine) write(name, content string) {
	path := filepath.Join(e.dir, name)
	check(e.t, os.MkdirAll(filepath.Dir(path), 0o755))
	check(e.t, os.WriteFile(path, []byte(content), 0o755))
}

func (e *engine) pid() string { return strconv.Itoa(e.init.Cmd.Process.Pid) }

// boot starts the machine, and waits for its engine.
func (e *engine) boot() {
	log, err := os.OpenFile(filepath.Join(e.dir, "engine.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	check(e.t, err)
	defer log.Close() // the child has its own descriptor

	cmd := e.command("sh", "-ec", bootScript, "boot", e.dir, filepath.Base(e.dir))
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID}
	plugged, err := cmd.StdinPipe()
	check(e.t, err)
	e.init, err = localnode.StartProcess(cmd, nil)
	check(e.t, err)

	e.run("ip", "link", "add", "cable", "type", "veth", "peer", "name", "eth0", "netns", e.pid())
	e.run("ip", "addr", "add", clientIP+"/24", "dev", "cable")
	e.run("ip", "link", "set", "cable", "up")
	_, err = fmt.Fprintln(plugged)
	check(e.t, err)

	waitFor(e.t, "the engine", func() error {
		if !e.init.Running() {
			return fmt.Errorf("it has exited: %w", localnode.ErrStop)
		}
		_, err := output(e.command("docker", "info"))
		return err
	})
}

// cutPower kills the engine and all its containers at once.
func (e *engine) cutPower() {
	_ = e.command("ip", "link", "del", "cable").Run() // a machine that did not boot has none
	e.init.Kill()
}

func (e *engine) remove() {
	e.cutPower()
	if log, err := os.ReadFile(filepath.Join(e.dir, "engine.log")); err == nil && e.t.Failed() {
		e.t.Logf("the engine's log ends with:\n%s", log[max(0, len(log)-4000):])
	}
	name := filepath.Base(e.dir)
	for _, pattern := range []string{"*/" + name + "/*", "*/" + name, name + "/*", name} {
		groups, _ := filepath.Glob("/sys/fs/cgroup/" + pattern) // the pattern is valid
		for _, group := range groups {
			_ = syscall.Rmdir(group) // fails for the files of a cgroup, which go with it
		}
	}
	check(e.t, os.RemoveAll(e.dir))
}

// makeBaseImages makes stand-ins for the images of a registry. The one for Go copies the programs that this machine has
// compiled, because it could not download modules.
func (e *engine) makeBaseImages() {
	check(e.t, localnode.Build(filepath.Join(e.dir, "bin")))
	e.write("golang/usr/bin/go", "#!/bin/sh\n[ $1 = mod ] || cp -r /compiled /out\n")
	e.run("cp", "-r", "bin", "golang/compiled")
	e.run("cp", "--parents", "/etc/ssl/certs/ca-certificates.crt", "golang")
	e.run("ln", "-s", "usr/bin", "golang/bin")
	e.makeImage(goImage(e.t), "sh", "cp", "mkdir")
	e.makeImage("caddy:2", "caddy")
}

// goImage returns the image on which the Dockerfile builds.
func goImage(t *testing.T) string {
	dockerfile, err := os.ReadFile("../../Dockerfile")
	check(t, err)
	return regexp.MustCompile(`golang:\S+`).FindString(string(dockerfile))
}

// makeImage makes an image of installed programs and their libraries, beside the files in the folder of its name.
func (e *engine) makeImage(image string, programs ...string) {
	root, _, _ := strings.Cut(image, ":")
	for _, name := range programs {
		path := need.Program(e.t, name)
		e.run("install", "-D", path, root+"/usr/bin/"+name)
		libraries, _ := output(e.command("ldd", path)) // it fails for a static program
		for _, library := range regexp.MustCompile(`/\S+`).FindAllString(libraries, -1) {
			e.run("install", "-D", library, root+library)
		}
	}
	e.run("tar", "-cf", "image.tar", "-C", root, ".")
	e.run("docker", "import", "--change", "ENV PATH=/usr/bin XDG_DATA_HOME=/data XDG_CONFIG_HOME=/config", "image.tar", image)
}
