package cli

import (
	"cmp"
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
)

// nextRelease is the release that this source leads to.
const nextRelease = "0.15.0"

// version is set by the linker, as in 'make build VERSION=1.2'.
var version string

// Version returns the version that the build was given, else the tag of its commit. Other builds are a prerelease of nextRelease.
func Version() string {
	module := ""
	if info, ok := debug.ReadBuildInfo(); ok {
		module = info.Main.Version
	}
	return cmp.Or(version, versionOf(module))
}

// pseudoVersion matches the time and the hash with which Go names a commit without a tag.
var pseudoVersion = regexp.MustCompile(`(\d{14})-([0-9a-f]{12}.*)`)

func versionOf(module string) string {
	if commit := pseudoVersion.FindStringSubmatch(module); commit != nil {
		return nextRelease + "-dev." + commit[1] + "." + commit[2]
	}
	if strings.HasPrefix(module, "v") {
		return module
	}
	return nextRelease + "-dev"
}

// addVersion adds the command version and the flag --version, which print the same line.
func addVersion(root *cobra.Command) {
	v := struct {
		Program string `json:"program"`
		Version string `json:"version"`
		Go      string `json:"go"`
		System  string `json:"system"`
	}{root.Name(), Version(), runtime.Version(), runtime.GOOS + "/" + runtime.GOARCH}
	root.Version = fmt.Sprintln(v.Program, v.Version, v.Go, v.System)
	root.SetVersionTemplate("{{.Version}}")
	root.Flags().Bool("version", false, "print the version")

	var c Connection
	cmd := &cobra.Command{
		Use: "version", Short: "print the version", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := c.Check(); err != nil {
				return err
			}
			if c.JSON() {
				return PrintJSON(cmd.OutOrStdout(), v)
			}
			_, err := fmt.Fprint(cmd.OutOrStdout(), root.Version)
			return err
		},
	}
	c.AddOutput(cmd)
	root.AddCommand(cmd)
}
