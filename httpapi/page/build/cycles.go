package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// checkCycles returns an error that names an import cycle in esbuild's metafile, if there is one. A module in a cycle may read
// a constant before it is set, which stops the page from starting. Imports of types and dynamic imports cannot cause that.
func checkCycles(text string) error {
	var meta metafile
	if err := json.Unmarshal([]byte(text), &meta); err != nil {
		return fmt.Errorf("read esbuild's metafile: %w", err)
	}

	seen := map[string]bool{}
	var visit func(module string, importers []string) error
	visit = func(module string, importers []string) error {
		if i := slices.Index(importers, module); i >= 0 {
			return fmt.Errorf("import cycle: %s -> %s", strings.Join(importers[i:], " -> "), module)
		}
		if seen[module] {
			return nil
		}

		seen[module] = true
		for _, imported := range meta.Inputs[module].Imports {
			if imported.Kind == "dynamic-import" {
				continue
			}
			if err := visit(imported.Path, append(importers, module)); err != nil {
				return err
			}
		}
		return nil
	}

	for _, module := range slices.Sorted(maps.Keys(meta.Inputs)) {
		if err := visit(module, nil); err != nil {
			return err
		}
	}
	return nil
}
