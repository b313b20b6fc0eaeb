// Package arm_test runs the programs for ARM under qemu-user-static, beside those for amd64. Only `make arm-test` runs it.
package arm_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/httpapi/api"
)

// emulators has the command that runs a program of each architecture.
var emulators = map[string]string{"amd64": "", "arm64": "qemu-aarch64-static", "arm": "qemu-arm-static", "386": "setarch i386 --3gb"}

// linkerFlags give the x86 program the load address of an ARM program. Both then have the same address space left to map files.
var linkerFlags = map[string]string{"386": "-T 0x11000"}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// soon returns a context for one step of a test.
func soon(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// program builds todod for an architecture, and returns a script that runs it.
func program(t *testing.T, arch string) string {
	dir, _ := filepath.Abs(filepath.Join("../../../bin/arm-test", arch))
	build := exec.Command("go", "build", "-ldflags=-s "+linkerFlags[arch], "-o", dir+"/", "todod/cmd/todod")
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOARCH="+arch, "GOARM=6")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build for %s: %v\n%s", arch, err, out)
	}
	script := filepath.Join(dir, "run")
	check(t, os.WriteFile(script, fmt.Appendf(nil, "#!/bin/sh\nexec %s '%s/todod' \"$@\"\n", emulators[arch], dir), 0o755))
	return script
}

// start starts a cluster with a voter for each architecture, and adds the to-do 1 to the list home.
func start(t *testing.T, archs ...string) []*localnode.Node {
	if os.Getenv("ARM_TEST") == "" {
		t.Skip("make arm-test runs this")
	}
	for _, emulator := range []string{"qemu-aarch64-static", "qemu-arm-static"} {
		if _, err := exec.LookPath(emulator); err != nil || runtime.GOOS+"/"+runtime.GOARCH != "linux/amd64" {
			t.Fatal("this needs Linux on amd64 with the package qemu-user-static")
		}
	}
	var programs []string
	for _, arch := range archs {
		programs = append(programs, program(t, arch))
	}
	nodes, err := localnode.StartCluster(soon(t), "", t.TempDir(), len(archs), func(n *localnode.Node) { n.Program, programs = programs[0], programs[1:] })
	t.Cleanup(func() {
		for _, n := range nodes {
			n.Kill()
			if n.Crashed() != nil || t.Failed() {
				t.Errorf("%s crashed (%v), or the test failed; its log ends with:\n%s", n.ID, n.Crashed(), n.LastLines(8))
			}
		}
	})
	check(t, err)
	waitStatus(t, nodes[0], "healthy")
	check(t, localnode.Until(soon(t), func() error {
		c, err := nodes[0].Cluster(t.Context())
		if err == nil && (c.GroupVersion != c.Reads || len(c.Members) != len(nodes) || slices.ContainsFunc(c.Members, func(m api.Member) bool { return !m.Voter })) {
			err = errors.New("the cluster lacks a voter or its version")
		}
		return err
	}))
	retry(t, func() error {
		_, _, err := nodes[0].Client().AddEntry(t.Context(), "home", api.NewEntry{Title: "Küche"}, api.WriteOptions{Key: "the-key-of-the-first-to-do"})
		return err
	})
	return nodes
}

// retry repeats a request that an election may interrupt.
func retry(t *testing.T, request func() error) {
	t.Helper()
	check(t, localnode.Until(soon(t), func() error {
		err := request()
		if errors.Is(err, api.CodeInvalid) || errors.Is(err, api.CodeNotFound) {
			return errors.Join(err, localnode.ErrStop)
		}
		return err
	}))
}

// todod runs an operator's command with the program of a node, and against it.
func todod(n *localnode.Node, args ...string) (string, error) {
	out, err := exec.Command(n.Program, append(args, "--server", n.HTTP)...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %q: %w: %s", n.ID, args, err, out)
	}
	return string(out), err
}

func waitStatus(t *testing.T, n *localnode.Node, text string) {
	t.Helper()
	retry(t, func() error {
		if out, _ := todod(n, "status"); !strings.Contains(out, text) {
			return fmt.Errorf("the status of %s lacks %q:\n%s", n.ID, text, out)
		}
		return nil
	})
}

func lead(t *testing.T, n *localnode.Node) {
	t.Helper()
	retry(t, func() error {
		_ = n.Client().Transfer(t.Context(), n.ID) // the status shows the result
		c, err := n.Cluster(t.Context())
		if err == nil && c.Leader != n.ID {
			err = fmt.Errorf("%q leads instead of %s", c.Leader, n.ID)
		}
		return err
	})
}

func wantSameHashes(t *testing.T, nodes []*localnode.Node) {
	t.Helper()
	retry(t, func() error {
		seen := map[api.Hash]bool{}
		for _, n := range nodes {
			h, err := n.Client().Hash(t.Context())
			seen[h] = true
			if err != nil || len(seen) > 1 {
				return fmt.Errorf("the hashes are %v, %v", seen, err)
			}
		}
		return nil
	})
}

