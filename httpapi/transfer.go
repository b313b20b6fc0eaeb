package httpapi

import (
	"io"
	"time"
)

// clearWriteDeadline clears the write deadline. Streams set a deadline for each chunk instead.
func (req *request) clearWriteDeadline() {
	_ = req.control().SetWriteDeadline(time.Time{})
}

// timedWriter writes a response of any length, with a deadline for each chunk.
type timedWriter struct{ req *request }

func (m timedWriter) Write(b []byte) (int, error) {
	_ = m.req.control().SetWriteDeadline(time.Now().Add(m.req.s.cfg.StreamTimeout))
	return m.req.w.Write(b)
}

// timedReader reads a body of any length. Each chunk must arrive in time.
type timedReader struct{ req *request }

func (c timedReader) Read(b []byte) (int, error) {
	_ = c.req.control().SetReadDeadline(time.Now().Add(c.req.s.cfg.StreamTimeout))
	return c.req.r.Body.Read(b)
}

// drain reads the rest of a refused body for a while, because some clients look for an answer only after sending
// everything.
func (req *request) drain() {
	_ = req.control().SetReadDeadline(time.Now().Add(req.s.cfg.BodyTimeout))
	_, _ = io.Copy(io.Discard, req.r.Body)
}

// refuse answers with an error. After a request with "Connection: close", net/http would close the connection on the unread
// body. That resets it, and a proxy that is still sending reports 502 in place of the answer. So refuse reads the body,
// within the time that is left for it.
func (req *request) refuse(err error) {
	if req.drainAfterAnswer {
		req.failAndDrain(err)
		return
	}

	closesEarly := req.r.Close && req.r.ContentLength != 0 && !req.headerSent()
	req.fail(err)
	if closesEarly {
		_ = req.control().Flush()
		_, _ = io.Copy(io.Discard, req.r.Body)
	}
}

// failAndDrain answers before it drains the body. With HTTP/2 it drains only for browsers. Other clients stop sending, and would
// wait for the end of the stream.
func (req *request) failAndDrain(err error) {
	if req.r.ProtoMajor == 1 {
		_ = req.control().EnableFullDuplex() // else net/http reads the body first
		req.w.Header()["Connection"] = connectionClose
	}
	req.fail(err)
	if req.r.ProtoMajor == 1 || req.r.Header["Sec-Fetch-Mode"] != nil {
		_ = req.control().Flush()
		req.drain()
	}
}
