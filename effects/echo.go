package effects

import (
	"bytes"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"comanda/store"
)

// Many services answer with the record that they were sent. Its "status": "canceled" is then the application's news, and
// says nothing about the request.

// sentValues are the values in a letter's body at any depth, by their bare names.
type sentValues map[string][]any

func valuesOf(l store.Letter) sentValues {
	sent := sentValues{}
	if l.Header["Content-Type"] == "application/x-www-form-urlencoded" {
		form, _ := url.ParseQuery(string(l.Body)) // comanda has written it
		for field, values := range form {
			name := bare(strings.TrimSuffix(field[strings.LastIndex(field, "[")+1:], "]")) // status, of data[status]
			sent[name] = append(sent[name], values[0])
		}
		return sent
	}
	walk(decoded(l.Body), "", func(name string, value any) {
		sent[bare(name)] = append(sent[bare(name)], value)
	})
	return sent
}

// has reports whether a member of an answer was sent with the same value. A service may change its case, or make a text
// of a number.
func (sent sentValues) has(m member) bool {
	answered := decoded(m.value)
	written := strings.Trim(string(m.value), `"`)
	return slices.ContainsFunc(sent[bare(m.name)], func(value any) bool {
		if reflect.DeepEqual(value, answered) {
			return true
		}
		text, isText := value.(string)
		if isText {
			return strings.EqualFold(text, written)
		}
		return reflect.DeepEqual(value, decoded([]byte(written)))
	})
}

// repeats reports whether a whole answer is the letter's body, or one of its texts.
func (a *answer) repeats(l store.Letter) bool {
	body := bytes.TrimSpace(a.body)
	if bytes.Equal(body, bytes.TrimSpace(l.Body)) {
		return true
	}
	text := string(bytes.Trim(body, `"`))
	for _, values := range valuesOf(l) {
		if slices.Contains(values, any(text)) {
			return true
		}
	}
	return false
}
