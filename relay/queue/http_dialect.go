package queue

import (
	"maps"
	"net/http"
	"net/url"
	"strings"

	"comanda/store"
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

func (d dialect) Letter(o store.Outgoing, _ []byte) (store.Letter, error) {
	return store.Letter{Method: d.endpoint.Method, Header: maps.Clone(d.header), Body: []byte(o.Payload), Mapped: true}, nil
}

func (d dialect) Lookup(o store.Outgoing) (store.Letter, error) {
	address := strings.ReplaceAll(d.endpoint.LookupURL, "{key}", url.QueryEscape(o.Key))
	return store.Letter{Method: http.MethodGet, URL: address, Header: maps.Clone(d.header)}, nil
}

func (d dialect) LookupResult(_ store.Outgoing, _ int, _ http.Header, body []byte) ([]byte, error) {
	if !d.endpoint.LookupHasResult {
		return nil, nil
	}
	return body, nil
}

func (dialect) Question(store.Outgoing) (store.Letter, error) { return store.Letter{}, nil }

func (dialect) Trial() (store.Letter, error) { return store.Letter{}, nil }

func (dialect) Answer(string, int, http.Header, []byte) (store.Word, error) { return store.Word{}, nil }

func (dialect) Found(store.Outgoing, int, http.Header, []byte) (store.Word, error) {
	return store.Word{}, nil
}
