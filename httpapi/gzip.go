package httpapi

import (
	"bytes"
	"compress/gzip"
	"io"
	"regexp"
	"runtime"
	"strconv"
	"strings"
)

// Large answers are compressed if the client accepts it. Small ones are not, nor are backups, events and the book's
// long answers, which are sent in pieces.

// minGzip is the smallest answer that is compressed. Below 4 KiB compression costs as much as making the answer (28
// us) and saves only packets that arrive together anyway.
const minGzip = 4 << 10

// gzipSuffix ends the ETag of a compressed answer. It is another representation and needs another strong tag (RFC
// 9110, section 8.8.3.3). In conditions both tags mean the same state.
const gzipSuffix = "-gzip"

var (
	encodedGzip = []string{"gzip"}
	varyGzip    = []string{"Accept-Encoding"}
	varyBoth    = []string{"Origin, Accept-Encoding"}
)

// gzips is a pool of compressors, one for each processor, because one holds 1.2 MB. If none is free, the answer is
// sent uncompressed.
type gzips chan *gzip.Writer

func newGzips() gzips {
	n := runtime.GOMAXPROCS(0)
	g := make(gzips, n)
	for range n {
		g <- nil // created on first use
	}
	return g
}

// compress writes the compressed body into buf. It fails if no compressor is free or the body does not get smaller.
func (g gzips) compress(buf *bytes.Buffer, body []byte) bool {
	var z *gzip.Writer
	select {
	case z = <-g:
	default:
		return false
	}
	defer func() { g <- z }()
	if z == nil {
		// The fastest level: others take three times as long and save a tenth more.
		z, _ = gzip.NewWriterLevel(io.Discard, gzip.BestSpeed)
	}
	z.Reset(buf)
	_, err := z.Write(body)
	if cerr := z.Close(); err == nil {
		err = cerr
	}
	return err == nil && buf.Len() < len(body)
}

// compress gzips a response if the client accepts it. It sets the headers and returns the body to send.
func (req *request) compress(buf *bytes.Buffer, kind []string, body []byte) []byte {
	if kind[0] == textPlain[0] {
		return body
	}
	req.vary()
	if !acceptsGzip(req.r.Header["Accept-Encoding"]) || !req.s.gzips.compress(buf, body) {
		return body
	}
	req.encoded()
	return buf.Bytes()
}

// encoded sets the headers of a compressed answer.
func (req *request) encoded() {
	h := req.w.Header()
	h["Content-Encoding"] = encodedGzip
	// The ETag in the answer to a write belongs to the entry, not to the answer.
	if tag := h["Etag"]; tag != nil && isGetOrHead(req.r) {
		h["Etag"] = []string{gzipETag(tag[0])}
	}
}

// vary tells caches that the answer depends on Accept-Encoding.
func (req *request) vary() {
	if req.s.cors.needsVary(req.r) {
		req.w.Header()["Vary"] = varyBoth
		return
	}
	req.w.Header()["Vary"] = varyGzip
}

// gzipETag returns the ETag of the compressed answer.
func gzipETag(tag string) string { return strings.TrimSuffix(tag, `"`) + gzipSuffix + `"` }

// acceptsGzip evaluates Accept-Encoding (RFC 9110, section 12.5.3). It returns false if the header is missing or malformed.
func acceptsGzip(values []string) bool {
	if len(values) == 1 && values[0] == "gzip" { // sent by Go's client
		return true
	}
	const notListed = -1.0
	named, other, plain := notListed, notListed, notListed
	for _, value := range values {
		for element := range strings.SplitSeq(value, ",") {
			coding, params, _ := strings.Cut(element, ";")
			coding = trim(coding)
			switch {
			case strings.EqualFold(coding, "gzip"), strings.EqualFold(coding, "x-gzip"):
				named = max(named, weight(params))
			case coding == "*":
				other = weight(params)
			case strings.EqualFold(coding, "identity"):
				plain = weight(params)
			}
		}
	}
	if named == notListed {
		named = other
	}
	return named > 0 && named >= plain
}

var weightForm = regexp.MustCompile(`^[qQ]=(0(\.[0-9]{0,3})?|1(\.0{0,3})?)$`)

// weight reads the parameters of an element: nothing, or q= and a number from 0 to 1 with up to three decimals. It returns 0 for
// anything else.
func weight(params string) float64 {
	params = trim(params)
	if params == "" {
		return 1
	}
	if !weightForm.MatchString(params) {
		return 0
	}
	w, _ := strconv.ParseFloat(params[2:], 64)
	return w
}
