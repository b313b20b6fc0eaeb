// Package photo removes the location from pictures. It copies the compressed pixels, so the picture loses no quality.
package photo

import (
	"bytes"
	"errors"
	"regexp"
)

// The errors of WithoutLocation.
var (
	ErrFormat  = errors.New("only JPEG, PNG and WebP can be cleaned")
	ErrDamaged = errors.New("the picture is damaged")
)

// otherFormats matches the first bytes of the other pictures and videos that may hold a location: HEIC, AVIF, MP4 and
// QuickTime, JPEG XL and JPEG 2000, TIFF, and the raw files of cameras.
var otherFormats = regexp.MustCompile(`(?s)^(\x00...(ftyp|JXL |jP  )|II[*+U]\x00|MM\x00[*+]|IIR[OS]|FUJIFILM)`)

// WithoutLocation returns a JPEG, PNG or WebP that may hold a location without its metadata, except for orientation and
// colours. It returns any other file as it is, with removed false. The error is set if that file may still hold a location.
func WithoutLocation(file []byte) (clean []byte, removed bool, err error) {
	var c cleaner
	switch {
	case bytes.HasPrefix(file, []byte("\xff\xd8\xff")):
		err = c.copyJPEG(file)
	case bytes.HasPrefix(file, []byte(pngSignature)):
		err = c.copyPNG(file)
	case bytes.HasPrefix(file, []byte("RIFF")) && len(file) >= riffHeaderSize && string(file[8:12]) == "WEBP":
		err = c.copyWebP(file)
	case otherFormats.Match(file):
		err = ErrFormat
	}

	if err != nil || !c.foundLocation {
		return file, false, err
	}
	return c.out, true, nil
}

// cleaner copies the parts of a picture that are needed to show it, and looks for a location in the rest.
type cleaner struct {
	out           []byte
	foundLocation bool
}

func (c *cleaner) keep(part []byte) { c.out = append(c.out, part...) }

// signsOfLocation matches what may name a place: properties of XMP, IPTC data, Exif data in a further picture, and the
// location of an attached video.
var signsOfLocation = regexp.MustCompile(`(?i:latitude|gpscoordinates|location|:city)|8BIM\x04\x04|Exif\x00\x00|ftyp`)

// drop leaves out a part that is no Exif data.
func (c *cleaner) drop(part []byte) {
	c.foundLocation = c.foundLocation || signsOfLocation.Match(part)
}

// reduceExif returns Exif data that has only the orientation of the original.
func (c *cleaner) reduceExif(original []byte) []byte {
	tags := readExif(bytes.TrimPrefix(original, []byte(exifPrefix)))
	c.foundLocation = c.foundLocation || tags.mayHaveLocation
	return exifWith(tags.orientation)
}
