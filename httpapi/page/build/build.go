// Command build makes httpapi/page/dist from httpapi/page/src. It checks the types first. Run it with `make page`.
// With -check it writes nothing.
package main

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/evanw/esbuild/pkg/api"

	"todod/httpapi/page/internal/texts"
)

// checker is the npm package of the TypeScript compiler.
const checker = "typescript@7.1.2"

// declarations is the file in src with the types of the texts. It is generated, and not committed.
const declarations = "base/texts.d.ts"

func main() {
	checkOnly := flag.Bool("check", false, "check types and imports, and write nothing")
	flag.Parse()
	if err := run("httpapi/page", *checkOnly); err != nil {
		fmt.Fprintln(os.Stderr, "page:", err)
		os.Exit(1)
	}
}

// run writes the declarations of the texts to dir/src, checks the types there, and bundles the page.
// Unless checkOnly is set, it writes the result to dir/dist.
func run(dir string, checkOnly bool) error {
	src := filepath.Join(dir, "src")
	if err := os.WriteFile(filepath.Join(src, declarations), []byte(texts.Declarations()), 0o644); err != nil {
		return err
	}
	tsc := exec.Command("npx", "--yes", "--package", checker, "tsc", "-p", src)
	tsc.Stdout, tsc.Stderr = os.Stderr, os.Stderr
	if err := tsc.Run(); err != nil {
		return fmt.Errorf("check the types, which needs npm: %w", err)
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

// withStyle is the main script with its styles, so that a browser has both or neither.
const withStyle = `"use strict";{const s=new CSSStyleSheet;s.replaceSync(%s);document.adoptedStyleSheets=[s]}%s`

// build returns the files of dist. They include a hash of the source, so that even a change that leaves the bundle the same, such
// as a type change, requires `make page`.
func build(src string) (map[string][]byte, error) {
	if err := checkLayers(os.DirFS(src)); err != nil {
		return nil, err
	}

	out := map[string][]byte{}
	for _, name := range []string{"page.html", "icon.svg", "icon-180.png", "icon-192.png", "icon-512.png", "manifest.webmanifest"} {
		content, err := os.ReadFile(filepath.Join(src, name))
		if err != nil {
			return nil, err
		}
		out[name] = content
	}

	src, err := filepath.Abs(src)
	if err != nil {
		return nil, err
	}
	code, scriptErr := bundleScripts(src)
	sheet, styleErr := bundle(src, `import "./page.css"`, api.FormatIIFE)
	worker, workerErr := bundle(src, `import "./sw.ts"`, api.FormatIIFE)
	if err := errors.Join(scriptErr, styleErr, workerErr); err != nil {
		return nil, err
	}

	// The main script installs the styles, so that a browser has both or neither.
	out["main.js"] = fmt.Appendf(nil, withStyle, jsString(sheet.style+code.style), code.main)
	out["sw.js"] = []byte(worker.script)
	out["screens.js"] = []byte(code.screens)
	sum, err := hash(src)
	out["source.sha256"] = []byte(sum + "\n")
	return out, err
}

// bundled is the output of esbuild.
type bundled struct {
	script, style string
	meta          metafile
}

// bundle bundles the code of an entry point, whose imports are relative to the absolute path src.
func bundle(src, entry string, format api.Format, plugins ...api.Plugin) (out bundled, err error) {
	res := api.Build(api.BuildOptions{
		Stdin: &api.StdinOptions{Contents: entry, ResolveDir: src}, AbsWorkingDir: src, Outfile: "out.js", Plugins: plugins,
		Bundle: true, Format: format, Charset: api.CharsetUTF8, LegalComments: api.LegalCommentsNone,
		MinifyWhitespace: true, MinifyIdentifiers: true, MinifySyntax: true, Metafile: true,
		Engines: []api.Engine{
			{Name: api.EngineChrome, Version: "123"},
			{Name: api.EngineFirefox, Version: "121"},
			{Name: api.EngineSafari, Version: "17.5"},
		},
	})
	if problems := append(res.Errors, res.Warnings...); len(problems) > 0 {
		return out, errors.New(strings.Join(api.FormatMessages(problems, api.FormatMessagesOptions{}), ""))
	}

	for _, file := range res.OutputFiles {
		if text := strings.TrimSpace(string(file.Contents)); filepath.Ext(file.Path) == ".css" {
			out.style = text
		} else {
			out.script = text
		}
	}

	if err := json.Unmarshal([]byte(res.Metafile), &out.meta); err != nil {
		return out, fmt.Errorf("read esbuild's metafile: %w", err)
	}
	return out, checkCycles(res.Metafile)
}

// metafile is the part of esbuild's metafile that has the imports of each module.
type metafile struct {
	Inputs map[string]struct {
		Imports []struct{ Path, Kind string }
	}
}

// jsString returns a JavaScript string literal.
func jsString(text string) []byte {
	literal, _ := json.Marshal(text) // encoding a string cannot fail
	return literal
}

// hash returns the hash of all source files, with their names.
func hash(src string) (string, error) {
	sum := sha256.New()
	err := fs.WalkDir(os.DirFS(src), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || path == declarations {
			return err
		}
		content, err := os.ReadFile(filepath.Join(src, path))
		fmt.Fprintf(sum, "%s %d\n%s", path, len(content), content)
		return err
	})
	return hex.EncodeToString(sum.Sum(nil)), err
}
