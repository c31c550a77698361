package mapping

import (
	"fmt"

	"github.com/itchyny/gojq"

	"comanda/schema/jq"
)

// variables are an expression's inputs beside the body.
var variables = []string{"$event", "$headers", "$asked", "$with", "$url"}

// input is a delivery as jq's values. Numbers are json.Number, the digits that were sent.
type input struct {
	body   any
	values []any // of variables
}

func (m *Mapping) input(d Delivery) (in input, err error) {
	if in.body, err = decode(d.Body); err != nil {
		return in, fmt.Errorf("the body is no JSON: %w; set the webhook's format to JSON at the vendor", err)
	}
	event, asked := in.body, any(nil)
	if d.Event != nil && m.seesEvent { // ten thousand parts may share one of a megabyte
		if event, err = decode(d.Event); err != nil {
			return in, fmt.Errorf("the batch is no JSON: %w", err)
		}
	}
	if d.Asked != nil {
		if asked, err = decode(d.Asked); err != nil {
			return in, fmt.Errorf("the answer of ask is no JSON: %w", err)
		}
	}
	in.values = []any{event, object(d.Headers), asked, m.with, m.url}
	return in, nil
}

// decode reads one JSON value, which may have byte order marks before it.
func decode(text []byte) (any, error) { return jq.Decode(text) }

// encode writes one of jq's values.
func encode(v any) []byte {
	text, _ := gojq.Marshal(v) // it never fails for jq's own values
	return text
}
