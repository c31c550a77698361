package effects

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strings"

	"comanda/schema/translate"
	"comanda/schema/workflow"
	"comanda/store/outbox"
)

// forResult is the channel for a request of a step. It reads a larger response if the relay keeps only a part of it.
func (c channel) forResult(isTrimmed bool) channel {
	if isTrimmed {
		c.most = workflow.MaxResponse
	}
	return c
}

// withResult adds the response's JSON to the reply of a success, for the next steps of a workflow.
func (a *answer) withResult(r outbox.Reply, isTrimmed bool) outbox.Reply {
	var missingReason outbox.Reason
	switch {
	case a.tooLong:
		missingReason = remarkResultTooLarge
	case a.json:
		r.Result, missingReason = a.asResult(a.body, isTrimmed)
	case !a.isWhole(), a.undecoded, a.claimsJSON():
		missingReason = remarkResultUnreadable
	default: // an empty body, or plain text
		return r
	}
	if r.Result != "" {
		return r
	}
	r.ResultIsLost = true
	return r.Saying(after(r.Reason(), missingReason))
}

// claimsJSON reports whether a body that is not empty has the content type or the first character of JSON.
func (a *answer) claimsJSON() bool {
	body := bytes.TrimLeft(a.body, " \t\r\n\x00\ufeff\xff") // with what a byte order mark or UTF-16 puts first
	mediaType, _, _ := strings.Cut(strings.ToLower(a.header.Get("Content-Type")), ";")
	beginsAsJSON := bytes.IndexAny(body, `{["`) == 0
	return !a.isBlank() && (beginsAsJSON || strings.Contains(mediaType, "json"))
}

// asResult returns JSON without its white space, and otherwise unchanged. If it can't be stored, the result is "".
func (a *answer) asResult(value []byte, isTrimmed bool) (result string, missingReason outbox.Reason) {
	var compact bytes.Buffer
	if err := json.Compact(&compact, value); err != nil {
		return "", remarkResultUnreadable
	}
	if compact.Len() > workflow.MaxResult && !isTrimmed {
		return "", remarkResultTooLarge
	}
	if a.hasCredential(compact.Bytes()) { // pages and the API show results
		return "", remarkResultCredential
	}
	return compact.String(), outbox.Reason{}
}

// resultDialect is a Dialect that can take a step's result from the response to a lookup.
type resultDialect interface {
	LookupResult(o outbox.Outgoing, status int, h http.Header, body []byte) ([]byte, error)
}

// withLookupResult adds the value of lookup-result to the finding of a step that is done. The step is done without it too.
func (t *Target) withLookupResult(a *answer, o outbox.Outgoing, f outbox.Finding) outbox.Finding {
	dialect, hasResults := t.conf.Dialect.(resultDialect)
	if !hasResults {
		return f
	}
	var body []byte // plain text is null
	if a.json {
		body = a.body
	}
	value, err := dialect.LookupResult(o, a.status, a.header, body)
	if err != nil {
		return f.Saying(after(f.Reason(), remarkResultFailed(clean(a.conceal(translate.Text(err)), 300))))
	}
	if value == nil {
		return f
	}
	result, missingReason := a.asResult(value, o.TrimsResult)
	if result == "" {
		return f.Saying(after(f.Reason(), missingReason))
	}
	f.Result = result
	return f
}
