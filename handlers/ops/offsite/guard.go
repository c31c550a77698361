package offsite

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
)

// guard is the transport of one operation, whose requests follow each other. It keeps the library to the bucket's host,
// bounds each response, and notes why a request has failed, which the library's errors often don't tell.
type guard struct {
	bucket    *Bucket
	mostBytes int64 // of a response

	// Of the latest request.
	method  string
	skew    time.Duration
	failure Failure
}

func (g *guard) RoundTrip(req *http.Request) (*http.Response, error) {
	g.method = req.Method
	g.skew = 0
	g.failure = Failure{}
	req = g.bucket.toTypedHost(req)
	var isConnected atomic.Bool
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { isConnected.Store(true) }}
	req = req.WithContext(httptrace.WithClientTrace(req.Context(), trace))
	sent := &countedBody{ReadCloser: req.Body}
	if req.ContentLength > 0 {
		req.Body = sent
		req.GetBody = nil // a repeat by the transport would not be counted
	}
	res, err := g.bucket.transport.RoundTrip(req)
	if err != nil {
		return nil, g.fail(transportFailure(err, isConnected.Load()))
	}
	if req.Method == http.MethodPut && res.StatusCode == http.StatusOK {
		f := checkConfirmation(req, res, sent.bytes.Load())
		_ = res.Body.Close() // a confirmation is in the header
		res.Body = http.NoBody
		if f.Code != "" {
			return nil, g.fail(f)
		}
	}
	if date, err := http.ParseTime(res.Header.Get("Date")); err == nil {
		g.skew = time.Since(date).Abs() // the library signs by the system's clock
	}
	res.Body = &guardedBody{ReadCloser: res.Body, guard: g, left: g.mostBytes}
	return res, nil
}

func (g *guard) fail(f Failure) error {
	g.failure = f
	return f
}

// explain turns an error of the library into a Failure. nil stays nil.
func (g *guard) explain(err error) error {
	if err == nil {
		return nil
	}
	if g.failure.Code != "" {
		return g.failure
	}
	if res, isResponse := errors.AsType[minio.ErrorResponse](err); isResponse {
		return responseFailure(res, g.method, g.skew)
	}
	if g.method == "" { // the library has refused to make the request
		return failure(BadAddress, err)
	}
	return Failure{NotS3, "a response that can't be read"}
}

type guardedBody struct {
	io.ReadCloser
	guard *guard
	left  int64
}

func (b *guardedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.left -= int64(n)
	if b.left < 0 {
		return 0, b.guard.fail(Failure{NotS3, "a response that is too long"})
	}
	if err != nil && err != io.EOF {
		return n, b.guard.fail(failure(CutOff, err))
	}
	return n, err
}
