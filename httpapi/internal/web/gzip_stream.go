package web

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
)

// gzipHeaderSize is the size of a header without optional fields (RFC 1952, section 2.3).
const gzipHeaderSize = 10

// GzipStream compresses an answer that is sent in parts. Each part becomes deflate blocks that refer to no earlier part. So the
// answer holds no compressor while it waits for its client.
type GzipStream struct {
	pool     gzips
	hasBegun bool
	checksum uint32
	size     uint32 // modulo 2^32
}

// BeginGzipStream sets the headers of a compressed answer. It returns nil if the client does not accept one.
func (req *Request) BeginGzipStream() *GzipStream {
	req.SetVary()
	if !AcceptsGzip(req.HTTP.Header["Accept-Encoding"]) {
		return nil
	}
	req.SetGzipHeaders()
	return &GzipStream{pool: req.Server.Gzips}
}

// Compress returns the bytes to send for the next part. The client can read all of the part from them.
func (s *GzipStream) Compress(part []byte) []byte {
	var out bytes.Buffer
	compressor := resetCompressor(<-s.pool, &out)
	_, _ = compressor.Write(part) // a buffer takes everything
	_ = compressor.Flush()
	s.pool <- compressor

	s.checksum = crc32.Update(s.checksum, crc32.IEEETable, part)
	s.size += uint32(len(part))
	if s.hasBegun {
		out.Next(gzipHeaderSize)
	}
	s.hasBegun = true
	return out.Bytes()
}

// End returns the bytes that follow the last part. There must have been one.
func (s *GzipStream) End() []byte {
	end := []byte{1, 0, 0, 0xff, 0xff} // a final stored block without data (RFC 1951, section 3.2.4)
	end = binary.LittleEndian.AppendUint32(end, s.checksum)
	return binary.LittleEndian.AppendUint32(end, s.size)
}
