package contract

import (
	"bytes"
	"io"
	"net/http"
)

// observed has the parts of a response that the client does not pass on. They may hold secrets, so they are only compared.
type observed struct {
	location string
	body     bytes.Buffer // as far as the client has read it
}

type observedKey struct{}

// Observe wraps a transport so that a check can compare its responses.
func Observe(next http.RoundTripper) http.RoundTripper { return observer{next} }

type observer struct{ next http.RoundTripper }

func (o observer) RoundTrip(req *http.Request) (*http.Response, error) {
	res, err := o.next.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	seen, isObserved := req.Context().Value(observedKey{}).(*observed)
	if isObserved {
		*seen = observed{location: res.Header.Get("Location")}
		res.Body = struct {
			io.Reader
			io.Closer
		}{io.TeeReader(res.Body, &seen.body), res.Body}
	}
	return res, nil
}
