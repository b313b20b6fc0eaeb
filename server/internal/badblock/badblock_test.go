package badblock

import (
	"bytes"
	"errors"
	"io"
	"syscall"
	"testing"
)

// failingFile fails each read that touches the bytes from 4096 to 8191.
type failingFile struct {
	data []byte
	err  error
}

func (f failingFile) ReadAt(b []byte, offset int64) (int, error) {
	if offset < 8192 && offset+int64(len(b)) > 4096 {
		return 0, f.err
	}
	return bytes.NewReader(f.data).ReadAt(b, offset)
}

func TestOnlyTheBadBlockIsReplaced(t *testing.T) {
	for _, size := range []int{5000, 8192, 10_000} {
		data := bytes.Repeat([]byte{1}, size)
		want := bytes.Clone(data)
		copy(want[4096:], bytes.Repeat([]byte{filler}, 4096))

		r := &Reader{File: failingFile{data, syscall.EIO}, Size: int64(size)}
		got := make([]byte, size)
		n, err := r.ReadAt(got, 100)
		if err != io.EOF || !r.Bad || !bytes.Equal(got[:n], want[100:]) {
			t.Errorf("a file of %d bytes: read %d, bad %v, %v", size, n, r.Bad, err)
		}
	}
}

func TestOtherErrorsAreNoDamage(t *testing.T) {
	for _, cause := range []error{syscall.ENOMEM, syscall.EACCES, syscall.ESTALE} {
		r := &Reader{File: failingFile{make([]byte, 10_000), cause}, Size: 10_000}
		if _, err := r.ReadAt(make([]byte, 10_000), 0); !errors.Is(err, cause) || r.Bad {
			t.Errorf("%v: bad %v, %v", cause, r.Bad, err)
		}
	}
}
