package queue

import (
	"maps"
	"net/http"
	"net/url"
	"strings"

	"comanda/store/outbox"
)

// dialect is the effects.Dialect of an Endpoint. It sends a payload as it is, and leaves the responses to package effects.
type dialect struct {
	endpoint Endpoint
	header   map[string]string
}

func newDialect(e Endpoint) dialect {
	d := dialect{endpoint: e, header: map[string]string{}}
	for name, value := range e.Header {
		d.header[http.CanonicalHeaderKey(name)] = value
	}
	return d
}

func (d dialect) Request(o outbox.Outgoing, _ []byte) (outbox.Request, error) {
	return outbox.Request{Method: d.endpoint.Method, Header: maps.Clone(d.header), Body: []byte(o.Payload), Mapped: true}, nil
}

func (d dialect) Lookup(o outbox.Outgoing) (outbox.Request, error) {
	address := strings.ReplaceAll(d.endpoint.LookupURL, "{key}", url.QueryEscape(o.Key))
	return outbox.Request{Method: http.MethodGet, URL: address, Header: maps.Clone(d.header)}, nil
}

func (d dialect) LookupResult(_ outbox.Outgoing, _ int, _ http.Header, body []byte) ([]byte, error) {
	if !d.endpoint.LookupHasResult {
		return nil, nil
	}
	return body, nil
}

func (dialect) Question(outbox.Outgoing) (outbox.Request, error) { return outbox.Request{}, nil }

func (dialect) Trial() (outbox.Request, error) { return outbox.Request{}, nil }

func (dialect) Answer(string, int, http.Header, []byte) (outbox.Verdict, error) {
	return outbox.Verdict{}, nil
}

func (dialect) Found(outbox.Outgoing, int, http.Header, []byte) (outbox.Verdict, error) {
	return outbox.Verdict{}, nil
}
