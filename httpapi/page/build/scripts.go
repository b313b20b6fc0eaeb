package main

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/evanw/esbuild/pkg/api"
)

// The page has two scripts. The main script is main.ts with its static imports. screens.js has
// every module that is only reached through import(). They meet in the global object todod: see src/ui/on_demand.ts.
const (
	onDemandMarker = "on-demand:" // marks an import() of the main script
	sharedMarker   = "shared:"    // marks an import of screens.js from the main script
)

// scripts are the two scripts, and the styles that the modules of the main script import.
type scripts struct {
	main, style, screens string
}

// bundleScripts bundles the page's two scripts from the absolute path src. The main script is main.ts with its static
// imports. screens.js has the modules that are loaded with import(), and shares the modules of the main script.
func bundleScripts(src string) (out scripts, err error) {
	// A first pass finds the modules of the main script, and those that it loads on demand.
	firstPass, err := bundle(src, `import "./main.ts"`, api.FormatIIFE, markOnDemand(src))
	if err != nil {
		return out, err
	}
	var screensEntry strings.Builder
	screensEntry.WriteString("todod.modules = {")
	for _, module := range firstPass.onDemandModules() {
		if _, static := firstPass.meta.Inputs[module]; static {
			return out, fmt.Errorf("%s is imported both statically and with import(): choose one", module)
		}
		fmt.Fprintf(&screensEntry, "%q: () => import(%q),", module, "./"+module)
	}
	screensEntry.WriteString("}")

	// Only the ES module format names what it imports. Only CommonJS keeps exported variables live without real modules.
	screensAsESM, err := bundle(src, screensEntry.String(), api.FormatESModule, markShared(src, firstPass.meta))
	if err != nil {
		return out, err
	}
	screens, err := bundle(src, screensEntry.String(), api.FormatCommonJS, markShared(src, firstPass.meta))
	if err != nil {
		return out, err
	}
	// screens.js gets a require function that looks up the main script's modules in todod.shared.
	out.screens = fmt.Sprintf("(require=>{\"use strict\";%s\ntodod.style=%s})(name=>todod.shared[name])\n",
		strings.ReplaceAll(screens.script, `("`+sharedMarker, `("`), jsString(screens.style))

	// The last pass makes the main script fill todod.shared, and turns its import() into todod.load().
	exports, err := exportShared(screensAsESM.script)
	if err != nil {
		return out, err
	}
	main, err := bundle(src, `import "./main.ts";`+exports, api.FormatIIFE, markOnDemand(src))
	out.main = strings.ReplaceAll(main.script, `import("`+onDemandMarker, `todod.load("`)
	out.style = main.style
	return out, err
}

// moduleName returns the imported file, relative to src.
func moduleName(src string, args api.OnResolveArgs) (string, error) {
	name, err := filepath.Rel(src, filepath.Join(args.ResolveDir, args.Path))
	return filepath.ToSlash(name), err
}

func onResolve(resolve func(api.OnResolveArgs) (api.OnResolveResult, error)) api.Plugin {
	return api.Plugin{Name: "todod", Setup: func(b api.PluginBuild) { b.OnResolve(api.OnResolveOptions{Filter: `\.ts$`}, resolve) }}
}

// markOnDemand keeps the targets of import() out of the bundle.
func markOnDemand(src string) api.Plugin {
	return onResolve(func(args api.OnResolveArgs) (api.OnResolveResult, error) {
		if args.Kind != api.ResolveJSDynamicImport {
			return api.OnResolveResult{}, nil
		}
		name, err := moduleName(src, args)
		return api.OnResolveResult{Path: onDemandMarker + name, External: true}, err
	})
}

// markShared keeps the modules of the main script out of the bundle, so that their state exists once.
func markShared(src string, main metafile) api.Plugin {
	return onResolve(func(args api.OnResolveArgs) (api.OnResolveResult, error) {
		name, err := moduleName(src, args)
		if _, ok := main.Inputs[name]; !ok || err != nil {
			return api.OnResolveResult{}, err
		}
		if args.Kind == api.ResolveJSDynamicImport {
			return api.OnResolveResult{}, fmt.Errorf("%s is part of the main script: import it statically", name)
		}
		return api.OnResolveResult{Path: sharedMarker + name, External: true}, nil
	})
}

// onDemandModules returns the targets of import(), sorted.
func (b *bundled) onDemandModules() []string {
	modules := map[string]bool{}
	for _, input := range b.meta.Inputs {
		for _, imported := range input.Imports {
			if name, ok := strings.CutPrefix(imported.Path, onDemandMarker); ok {
				modules[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(modules))
}

var sharedImport = regexp.MustCompile(`import(?:\{([^}]*)\}from)?"` + sharedMarker + `([^"]+)"`)

// exportShared returns code that publishes exactly the names that a minified ES module imports from the main script.
// For import{a as x}from"shared:b.ts", the code imports b.ts and gives todod.shared["b.ts"] a getter for a.
func exportShared(script string) (string, error) {
	imports := sharedImport.FindAllStringSubmatch(script, -1)
	if len(imports) != strings.Count(script, `"`+sharedMarker) {
		return "", errors.New("a module that is loaded on demand must import from the main script by name, as in import { a, b }")
	}
	namesByModule := map[string][]string{}
	for _, found := range imports {
		bindings := found[1]
		module := found[2]
		for binding := range strings.SplitSeq(bindings, ",") {
			if name, _, _ := strings.Cut(binding, " "); name != "" {
				namesByModule[module] = append(namesByModule[module], name)
			}
		}
	}
	var importCode, getterCode strings.Builder
	for i, module := range slices.Sorted(maps.Keys(namesByModule)) {
		fmt.Fprintf(&importCode, "import * as m%d from %q;", i, "./"+module)
		fmt.Fprintf(&getterCode, "%q: {", module)
		for _, name := range slices.Compact(slices.Sorted(slices.Values(namesByModule[module]))) {
			fmt.Fprintf(&getterCode, "get %s() { return m%d.%s },", name, i, name)
		}
		getterCode.WriteString("},")
	}
	return importCode.String() + "todod.shared = {" + getterCode.String() + "}", nil
}
