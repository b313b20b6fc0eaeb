package photo

import (
	"bytes"
	"encoding/binary"
)

// exifPrefix precedes Exif data in a JPEG, and sometimes in other formats.
const exifPrefix = "Exif\x00\x00"

// The tags of the first directory of Exif data (TIFF 6.0, section 2).
const (
	tagOrientation = 0x0112
	tagXMP         = 0x02bc
	tagIPTC        = 0x83bb
	tagGPS         = 0x8825
)

// upright is the orientation of a picture that need not be turned.
const upright = 1

// exifTags is what a cleaner needs of Exif data.
type exifTags struct {
	orientation     uint16
	mayHaveLocation bool
}

// readExif reads the first directory. Data that cannot be read may have a location.
func readExif(tiff []byte) exifTags {
	const headerSize, countSize, entrySize = 8, 2, 12
	tags := exifTags{orientation: upright}
	unreadable := exifTags{orientation: upright, mayHaveLocation: true}
	if len(tiff) < headerSize {
		return unreadable
	}
	var order binary.ByteOrder = binary.BigEndian
	if bytes.HasPrefix(tiff, []byte("II")) {
		order = binary.LittleEndian
	}

	start := int64(order.Uint32(tiff[4:]))
	if start+countSize > int64(len(tiff)) {
		return unreadable
	}
	entries := tiff[start+countSize:]
	for range order.Uint16(tiff[start:]) {
		if len(entries) < entrySize {
			tags.mayHaveLocation = true
			break
		}
		switch order.Uint16(entries) {
		case tagOrientation:
			tags.orientation = order.Uint16(entries[8:])
		case tagGPS, tagXMP, tagIPTC:
			tags.mayHaveLocation = true
		}
		entries = entries[entrySize:]
	}
	return tags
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
