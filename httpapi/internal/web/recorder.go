package web

import (
	"context"
	"net/http"

	"todod/fsm"
)

// recorder writes a response. It remembers the status for the metrics, and cuts off a slow client whose view is overdue.
type recorder struct {
	http.ResponseWriter
	status   int
	written  int
	view     *fsm.View // the view that the response is read from, if any
	aborted  bool      // the response is incomplete, so the connection must close
	stranger *Request  // set if its caller is a stranger, who gives way when a write stalls
	private  bool      // the response is for one person, so no cache may store it
}

// httpBufferBytes is how much of a response net/http takes without writing to the connection.
const httpBufferBytes = 2048

// begin records the status before the header is sent.
func (w *recorder) begin(status int) {
	if w.status != 0 {
		return
	}
	w.status = status
	if w.private {
		w.Header()["Cache-Control"] = privateNoStore
	}
}

func (w *recorder) WriteHeader(status int) {
	w.begin(status)
	w.ResponseWriter.WriteHeader(status)
}

func (w *recorder) Write(b []byte) (int, error) {
	w.begin(http.StatusOK)
	w.written += len(b)
	if w.written > httpBufferBytes && w.stranger != nil {
		requests := w.stranger.Server.Requests
		requests.AwaitReader(&w.stranger.hold)
		defer requests.EndWait(&w.stranger.hold)
	}
	if w.written > httpBufferBytes && w.view != nil {
		if overdue := w.view.Overdue(); overdue != nil {
			return w.writeUntil(overdue, b)
		}
	}
	return w.ResponseWriter.Write(b)
}

// writeUntil writes b, and fails as soon as ctx ends. It interrupts a blocked write with a deadline in the past, and then
// marks the response as aborted.
func (w *recorder) writeUntil(ctx context.Context, b []byte) (n int, err error) {
	if ctx.Err() == nil {
		interrupted := make(chan struct{})
		stop := context.AfterFunc(ctx, func() {
			defer close(interrupted)
			_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(longAgo)
		})
		n, err = w.ResponseWriter.Write(b)
		if stop() { // the write has returned without being interrupted
			return n, err
		}
		<-interrupted // the ResponseWriter must not be used after the handler has returned
	}
	w.aborted = true
	return n, context.Cause(ctx)
}

// Unwrap is for http.ResponseController.
func (w *recorder) Unwrap() http.ResponseWriter { return w.ResponseWriter }
