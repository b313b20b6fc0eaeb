package photo

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"
)

const (
	pngSignature   = "\x89PNG\r\n\x1a\n"
	riffHeaderSize = 12
)

// The chunks that hold pixels, colours and animation. A list of what stays also drops the chunks that vendors invent.
var (
	pngChunks  = strings.Fields("CgBI IHDR PLTE IDAT IEND tRNS gAMA cHRM sRGB iCCP cICP mDCV cLLI sBIT bKGD pHYs acTL fcTL fdAT")
	webpChunks = []string{"VP8 ", "VP8L", "ALPH", "ANIM", "ANMF", "ICCP"}
)

// copyPNG copies the chunks up to IEND. Each has a length, a type, its data and a checksum (PNG, section 5.3).
func (c *cleaner) copyPNG(file []byte) error {
	const overhead = 12
	c.keep([]byte(pngSignature))
	rest := file[len(pngSignature):]

	for len(rest) >= overhead {
		size := overhead + int64(binary.BigEndian.Uint32(rest))
		if size > int64(len(rest)) {
			break
		}
		kind := string(rest[4:8])
		data := rest[8 : size-4]

		switch {
		case slices.Contains(pngChunks, kind):
			c.keep(rest[:size])
		case kind == "eXIf":
			c.keep(pngChunk(kind, reduceExif(data)))
		}

		rest = rest[size:]
		if kind == "IEND" {
			return nil
		}
	}
	return ErrDamaged
}

func pngChunk(kind string, data []byte) []byte {
	chunk := binary.BigEndian.AppendUint32(nil, uint32(len(data)))
	chunk = append(append(chunk, kind...), data...)
	return binary.BigEndian.AppendUint32(chunk, crc32.ChecksumIEEE(chunk[4:]))
}

// copyWebP copies the chunks, and corrects the headers. Each has a type, a length and padded data (RFC 9649, section 2).
func (c *cleaner) copyWebP(file []byte) error {
	const headerSize = 8
	const announcesXMP = 0x04 // in the first byte of VP8X
	end := headerSize + int64(binary.LittleEndian.Uint32(file[4:]))
	if end < riffHeaderSize || end > int64(len(file)) {
		return ErrDamaged
	}
	c.keep(file[:riffHeaderSize])

	for rest := file[riffHeaderSize:end]; len(rest) > 0; {
		if len(rest) < headerSize {
			return ErrDamaged
		}
		size := headerSize + int64(binary.LittleEndian.Uint32(rest[4:]))
		if size > int64(len(rest)) {
			return ErrDamaged
		}
		kind := string(rest[:4])
		data := rest[headerSize:size]

		switch {
		case slices.Contains(webpChunks, kind):
			c.keep(webpChunk(kind, data))
		case kind == "VP8X" && len(data) > 0:
			features := bytes.Clone(data)
			features[0] &^= announcesXMP
			c.keep(webpChunk(kind, features))
		case kind == "EXIF":
			c.keep(webpChunk(kind, reduceExif(data)))
		}
		rest = rest[min(size+size%2, int64(len(rest))):]
	}

	binary.LittleEndian.PutUint32(c.out[4:], uint32(len(c.out)-headerSize))
	return nil
}

func webpChunk(kind string, data []byte) []byte {
	chunk := binary.LittleEndian.AppendUint32([]byte(kind), uint32(len(data)))
	chunk = append(chunk, data...)
	if len(data)%2 == 1 {
		chunk = append(chunk, 0)
	}
	return chunk
}
