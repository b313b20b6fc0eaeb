package peer

import (
	"errors"
	"io"
	"syscall"
)

// isHangUp reports whether an error means that the other side has closed the connection.
func isHangUp(err error) bool {
	for _, hangUp := range []error{io.EOF, io.ErrUnexpectedEOF, io.ErrClosedPipe, syscall.ECONNRESET, syscall.EPIPE} {
		if errors.Is(err, hangUp) {
			return true
		}
	}
	return false
}
