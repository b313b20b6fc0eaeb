//go:build !linux

package e2e_test

import (
	"errors"
	"os"
	"testing"
)

func needLinux(t *testing.T) {
	t.Helper()
	t.Skip("this test needs Linux")
}

func mountTmpfs(_, _ string) error       { return errors.ErrUnsupported }
func detachMount(string)                 {}
func allocateFile(*os.File, int64) error { return errors.ErrUnsupported }
func shrinkPipe(*os.File) (int, error)   { return 0, errors.ErrUnsupported }
