package effects

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"net/http/httputil"

	"comanda/store/outbox"
)

// Preview is the request by which a ticket would be sent to a target, as it goes over the wire. Nothing is sent, and
// the token and the signature are hidden.
func Preview(ctx context.Context, c TargetConfig, o outbox.Outgoing) ([]byte, error) {
	if c.Token != "" || c.Tokens != nil || c.CurrentToken != nil {
		c.Token = "(hidden)"
		c.Tokens, c.CurrentToken = nil, nil
	}
	var shown show
	t := NewTarget(c, &shown)
	request, err := t.Request(ctx, o)
	if shown.text != nil { // the dialect has put a question, which got no answer
		return append(shown.text, "\n(this only asks; the request itself is made from its answer)"...), shown.err
	}
	if err != nil {
		return nil, err
	}
	t.Send(ctx, request)
	return shown.text, shown.err
}

// show is a transport that prints requests and sends none.
type show struct {
	text []byte
	err  error
}

var errShown = errors.New("the request was only shown")

// RoundTrip implements http.RoundTripper.
func (s *show) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Header.Get(signatureHeader) != "" {
		r.Header.Set(signatureHeader, "(hidden)")
	}
	s.text, s.err = httputil.DumpRequest(r, true)
	s.text = bytes.Replace(s.text, []byte(" "+r.URL.RequestURI()+" "), []byte(" "+r.URL.String()+" "), 1)
	return nil, errShown
}
