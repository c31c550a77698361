package effects

import (
	"bytes"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"comanda/store/outbox"
)

// Many services answer with the record that they were sent. Its "status": "canceled" is then the application's news, and
// says nothing about the request.

// sentRecord is one object in a request's body.
type sentRecord struct {
	values map[string]any // by their bare names
	isMain bool           // it is the body's top level, or only wrappers lie between that and it
}

// wrapperNames are the members in which a request usually carries its record.
var wrapperNames = strings.Fields(`data payload attributes properties fields record object body`)

func isWrapper(name string) bool { return slices.Contains(wrapperNames, bare(name)) }

func recordsOf(request outbox.Request) []sentRecord {
	if request.Header["Content-Type"] == "application/x-www-form-urlencoded" {
		return recordsOfForm(string(request.Body))
	}
	return recordsIn(decoded(request.Body), true)
}

// recordsIn returns the objects of a decoded value, at any depth. No item of a list is the main record.
func recordsIn(value any, isMain bool) (all []sentRecord) {
	switch value := value.(type) {
	case map[string]any:
		record := sentRecord{values: map[string]any{}, isMain: isMain}
		for name, inner := range value {
			record.values[bare(name)] = inner
			all = append(all, recordsIn(inner, isMain && isWrapper(name))...)
		}
		all = append(all, record)
	case []any:
		for _, item := range value {
			all = append(all, recordsIn(item, false)...)
		}
	}
	return all
}

// recordsOfForm takes data[status] for the member status of the record data.
func recordsOfForm(body string) []sentRecord {
	form, _ := url.ParseQuery(body) // comanda has written it
	byPath := map[string]sentRecord{}
	for field, values := range form {
		bracket := strings.LastIndex(field, "[")
		path := field[:max(0, bracket)]
		if _, known := byPath[path]; !known {
			byPath[path] = sentRecord{values: map[string]any{}, isMain: path == "" || isWrapper(path)}
		}
		byPath[path].values[bare(strings.TrimSuffix(field[bracket+1:], "]"))] = values[0]
	}
	return slices.Collect(maps.Values(byPath))
}

// has reports whether the record was sent with the value of an answer's member. A service may change its case, or make a
// text of a number.
func (r sentRecord) has(m member) bool {
	value, sent := r.values[bare(m.name)]
	if !sent {
		return false
	}
	if reflect.DeepEqual(value, decoded(m.value)) {
		return true
	}
	written := strings.Trim(string(m.value), `"`)
	text, isText := value.(string)
	if isText {
		return strings.EqualFold(text, written)
	}
	return reflect.DeepEqual(value, decoded([]byte(written)))
}

// withoutRepeated drops the members of an answer that repeat a record of the request. One member in common with another record
// than the main one, such as an entry of a history, may be chance. So {"ok": false} then counts as a failure.
func withoutRepeated(members []member, request outbox.Request) []member {
	rest := slices.Clone(members)
	for _, record := range recordsOf(request) {
		shared := 0
		for _, m := range members {
			if record.has(m) {
				shared++
			}
		}
		if record.isMain || shared > 1 {
			rest = slices.DeleteFunc(rest, record.has)
		}
	}
	return rest
}

// repeats reports whether a whole answer is the request's body, or one of its texts.
func (a *answer) repeats(request outbox.Request) bool {
	body := bytes.TrimSpace(a.body)
	if bytes.Equal(body, bytes.TrimSpace(request.Body)) {
		return true
	}
	text := string(bytes.Trim(body, `"`))
	for _, record := range recordsOf(request) {
		for _, value := range record.values {
			if value == any(text) {
				return true
			}
		}
	}
	return false
}
