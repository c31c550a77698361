package target

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/net/http/httpguts"

	"comanda/handlers/shop/mapping"
	"comanda/schema/jq"
	"comanda/store/outbox"
)

// The settings name each header, and a payload gives only its value. So no ticket can add a header or change another.

const payloadHeadersKey = "payload-headers"

// maxPayloadHeaders is how many bytes the values may have together. Servers refuse a request whose head passes 8 KiB.
const maxPayloadHeaders = 4096

// reservedHeader matches the headers that comanda writes, and those that steer the connection or say how the body is read.
var reservedHeader = regexp.MustCompile(`^(accept|accept-encoding|connection|expect|host|idempotency-key|keep-alive|te|trailer|` +
	`transfer-encoding|upgrade|user-agent|content-(type|length|encoding|range|digest|md5)|proxy-.*|x-(http-)?method(-override)?|webhook-(id|timestamp|signature))$`)

// headerName is a name as a receiver may see it: CGI and its heirs don't tell _ from -.
func headerName(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "-")) }

// compilePayloadHeaders returns the expression of each header by its canonical name, and the faults of the setting.
func (c Config) compilePayloadHeaders() (map[string]*mapping.Formula, []Problem) {
	formulas := map[string]*mapping.Formula{}
	var faults []Problem
	taken := map[string]bool{}
	for name := range c.Headers {
		taken[headerName(name)] = true
	}
	for _, name := range slices.Sorted(maps.Keys(c.PayloadHeaders)) {
		formula, err := c.compilePayloadHeader(name, taken)
		if err != nil {
			faults = append(faults, problem(payloadHeadersKey, err))
		}
		formulas[http.CanonicalHeaderKey(name)] = formula
		taken[headerName(name)] = true
	}
	return formulas, faults
}

func (c Config) compilePayloadHeader(name string, taken map[string]bool) (*mapping.Formula, error) {
	setting := payloadHeadersKey + ": " + name
	source := jq.InZone(c.PayloadHeaders[name], c.Zone)
	switch {
	case !httpguts.ValidHeaderFieldName(name):
		return nil, fmt.Errorf("%s: %q is no header that can be sent", payloadHeadersKey, name)
	case reservedHeader.MatchString(headerName(name)):
		return nil, fmt.Errorf("%s is comanda's own header, which no payload may change: take another name", setting)
	case headerName(name) == headerName(c.authHeader()), credentialHeader.MatchString(name):
		return nil, fmt.Errorf("%s carries a secret, which no payload may give: put it into a token-file", setting)
	case taken[headerName(name)]:
		return nil, fmt.Errorf("%s stands twice, here or in headers: leave one out", setting)
	case strings.TrimSpace(source) == "":
		return nil, fmt.Errorf(`%s needs the place of its value in the payload, such as ".traceparent"`, setting)
	}
	if _, err := mapping.NewFormula(setting, source, "$key", "$aggregate_id"); err != nil {
		return nil, err
	}
	// jq fails where a payload has another shape, as .trace.id does on a list. Such a payload simply lacks the value.
	return mapping.NewFormula(setting, "[("+source+"\n)?][0]", "$key", "$aggregate_id")
}

// PayloadHeaders returns the headers whose values a ticket's payload has; nil if there are none.
func (d *Dialect) PayloadHeaders(o outbox.Outgoing) (map[string]string, error) {
	if len(d.headerFormulas) == 0 {
		return nil, nil
	}
	payload, err := storedPayload(o)
	if err != nil {
		return nil, fmt.Errorf("%s can't read its payload: %w", payloadHeadersKey, err)
	}
	headers := map[string]string{}
	size := 0
	for _, name := range slices.Sorted(maps.Keys(d.headerFormulas)) {
		result, err := d.headerFormulas[name].Run(payload, o.Key, o.AggregateID)
		if err != nil {
			return nil, err
		}
		if result == nil || result == "" {
			continue
		}
		value := text(result)
		size += len(value)
		switch {
		case value == "":
			return nil, badHeaderValue(name, "is no text, exact number or boolean")
		case strings.ContainsFunc(value, breaksHeader):
			return nil, badHeaderValue(name, "has a line break or another control character")
		case size > maxPayloadHeaders:
			return nil, badHeaderValue(name, fmt.Sprintf("is too long, since all values together may have %d bytes", maxPayloadHeaders))
		}
		headers[name] = value
	}
	return headers, nil
}

func breaksHeader(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp) }

func badHeaderValue(name, fault string) error {
	return fmt.Errorf("its payload's value for the header %s %s: discard the ticket, or change %s and retry it", name, fault, payloadHeadersKey)
}

// storedPayload is a payload without the personal data that has joined it on its way out. Headers and addresses are frozen in
// the ticket's row, where such data never stands.
func storedPayload(o outbox.Outgoing) (any, error) {
	payload, err := mapping.Decode([]byte(o.Payload))
	if err != nil {
		return nil, err
	}
	members, isObject := payload.(map[string]any)
	if !isObject || o.Private == "" {
		return payload, nil
	}
	var private map[string]json.RawMessage
	if err := json.Unmarshal([]byte(o.Private), &private); err != nil {
		return nil, err
	}
	for name := range private {
		delete(members, name)
	}
	return members, nil
}
