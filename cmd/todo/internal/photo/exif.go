package photo

import (
	"bytes"
	"encoding/binary"
)

// exifPrefix precedes Exif data in a JPEG, and sometimes in other formats.
const exifPrefix = "Exif\x00\x00"

// tagOrientation is a tag of the first directory of Exif data (TIFF 6.0, section 2).
const tagOrientation = 0x0112

// upright is the orientation of a picture that need not be turned.
const upright = 1

// orientationOf returns the orientation in the first directory, or upright if it has none.
func orientationOf(tiff []byte) uint16 {
	const headerSize, countSize, entrySize = 8, 2, 12
	if len(tiff) < headerSize {
		return upright
	}
	var order binary.ByteOrder = binary.BigEndian
	if bytes.HasPrefix(tiff, []byte("II")) {
		order = binary.LittleEndian
	}

	start := int64(order.Uint32(tiff[4:]))
	if start+countSize > int64(len(tiff)) {
		return upright
	}
	entries := tiff[start+countSize:]
	for range min(int(order.Uint16(tiff[start:])), len(entries)/entrySize) {
		if order.Uint16(entries) == tagOrientation {
			return order.Uint16(entries[8:])
		}
		entries = entries[entrySize:]
	}
	return upright
}

// exifWith returns Exif data whose only tag is an orientation.
func exifWith(orientation uint16) []byte {
	const typeShort = 3
	order := binary.BigEndian
	tiff := []byte("MM\x00*\x00\x00\x00\x08") // the directory follows at offset 8
	tiff = order.AppendUint16(tiff, 1)        // entries
	tiff = order.AppendUint16(tiff, tagOrientation)
	tiff = order.AppendUint16(tiff, typeShort)
	tiff = order.AppendUint32(tiff, 1) // values
	tiff = order.AppendUint16(tiff, orientation)
	tiff = order.AppendUint16(tiff, 0) // padding
	return order.AppendUint32(tiff, 0) // no further directory
}
