package form

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The types of the tickets that go to a run.
const (
	TicketSignal = "comanda.signal"
	TicketCancel = "comanda.cancel"
)

// GoesToRun reports whether a ticket's type is one of those.
func GoesToRun(effectType string) bool {
	return effectType == TicketSignal || effectType == TicketCancel
}

// The limits of a signal, in bytes.
const (
	// LargestSignal leaves room for white space in a payload.
	LargestSignal = 256 << 10
	largestData   = 64 << 10 // it becomes a step's result
	longestName   = 64
)

// Signal is the payload of such a ticket. A cancellation has only Run.
type Signal struct {
	Run  string          `json:"run"` // its idempotency key
	Name string          `json:"signal,omitempty"`
	Data json.RawMessage `json:"data,omitempty"`
}

// Encode returns the payload.
func (s Signal) Encode() (string, error) {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(s); err != nil {
		return "", errors.New(`a signal's data must be JSON, such as {"approved": true}`)
	}
	return strings.TrimSpace(text.String()), nil
}

var errSignalTooLarge = fmt.Errorf("a signal's data may have %d KiB at most", largestData>>10)

// ReadSignal decodes the payload of a ticket that goes to a run. Its Data is compact JSON, and null if it was left out.
func ReadSignal(effectType, payload string) (Signal, error) {
	if len(payload) > LargestSignal {
		return Signal{}, errSignalTooLarge
	}
	isCancel := effectType == TicketCancel
	malformed := errors.New(`the payload must be like {"run": "checkout:7", "signal": "payment", "data": {…}}, with the run's idempotency key and no other member`)
	if isCancel {
		malformed = errors.New(`the payload must be like {"run": "checkout:7"}, with the run's idempotency key and no other member`)
	}
	var s Signal
	members := map[string]any{"run": &s.Run}
	if !isCancel {
		members["signal"] = &s.Name
		members["data"] = &s.Data
	}
	if !utf8.ValidString(payload) || !decodeMembers(payload, members) {
		return Signal{}, malformed
	}
	hasName := isCancel || isName(s.Name, longestName)
	if !hasName || !isName(s.Run, longestKey) {
		return Signal{}, malformed
	}
	if s.Data == nil {
		s.Data = json.RawMessage("null")
	}
	var data bytes.Buffer
	_ = json.Compact(&data, s.Data) // it was decoded
	if data.Len() > largestData {
		return Signal{}, errSignalTooLarge
	}
	s.Data = data.Bytes()
	return s, nil
}

func isName(text string, longest int) bool {
	return text != "" && len(text) <= longest && !strings.ContainsFunc(text, unicode.IsControl)
}

// decodeMembers reports whether a text is one object with only these members, each at most once. json.Unmarshal would take the
// last of two, and so might pay another run than the sender means.
func decodeMembers(text string, into map[string]any) bool {
	d := json.NewDecoder(strings.NewReader(text))
	first, _ := d.Token() // after an error a token is nil
	if first != json.Delim('{') {
		return false
	}
	for d.More() {
		token, _ := d.Token()
		name, _ := token.(string)
		if into[name] == nil {
			return false
		}
		if err := d.Decode(into[name]); err != nil {
			return false
		}
		delete(into, name)
	}
	last, _ := d.Token()
	_, err := d.Token()
	return last == json.Delim('}') && errors.Is(err, io.EOF)
}
