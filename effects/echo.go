package effects

import (
	"bytes"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"comanda/store"
)

// Many services answer with the record that they were sent. Its "status": "canceled" is then the application's news, and
// says nothing about the request.

// sentRecord is one object in a letter's body.
type sentRecord struct {
	values map[string]any // by their bare names
	isMain bool           // it is the body's top level, or stands in a member that only wraps it
}

// wrapperNames are the members in which a request usually carries its record.
var wrapperNames = strings.Fields(`data payload attributes properties fields record object body`)

func isWrapper(name string) bool { return name == "" || slices.Contains(wrapperNames, bare(name)) }

func recordsOf(l store.Letter) (all []sentRecord) {
	if l.Header["Content-Type"] == "application/x-www-form-urlencoded" {
		return recordsOfForm(string(l.Body))
	}
	walk(decoded(l.Body), "", func(name string, value any) {
		object, isObject := value.(map[string]any)
		if !isObject {
			return
		}
		record := sentRecord{values: map[string]any{}, isMain: isWrapper(name)}
		for name, value := range object {
			record.values[bare(name)] = value
		}
		all = append(all, record)
	})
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
			byPath[path] = sentRecord{values: map[string]any{}, isMain: isWrapper(path)}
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

// withoutRepeated drops the members of an answer that repeat a record of the letter. One word in common with a record that
// lies deeper, such as an entry of a history, is chance: {"ok": false} is then a real failure.
func withoutRepeated(members []member, l store.Letter) []member {
	rest := slices.Clone(members)
	for _, record := range recordsOf(l) {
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

// repeats reports whether a whole answer is the letter's body, or one of its texts.
func (a *answer) repeats(l store.Letter) bool {
	body := bytes.TrimSpace(a.body)
	if bytes.Equal(body, bytes.TrimSpace(l.Body)) {
		return true
	}
	text := string(bytes.Trim(body, `"`))
	for _, record := range recordsOf(l) {
		for _, value := range record.values {
			if value == any(text) {
				return true
			}
		}
	}
	return false
}
