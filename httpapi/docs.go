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
	"todod/httpapi/openapi"
	"todod/httpapi/page"
)

// fixtures are answers that never change while the program runs. Each is made on first use.
type fixtures struct {
	description func() fixture
	docs        func() fixture
	app         func() (*page.Page, error) // the web page
	signIn      func() signInPages
}

// fixture is a precomputed response.
type fixture struct {
	body   []byte
	zipped []byte // with the best compression, because it is done once
	tag    string // the ETag without its quotes
	policy []string
	err    error
}

func newFixture(body []byte, err error) fixture {
	sum := sha256.Sum256(body)
	var buf bytes.Buffer
	z, _ := gzip.NewWriterLevel(&buf, gzip.BestCompression)
	_, werr := z.Write(body)
	cerr := z.Close()
	return fixture{body: body, zipped: buf.Bytes(), tag: hex.EncodeToString(sum[:8]), err: errors.Join(err, werr, cerr)}
}

func newFixtures(table []route) fixtures {
	return fixtures{
		description: sync.OnceValue(func() fixture { return newFixture(json.Marshal(describe(table))) }),
		app:         sync.OnceValues(page.Load),
		signIn:      sync.OnceValue(loadSignInPages),
		docs: sync.OnceValue(func() fixture {
			html, policy, err := openapi.Page(describe(table))
			f := newFixture(html, err)
			f.policy = []string{policy}
			return f
		}),
	}
}

// getDescription sends the OpenAPI document.
func getDescription(req *request) error {
	return req.sendFixture(req.s.fixed.description(), applicationJSON)
}

// getDocs sends the documentation as a page. Its policy allows no scripts and nothing from other sites.
func getDocs(req *request) error {
	docs := req.s.fixed.docs()
	h := req.w.Header()
	h["Content-Security-Policy"] = docs.policy
	h["Referrer-Policy"] = noReferrer
	return req.sendFixture(docs, textHTML)
}

// sendFixture sends a fixture, or 304 if the client has it.
func (req *request) sendFixture(f fixture, kind []string) error {
	if f.err != nil {
		return &failure{code: api.CodeInternal, cause: f.err}
	}
	req.w.Header()["Etag"] = []string{`"` + f.tag + `"`}
	if values := req.r.Header["If-None-Match"]; values != nil {
		text := strings.Join(values, ",")
		has := trim(text) == "*"
		if !has {
			err := eachTag("If-None-Match", text, func(opaque string, _ bool) { has = has || strings.TrimSuffix(opaque, gzipSuffix) == f.tag })
			if err != nil {
				return err
			}
		}
		if has {
			return req.notModified()
		}
	}
	req.vary()
	if acceptsGzip(req.r.Header["Accept-Encoding"]) {
		req.encoded()
		return req.sendBytes(http.StatusOK, kind, f.zipped)
	}
	return req.sendBytes(http.StatusOK, kind, f.body)
}
