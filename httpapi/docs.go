package httpapi

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"sync"

	"todod/httpapi/api"
	"todod/httpapi/internal/etag"
	"todod/httpapi/internal/problem"
	"todod/httpapi/openapi"
)

var docsRoutes = []route{
	{http.MethodGet, "/openapi.json", getDescription, nil, about{
		id:    "getDescription",
		who:   anyone,
		does:  "Read this description",
		how:   staticContent,
		gives: formats{"application/json": ""},
	}},
	{http.MethodGet, "/docs", getDocs, nil, about{
		id:    "getDocs",
		who:   anyone,
		does:  "Read this description as a web page",
		how:   staticContent,
		gives: formats{"text/html": ""},
	}},
}

// staticResponses are answers that never change while the program runs. Each is made on first use.
type staticResponses struct {
	description func() staticResponse
	docs        func() staticResponse
}

// staticResponse is a precomputed response.
type staticResponse struct {
	body   []byte
	zipped []byte // with the best compression, because it is done once
	tag    string // the ETag without its quotes
	policy []string
	err    error
}

func newStaticResponse(body []byte, err error) staticResponse {
	sum := sha256.Sum256(body)
	var buf bytes.Buffer
	z, _ := gzip.NewWriterLevel(&buf, gzip.BestCompression)
	_, werr := z.Write(body)
	cerr := z.Close()
	return staticResponse{body: body, zipped: buf.Bytes(), tag: hex.EncodeToString(sum[:8]), err: errors.Join(err, werr, cerr)}
}

func newStaticResponses(table []route) staticResponses {
	return staticResponses{
		description: sync.OnceValue(func() staticResponse { return newStaticResponse(json.Marshal(describe(table))) }),
		docs: sync.OnceValue(func() staticResponse {
			html, policy, err := openapi.Page(describe(table))
			f := newStaticResponse(html, err)
			f.policy = []string{policy}
			return f
		}),
	}
}

// getDescription sends the OpenAPI document.
func getDescription(req *request) error {
	return req.sendStatic(req.s.static.description(), applicationJSON)
}

// getDocs sends the documentation as a page. Its policy allows no scripts and nothing from other sites.
func getDocs(req *request) error {
	docs := req.s.static.docs()
	h := req.w.Header()
	h["Content-Security-Policy"] = docs.policy
	h["Referrer-Policy"] = noReferrer
	return req.sendStatic(docs, textHTML)
}

// sendStatic sends a static response, or 304 if the client has it.
func (req *request) sendStatic(response staticResponse, contentType []string) error {
	if response.err != nil {
		return &problem.Error{Code: api.CodeInternal, Cause: response.err}
	}
	req.w.private = false // it is the same for everybody
	if err := req.checkTag(response.tag); err != nil {
		return err
	}
	req.setVary()
	if acceptsGzip(req.r.Header["Accept-Encoding"]) {
		req.setGzipHeaders()
		return req.sendBytes(http.StatusOK, contentType, response.zipped)
	}
	return req.sendBytes(http.StatusOK, contentType, response.body)
}

// checkTag sets the ETag of a response. If the client has that version, it answers with 304 and returns errNotModified.
func (req *request) checkTag(tag string) error {
	req.w.Header()["Etag"] = []string{`"` + tag + `"`}
	values := req.r.Header["If-None-Match"]
	if values == nil {
		return nil
	}
	text := strings.Join(values, ",")
	if trim(text) == "*" {
		return req.notModified(tag)
	}

	cached := "" // the client's form of the tag
	err := eachETag("If-None-Match", text, func(opaque string) {
		if etag.TrimCoding(opaque) == tag {
			cached = opaque
		}
	})
	if err != nil {
		return err
	}
	if cached != "" {
		return req.notModified(cached)
	}
	return nil
}
