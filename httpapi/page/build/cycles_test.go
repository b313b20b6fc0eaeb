package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/evanw/esbuild/pkg/api"
)

func TestImportCycleFailsTheBuild(t *testing.T) {
	for second, cycle := range map[string]bool{
		`import { a } from "./a.ts"; export const b = a;`:         true,
		`import type { A } from "./a.ts"; export const b: A = 1;`: false,
	} {
		dir := t.TempDir()
		first := `import { b } from "./b.ts"; export type A = number; export const a = b;`
		for name, text := range map[string]string{"a.ts": first, "b.ts": second} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		_, err := bundle(dir, `import "./a.ts"`, api.FormatIIFE)
		if cycle != (err != nil) || cycle && !strings.Contains(err.Error(), "b.ts -> ") {
			t.Errorf("the build with %q gave %v, want a cycle through b.ts: %v", second, err, cycle)
		}
	}
}
