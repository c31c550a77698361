package target

import (
	"bytes"
	"errors"
	"net/http"

	"github.com/itchyny/gojq"

	"comanda/store/outbox"
)

// LookupResult runs lookup-result on the response to a lookup, and returns JSON. It returns nil if the table lacks that setting.
func (d *Dialect) LookupResult(o outbox.Outgoing, status int, h http.Header, body []byte) ([]byte, error) {
	if d.Config.LookupResult == "" {
		return nil, nil
	}
	t, err := d.ticket(o)
	if err != nil {
		return nil, err
	}
	input, err := response(status, h, body)
	if err != nil {
		return nil, err
	}
	result, err := d.run("lookup-result", input, t)
	if err != nil {
		return nil, err
	}
	isNullItself := d.IsKit() && string(bytes.TrimSpace(body)) == "null"
	if result == nil && !isNullItself { // jq gives null for a field that is not there, and the next step must not go out with that
		return nil, errors.New("lookup-result gave null: compare it with the lookup's response")
	}
	return gojq.Marshal(result)
}
