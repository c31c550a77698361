package target

import (
	"encoding/json"
	"strings"
	"unicode/utf8"

	"comanda/store/outbox"
)

// A plain letter is made under the write lock, and decoding its payload would be most of that work.

// readsNothingOf reports whether a letter needs no member of the payload, and the payload is sure to be accepted.
func (d *Dialect) readsNothingOf(payload string) bool {
	addressMayVary := strings.ContainsAny(d.At.Send, "{(")
	if addressMayVary || !d.Plain() || d.Config.IsRead() {
		return false
	}
	return strings.HasPrefix(payload, "{") && utf8.ValidString(payload) && json.Valid([]byte(payload))
}

// fixedLetter is RequestAfter for such a payload.
func (d *Dialect) fixedLetter(payload string) outbox.Request {
	l := outbox.Request{Method: strings.ToUpper(d.Config.Method), URL: d.version.Address(d.At.Send), Header: d.headers()}
	if d.Config.Verbatim {
		l.Body = []byte(payload)
		l.Mapped = true
	}
	return l
}
