// Package unit_test runs the table tests of the page's pure modules. esbuild bundles each NAME.test.ts, and Node.js runs it.
package unit_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/evanw/esbuild/pkg/api"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/httpapi/page/internal/texts"
)

func TestModules(t *testing.T) {
	node := need.Program(t, "node")
	files, err := filepath.Glob("*.test.ts")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no tests: %v", err)
	}
	env := append(os.Environ(), fmt.Sprint("TESTSEED=", testseed.Get(t)))
	for _, file := range files {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			script := filepath.Join(t.TempDir(), "test.mjs")
			res := api.Build(api.BuildOptions{EntryPoints: []string{file}, Outfile: script, Bundle: true, Write: true,
				Platform: api.PlatformNode, Format: api.FormatESModule, Sourcemap: api.SourceMapInline, Banner: map[string]string{"js": texts.Globals("en")}})
			for _, m := range res.Errors {
				t.Fatalf("the build failed: %v", m.Text)
			}
			cmd := exec.CommandContext(t.Context(), node, "--enable-source-maps", script)
			cmd.Env = env
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("the module's tests failed: %v\n%s", err, out)
			}
		})
	}
}
