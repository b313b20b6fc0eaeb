// Command build makes httpapi/page/dist from httpapi/page/src. It checks the types first. Run it with `make page`.
// With -check it writes nothing.
package main

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/evanw/esbuild/pkg/api"
)

// checker is the TypeScript compiler, which is a Go program. It is compiled once, which takes some minutes.
const checker = "github.com/microsoft/typescript-go/cmd/tsgo@v0.0.0-20260708042240-2bd066d87f5b"

func main() {
	checkOnly := flag.Bool("check", false, "check types and imports, and write nothing")
	flag.Parse()
	if err := run("httpapi/page", *checkOnly); err != nil {
		fmt.Fprintln(os.Stderr, "page:", err)
		os.Exit(1)
	}
}

func run(dir string, checkOnly bool) error {
	src := filepath.Join(dir, "src")
	check := exec.Command("go", "run", checker, "-p", src)
	check.Stdout, check.Stderr = os.Stderr, os.Stderr
	if err := check.Run(); err != nil {
		return fmt.Errorf("check the types: %w", err)
	}
	files, err := build(src)
	if err != nil || checkOnly {
		return err
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, "dist", name), content, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// build returns the files of dist. They include a hash of the source, so that even a change that leaves the bundle the same, such
// as a type change, requires `make page`.
func build(src string) (map[string][]byte, error) {
	out := map[string][]byte{}
	for _, name := range []string{"icon.svg", "manifest.webmanifest"} {
		content, err := os.ReadFile(filepath.Join(src, name))
		if err != nil {
			return nil, err
		}
		out[name] = content
	}
	parts := map[string]string{}
	for name, entry := range map[string]string{"SCRIPT": "main.ts", "STYLE": "page.css", "sw.js": "sw.ts"} {
		text, err := bundle(filepath.Join(src, entry))
		if err != nil {
			return nil, err
		}
		parts[name] = text
	}
	html, err := os.ReadFile(filepath.Join(src, "page.html"))
	if err != nil {
		return nil, err
	}
	out["page.html"] = []byte(strings.NewReplacer("SCRIPT", parts["SCRIPT"], "STYLE", parts["STYLE"]).Replace(string(html)))
	out["sw.js"] = []byte(parts["sw.js"])
	sum, err := hash(src)
	out["source.sha256"] = []byte(sum + "\n")
	return out, err
}

func bundle(entry string) (string, error) {
	res := api.Build(api.BuildOptions{
		EntryPoints: []string{entry}, Bundle: true, Format: api.FormatIIFE, Charset: api.CharsetUTF8, LegalComments: api.LegalCommentsNone,
		MinifyWhitespace: true, MinifyIdentifiers: true, MinifySyntax: true, Metafile: true,
		Engines: []api.Engine{{Name: api.EngineChrome, Version: "123"}, {Name: api.EngineFirefox, Version: "120"}, {Name: api.EngineSafari, Version: "17.5"}},
	})
	var errs []error
	for _, m := range append(res.Errors, res.Warnings...) {
		errs = append(errs, fmt.Errorf("bundle %s: %s", entry, m.Text))
	}
	if errs != nil {
		return "", errors.Join(errs...)
	}
	return strings.TrimSpace(string(res.OutputFiles[0].Contents)), checkCycles(res.Metafile)
}

// hash returns the hash of all source files, with their names.
func hash(src string) (string, error) {
	sum := sha256.New()
	err := fs.WalkDir(os.DirFS(src), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(src, path))
		fmt.Fprintf(sum, "%s %d\n%s", path, len(content), content)
		return err
	})
	return hex.EncodeToString(sum.Sum(nil)), err
}
