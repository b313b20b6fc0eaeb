//go:build !linux

package e2e_test

import (
	"errors"
	"os"
	"testing"

	"todod/deploy/need"
)

func needLinux(t *testing.T) {
	t.Helper()
	need.Skip(t, need.Linux())
}

func mountTmpfs(_, _ string) error       { return errors.ErrUnsupported }
func detachMount(string)                 {}
func allocateFile(*os.File, int64) error { return errors.ErrUnsupported }
func shrinkPipe(*os.File) (int, error)   { return 0, errors.ErrUnsupported }
