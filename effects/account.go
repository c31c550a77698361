package effects

import (
	"strings"

	"comanda/store/outbox"
)

// A header may name the account for which a request is made, as Stripe-Account does. Another account does not know a ticket's
// key, and its "not found" would have the ticket sent twice. So each read for a ticket has the headers of the ticket's send.

// payloadHeaderDialect is a Dialect that takes headers from a ticket's payload.
type payloadHeaderDialect interface {
	PayloadHeaders(o outbox.Outgoing) (map[string]string, error)
}

// withHeadersOfNextSend completes a read with the headers that today's settings take from the ticket's payload.
func (t *Target) withHeadersOfNextSend(read outbox.Request, o outbox.Outgoing) (_ outbox.Request, err error) {
	if dialect, hasHeaders := t.conf.Dialect.(payloadHeaderDialect); hasHeaders {
		read.PayloadHeader, err = dialect.PayloadHeaders(o)
	}
	return read, err
}

// withHeadersOfLastSend gives a lookup the headers of the ticket's stored request, whatever the settings say today. No request is
// stored for a send that a restore only presumes.
func (t *Target) withHeadersOfLastSend(lookup outbox.Request, o outbox.Outgoing) (outbox.Request, error) {
	sent, isStored := o.StoredRequest()
	if !isStored {
		return t.withHeadersOfNextSend(lookup, o)
	}
	header := map[string]string{}
	for name, value := range sent.Header {
		if name != "Content-Type" && !strings.Contains(value, "{key}") {
			header[name] = value
		}
	}
	if len(lookup.Body) > 0 {
		header["Content-Type"] = lookup.Header["Content-Type"]
	}
	lookup.Header, lookup.PayloadHeader = header, sent.PayloadHeader
	return lookup, nil
}
