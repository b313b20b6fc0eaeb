// Package photo removes the location from pictures. It copies the compressed pixels, so the picture loses no quality.
package photo

import (
	"bytes"
	"encoding/hex"
	"errors"
	"regexp"
)

// The errors of WithoutLocation.
var (
	ErrFormat  = errors.New("only JPEG, PNG and WebP can be cleaned")
	ErrDamaged = errors.New("the picture is damaged")
)

// otherFormats matches the first bytes of the other formats of cameras, in hexadecimal digits: HEIC, AVIF, MP4 and QuickTime,
// JPEG XL and JPEG 2000, TIFF and raw files, Matroska, AVI, ASF, and MPEG streams such as AVCHD.
// The web app has the same pattern in picture_metadata.ts.
var otherFormats = regexp.MustCompile(`^(` +
	`00.{6}(66747970|6d6f6f76|6d646174|77696465|4a584c20|6a502020)|` + // the boxes ftyp, moov, mdat, wide, "JXL " and "jP  "
	`4949(2a|2b|55)00|4d4d00(2a|2b)|494952(4f|53)|46554a4946494c4d|` + // II, MM and FUJIFILM
	`1a45dfa3|52494646.{8}41564920|3026b2758e66cf11|000001ba|` + // Matroska, AVI, ASF and an MPEG program stream
	`(.{8})?47[46]0(00|10|11|1f)[13])`) // a transport stream begins with a table (ISO 13818-1), in AVCHD after a timestamp

// gifXMP begins the XMP of a GIF, which is the only place for a location in that format (XMP, part 3).
const gifXMP = "XMP DataXMP"

// signatureSize is the number of bytes that otherFormats needs.
const signatureSize = 12

// WithoutLocation returns a JPEG, PNG or WebP without its metadata, except for orientation and colours.
// It returns any other file as it is, with removed false. The error is set if that file may still hold a location.
func WithoutLocation(file []byte) (clean []byte, removed bool, err error) {
	var c cleaner
	switch {
	case bytes.HasPrefix(file, []byte("\xff\xd8\xff")):
		err = c.copyJPEG(file)
	case bytes.HasPrefix(file, []byte(pngSignature)):
		err = c.copyPNG(file)
	case bytes.HasPrefix(file, []byte("RIFF")) && len(file) >= riffHeaderSize && string(file[8:12]) == "WEBP":
		err = c.copyWebP(file)
	case otherFormats.MatchString(hex.EncodeToString(file[:min(len(file), signatureSize)])):
		err = ErrFormat
	case bytes.HasPrefix(file, []byte("GIF8")) && bytes.Contains(file, []byte(gifXMP)):
		err = ErrFormat
	}

	if err != nil || c.out == nil {
		return file, false, err
	}
	return c.out, !bytes.Equal(c.out, file), nil
}

// cleaner copies the parts of a picture that are needed to show it.
type cleaner struct{ out []byte }

func (c *cleaner) keep(part []byte) { c.out = append(c.out, part...) }

// reduceExif returns Exif data that has only the orientation of the original.
func reduceExif(original []byte) []byte {
	return exifWith(orientationOf(bytes.TrimPrefix(original, []byte(exifPrefix))))
}
