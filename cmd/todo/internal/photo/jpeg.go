package photo

import (
	"bytes"
	"encoding/binary"
)

// The markers of JPEG (ITU-T T.81, table B.1). Each follows a byte 0xff.
const (
	markerPrefix = 0xff
	firstRestart = 0xd0
	lastRestart  = 0xd7
	endOfImage   = 0xd9
	startOfScan  = 0xda
	app0         = 0xe0
	app1         = 0xe1
	app2         = 0xe2
	app14        = 0xee
	app15        = 0xef
	comment      = 0xfe
)

// keptApplications has the first bytes of the application segments that describe pixels and colours.
var keptApplications = map[byte]string{app0: "JFIF\x00", app2: "ICC_PROFILE\x00", app14: "Adobe"}

// beforeVideo returns data up to the first box of an MP4 or QuickTime file, which has a length below 256 and the type ftyp.
func beforeVideo(data []byte) []byte {
	const lengthSize = 4
	for from := lengthSize; from < len(data); {
		offset := bytes.Index(data[from:], []byte("ftyp"))
		if offset < 0 {
			break
		}
		box := from + offset - lengthSize
		if binary.BigEndian.Uint32(data[box:]) < 256 {
			return data[:box]
		}
		from += offset + 1
	}
	return data
}

// copyJPEG copies the segments up to the end of the image. Phones append further pictures and videos, which are left out.
func (c *cleaner) copyJPEG(file []byte) error {
	const markerSize, headerSize = 2, 4
	c.keep(file[:markerSize])
	rest := file[markerSize:]

	for len(rest) > 0 { // viewers also show a picture that is cut off in its pixels
		if len(rest) < markerSize {
			return ErrDamaged
		}
		marker := rest[1]
		if rest[0] != markerPrefix || marker == markerPrefix || marker == 0 { // decoders skip fill bytes and stray bytes
			rest = rest[1:]
			continue
		}
		if marker == endOfImage {
			c.keep(rest[:markerSize])
			return nil
		}

		if len(rest) < headerSize {
			return ErrDamaged
		}
		size := markerSize + int(binary.BigEndian.Uint16(rest[markerSize:]))
		if size < headerSize || size > len(rest) {
			return ErrDamaged
		}
		if marker == startOfScan {
			rest = rest[:size+len(beforeVideo(rest[size:]))] // a video may follow the pixels without an end marker
			size += scanSize(rest[size:])
		}
		c.copySegment(marker, rest[:size], rest[headerSize:size])
		rest = rest[size:]
	}
	return nil
}

func (c *cleaner) copySegment(marker byte, segment, data []byte) {
	isMetadata := marker >= app0 && marker <= app15 || marker == comment
	signature, isKept := keptApplications[marker]
	switch {
	case !isMetadata, isKept && bytes.HasPrefix(data, []byte(signature)):
		c.keep(segment)
	case marker == app1 && bytes.HasPrefix(data, []byte(exifPrefix)):
		exif := append([]byte(exifPrefix), reduceExif(data)...)
		c.keep(binary.BigEndian.AppendUint16([]byte{markerPrefix, app1}, uint16(2+len(exif)))) // the length counts itself
		c.keep(exif)
	}
}

// scanSize returns the length of the compressed pixels at the start of data. They end at the first marker that is no restart.
func scanSize(data []byte) int {
	for i := 0; i+1 < len(data); i++ {
		next := data[i+1]
		continuesScan := next == 0 || next == markerPrefix || next >= firstRestart && next <= lastRestart
		if data[i] == markerPrefix && !continuesScan {
			return i
		}
	}
	return len(data)
}
