package server

import (
	"bytes"
	"encoding/json"
	"regexp"
	"sync"

	"comanda/handlers/shop/order"
)

// guessWithin is how much of a body is searched for ids that JSON does not yield.
const guessWithin = 4096

var idMember = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)"(?:(event)|order)[_-]?id"\s*:\s*("(?:[^"\\]|\\.)*"|\d+)`)
})

// guessIDs reads the ids of a refused body as the sender would have them once it is mended; "" for one that can't be read.
// It forgives broken JSON, misspelt names and numbers, so nothing may be decided by its result.
func guessIDs(body []byte, from order.Sender) (eventID, orderID string) {
	var top struct {
		Event json.RawMessage `json:"event_id"`
		Order json.RawMessage `json:"order_id"`
	}
	_ = json.Unmarshal(body, &top) // on an error both stay nil
	for _, m := range idMember().FindAllSubmatch(body[:min(len(body), guessWithin)], -1) {
		id := &top.Order
		if m[1] != nil {
			id = &top.Event
		}
		if *id == nil {
			*id = m[2]
		}
	}
	return from.Kept(idText(top.Event)), from.Kept(idText(top.Order))
}

// idAt reads the id under a path of members, if it stands in the beginning of a body. It returns "" otherwise.
func idAt(body []byte, path []string) string {
	d := json.NewDecoder(bytes.NewReader(body[:min(len(body), guessWithin)]))
	for _, name := range path {
		if !seekMember(d, name) {
			return ""
		}
	}
	var value json.RawMessage
	if len(path) == 0 || d.Decode(&value) != nil {
		return ""
	}
	return idText(value)
}

// seekMember enters an object, and stops before the value of its member name.
func seekMember(d *json.Decoder, name string) bool {
	if open, _ := d.Token(); open != json.Delim('{') {
		return false
	}
	for d.More() {
		if key, _ := d.Token(); key == name {
			return true
		}
		if d.Decode(new(json.RawMessage)) != nil {
			return false
		}
	}
	return false
}

// idText is a JSON string or number as text; "" for any other value.
func idText(value []byte) (id string) {
	if json.Unmarshal(value, &id) != nil {
		_ = json.Unmarshal(value, (*json.Number)(&id))
	}
	return id
}
