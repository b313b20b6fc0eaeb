package main

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// layers are the folders of src, the lowest first.
var layers = []string{"base", "data", "ui", "screens"}

// entryPoints are the only modules outside the layers. They may import from all layers, and no layer imports them.
var entryPoints = []string{"main.ts", "sw.ts"}

// staticImport matches the path of an import or a re-export. It does not match import(), with which any layer may load a screen.
var staticImport = regexp.MustCompile(`\b(?:from|import)\s*["'](\.[^"']+)["']`)

// checkLayers returns an error for each module outside the layers, and for each import from a higher layer.
// It reads the source, because esbuild's metafile omits the imports of types.
// A layer is a folder of src. layerOf returns its index from the lowest, or len(layers) for a module in no layer.
func checkLayers(src fs.FS) error {
	var problems []error
	err := fs.WalkDir(src, ".", func(module string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(module) != ".ts" || slices.Contains(entryPoints, module) {
			return err
		}
		if layerOf(module) == len(layers) {
			problems = append(problems, fmt.Errorf("%s is in no layer: move it into one of %s", module, strings.Join(layers, ", ")))
		}
		text, err := fs.ReadFile(src, module)
		for _, found := range staticImport.FindAllSubmatch(text, -1) {
			if imported := path.Join(path.Dir(module), string(found[1])); layerOf(imported) > layerOf(module) {
				problems = append(problems, fmt.Errorf("%s imports %s, which is above it: move what both need into the lower layer",
					module, imported))
			}
		}
		return err
	})
	return errors.Join(append(problems, err)...)
}

// layerOf returns the index of a file's layer. A file outside the layers is above all of them.
func layerOf(file string) int {
	folder, _, _ := strings.Cut(file, "/")
	if i := slices.Index(layers, folder); i >= 0 {
		return i
	}
	return len(layers)
}
