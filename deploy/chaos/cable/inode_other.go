//go:build !linux

package cable

import (
	"errors"
	"net"
)

func inodeOf(_, _ *net.TCPAddr) (uint32, error) { return 0, errors.ErrUnsupported }
