package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

func TestImportsRunDownward(t *testing.T) {
	for _, c := range []struct{ module, text, refusal string }{
		{"ui/a.ts", `import { b } from "../data/b.ts"; import { c } from "./c.ts"; import "./a.css";`, ""},
		{"ui/a.ts", `const open = () => import("../screens/b.ts");`, ""},
		{"main.ts", `import { b } from "./screens/b.ts";`, ""},
		{"base/a.ts", `import { b } from "../data/b.ts";`, "base/a.ts imports data/b.ts"},
		{"data/a.ts", "import {\n  b,\n} from \"../ui/b.ts\";", "data/a.ts imports ui/b.ts"},
		{"ui/a.ts", `import type { B } from "../screens/b.ts";`, "ui/a.ts imports screens/b.ts"},
		{"ui/a.ts", `export { b } from "../screens/b.ts";`, "ui/a.ts imports screens/b.ts"},
		{"ui/a.ts", `import "../screens/b.css";`, "ui/a.ts imports screens/b.css"},
		{"screens/a.ts", `import "../main.ts";`, "screens/a.ts imports main.ts"},
		{"a.ts", ``, "a.ts is in no layer"},
		{"other/a.ts", ``, "other/a.ts is in no layer"},
	} {
		err := checkLayers(fstest.MapFS{c.module: {Data: []byte(c.text)}})
		if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%s with %s: got %v, want %q", c.module, c.text, err, c.refusal)
		}
	}
}

func TestUpwardImportFailsTheBuild(t *testing.T) {
	src := t.TempDir()
	if err := os.CopyFS(src, os.DirFS("../src")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(src, "data", "new.ts"), []byte(`import "../ui/toast.ts";`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := build(src); err == nil || !strings.Contains(err.Error(), "data/new.ts imports ui/toast.ts") {
		t.Errorf("got %v", err)
	}
}

// The list of the modules that Biome skips only shrinks, and names none that is gone.
func TestBiomeSkipsNoNewModule(t *testing.T) {
	const most = 37
	config, err := os.ReadFile("../biome.json")
	if err != nil {
		t.Fatal(err)
	}
	skipped := strings.Split(string(config), `"!`)[1:]
	if len(skipped) > most {
		t.Errorf("biome.json skips %d modules, want at most %d: run make format on the new ones", len(skipped), most)
	}
	for _, rest := range skipped {
		module, _, _ := strings.Cut(rest, `"`)
		if module == "src/"+declarations { // generated, so a fresh clone lacks it
			continue
		}
		if _, err := os.Stat(filepath.Join("..", module)); err != nil {
			t.Errorf("take %s out of biome.json: %v", module, err)
		}
	}
}