func photo(number, size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(number)}).Read(data) // it never fails
	return data
}

// attach attaches a photo to the first to-do, exactly once.
func attach(t *testing.T, n *localnode.Node, number, size int) error {
	opt := api.WriteOptions{Key: fmt.Sprint("the-key-of-the-photo-", number)}
	_, _, err := n.Client().Attach(t.Context(), "home", 1, "photo.bin", bytes.NewReader(photo(number, size)), opt)
	return err
}

func wantPhoto(t *testing.T, n *localnode.Node, number, size int) {
	t.Helper()
	retry(t, func() error {
		file, err := n.Client().Attachment(t.Context(), "home", 1, uint64(number), api.ReadOptions{})
		if err != nil {
			return err
		}
		defer file.Close()
		got, err := io.ReadAll(file)
		if err == nil && !bytes.Equal(got, photo(number, size)) {
			t.Errorf("%s has other bytes for photo %d", n.ID, number)
		}
		return err
	})
}

// Each node leads once, takes a file, makes a backup and is killed. The next node restores that backup.
func TestThreeArchitectures(t *testing.T) {
	const size = 300_000
	nodes, backup := start(t, "amd64", "arm64", "arm"), filepath.Join(t.TempDir(), "lists.backup")
	for i, n := range nodes {
		next := nodes[(i+1)%len(nodes)]
		lead(t, n)
		retry(t, func() error { return attach(t, n, i+1, size) })
		retry(t, func() error { _, err := todod(n, "backup", backup); return err })
		n.Kill()
		retry(t, func() error { _, err := todod(next, "restore", backup, "--yes"); return err })
		retry(t, func() error {
			e := api.AddEntry{Quick: "Bins every Monday 7:00 #home"}
			_, _, err := next.Client().AddQuick(t.Context(), "chores", e, api.WriteOptions{Key: "the-key-of-the-chore-of-" + n.ID})
			return err
		})
		check(t, n.Start())
		check(t, n.Ready(soon(t)))
		wantSameHashes(t, nodes)
		for _, at := range nodes {
			for number := range i + 1 {
				wantPhoto(t, at, number+1, size)
			}
		}
	}
	waitStatus(t, nodes[2], "healthy: 3 of 3 nodes")
}

// The real limit: uploads end while the 32-bit node still runs. It restores that much, deletes it, and gives the room back.
//
// A restore maps two files of 1 GiB. qemu does not reuse freed address space as Linux does, so there the second one fits only by luck.
// The node is therefore an x86 program on the real kernel, with the 3 GiB of address space that Linux gives a program on ARM by default.
func TestFull32BitNode(t *testing.T) {
	const size = 10 << 20
	nodes, backup := start(t, "amd64", "amd64", "386"), filepath.Join(t.TempDir(), "lists.backup")
	wide, narrow := nodes[0], nodes[2]
	lead(t, wide)
	retry(t, func() error { _, err := todod(wide, "settings", "attachments_mib", "2048"); return err })
	photos := 0
	for full := false; !full; {
		if photos > 100 {
			t.Fatal("the cluster took 1,000 MiB")
		}
		retry(t, func() error {
			err := attach(t, wide, photos+1, size)
			if full = errors.Is(err, api.CodeConflict) && strings.Contains(err.Error(), "32-bit"); full {
				return nil
			} else if err == nil {
				photos++
			}
			return err
		})
	}
	t.Logf("the cluster took %d MiB", photos*size>>20)
	waitStatus(t, wide, "32-bit")
	wantPhoto(t, narrow, photos, size)
	retry(t, func() error { _, err := todod(wide, "backup", backup); return err })
	_, err := todod(wide, "restore", backup, "--yes")
	check(t, err)
	wantSameHashes(t, nodes)

	retry(t, func() error {
		_, err := narrow.Client().PurgeEntry(t.Context(), "home", 1, api.WriteOptions{Key: "the-key-of-the-purge"})
		return err
	})
	retry(t, func() error {
		c, err := narrow.Cluster(t.Context())
		if err == nil && c.Attachments != nil && c.Attachments.UsedBytes > 0 {
			err = errors.New("files wait for the sweep")
		}
		return err
	})
	waitStatus(t, wide, "restart "+narrow.ID+" to free")
	check(t, narrow.Stop(soon(t)))
	check(t, narrow.Start())
	check(t, narrow.Ready(soon(t)))
	if info, err := os.Stat(filepath.Join(narrow.Data, narrow.ID, "replica.db")); err != nil || info.Size() > 64<<20 {
		t.Errorf("the replica after a restart: %+v, %v", info, err)
	}
	wantSameHashes(t, nodes)
	waitStatus(t, wide, "healthy: 3 of 3 nodes")
}
