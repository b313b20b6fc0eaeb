package photo

import (
	"bytes"
	"encoding/binary"
	"image"
	_ "image/jpeg"
	_ "image/png"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// Pillow has written gps.jpg, gps.png, gps.webp and no_gps.jpg in testdata. All have orientation 6, and the first three have the
// place in Exif and in XMP. The other JPEGs are edits of those. The remaining files have only their format's first bytes and the place.
const place = "Secretville"

// turnedRight is the entry of Exif data for orientation 6: the tag, the type SHORT, one value, and the value.
const turnedRight = "\x01\x12\x00\x03\x00\x00\x00\x01\x00\x06"

func read(t *testing.T, name string) []byte {
	t.Helper()
	file, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// pixels returns the decoded picture. Of a WebP, for which Go has no decoder, it returns the compressed pixels.
func pixels(t *testing.T, file []byte) any {
	t.Helper()
	if _, chunk, isWebP := bytes.Cut(file, []byte("VP8 ")); isWebP {
		if size := int(binary.LittleEndian.Uint32(file[4:])); size != len(file)-8 {
			t.Errorf("the header of a WebP of %d bytes has the size %d", len(file), size)
		}
		return chunk[:4+binary.LittleEndian.Uint32(chunk)]
	}
	picture, _, err := image.Decode(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	return picture
}

func TestPictureKeepsItsPixelsAndOrientation(t *testing.T) {
	for _, name := range []string{"gps.jpg", "gps.png", "gps.webp"} {
		original := read(t, name)
		clean, removed, err := WithoutLocation(original)
		if err != nil || !removed || bytes.Contains(clean, []byte(place)) {
			t.Fatalf("%s gave removed=%v, %v, and %q, want no place", name, removed, err, clean)
		}
		if !bytes.Contains(clean, []byte(turnedRight)) {
			t.Errorf("%s has lost its orientation", name)
		}
		if !reflect.DeepEqual(pixels(t, clean), pixels(t, original)) {
			t.Errorf("%s has other pixels", name)
		}
		if _, removed, err := WithoutLocation(clean); removed || err != nil {
			t.Errorf("cleaning %s again gave removed=%v, %v", name, removed, err)
		}
	}
}

// The name of a file in testdata says what must happen to it. TestNoPlaceIsSentUnasked gives the same files to the web app.
func TestEveryFileIsCleanedOrRefused(t *testing.T) {
	files, err := os.ReadDir("testdata")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		name := file.Name()
		original := read(t, name)
		sent, _, err := WithoutLocation(original)
		switch {
		case strings.HasPrefix(name, "ask"):
			if err == nil {
				t.Errorf("%s passes, want an error", name)
			}
		case strings.HasPrefix(name, "plain"):
			if err != nil || !bytes.Equal(sent, original) {
				t.Errorf("%s gave %q, %v, want the same bytes", name, sent, err)
			}
		case err != nil || bytes.Contains(sent, []byte(place)):
			t.Errorf("%s gave %q, %v, want no place", name, sent, err)
		}
	}
}

func TestStrayBytesCostNoPixels(t *testing.T) {
	clean, _, err := WithoutLocation(read(t, "gps_stray_bytes.jpg"))
	if err != nil || !reflect.DeepEqual(pixels(t, clean), pixels(t, read(t, "gps.jpg"))) {
		t.Errorf("got %v or other pixels, want those of the picture without stray bytes", err)
	}
}

func TestLocationOutsideExifIsRemoved(t *testing.T) {
	jpeg := read(t, "no_gps.jpg")
	png, _, _ := WithoutLocation(read(t, "gps.png"))
	inJPEG := func(marker byte, data string) []byte {
		return slices.Concat(jpeg[:2], []byte{0xff, marker, 0, byte(2 + len(data))}, []byte(data), jpeg[2:])
	}
	inPNG := func(kind, data string) []byte {
		const header = 33 // the signature and IHDR
		return slices.Concat(png[:header], pngChunk(kind, []byte(data)), png[header:])
	}

	for name, file := range map[string][]byte{
		"XMP":             inJPEG(0xe1, "http://ns.adobe.com/xap/1.0/\x00<exif:GPSLatitude>"+place),
		"IPTC":            inJPEG(0xed, "Photoshop 3.0\x008BIM\x04\x04"+place),
		"damaged Exif":    inJPEG(0xe1, "Exif\x00\x00MM\x00*\xff\xff\xff\xff"+place),
		"an added video":  slices.Concat(jpeg, []byte("\x00\x00\x00\x18ftypmp42"+place)),
		"a second image":  slices.Concat(jpeg, read(t, "gps.jpg")),
		"a raw profile":   inPNG("zTXt", "Raw profile type exif\x00\x00"+place),
		"compressed XMP":  inPNG("iTXt", "XML:com.adobe.xmp\x00\x01\x00\x00\x00"+place),
		"a text of a PNG": inPNG("tEXt", "exif:GPSLatitude\x00"+place),
	} {
		if clean, removed, err := WithoutLocation(file); err != nil || !removed || bytes.Contains(clean, []byte(place)) {
			t.Errorf("a place in %s gave removed=%v, %v, want it gone", name, removed, err)
		}
	}
}

func TestOtherFilesStayAsTheyAre(t *testing.T) {
	for name, c := range map[string]struct {
		file []byte
		err  error
	}{
		"a text":     {[]byte("the location is " + place), nil},
		"a HEIC":     {[]byte("\x00\x00\x00\x18ftypheic"), ErrFormat},
		"a TIFF":     {[]byte("II*\x00\x08\x00\x00\x00"), ErrFormat},
		"half a PNG": {read(t, "gps.png")[:100], ErrDamaged},
	} {
		if got, removed, err := WithoutLocation(c.file); err != c.err || removed || !bytes.Equal(got, c.file) {
			t.Errorf("%s gave removed=%v, %v, want the same bytes and %v", name, removed, err, c.err)
		}
	}
}

func TestDamagedPictureCausesNoPanic(t *testing.T) {
	for _, name := range []string{"gps.jpg", "gps.png", "gps.webp"} {
		original := read(t, name)
		for i := range original {
			flipped := bytes.Clone(original)
			flipped[i] ^= 0xff
			for _, file := range [][]byte{original[:i:i], flipped} {
				if got, removed, _ := WithoutLocation(file); !removed && !bytes.Equal(got, file) {
					t.Errorf("%s with damage at byte %d has changed without a word", name, i)
				}
			}
		}
	}
}
