package effects

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"unicode"
	"unicode/utf8"
)

// member is a name and its value in a JSON object.
type member struct {
	name   string
	folded string          // the name without case, see fold
	value  json.RawMessage // as written, without white space
}

// objectMembers returns the members of one JSON object in order. twice reports a repeated name, ignoring case, in an
// object at any depth.
func objectMembers(text []byte) (all []member, twice bool, err error) {
	if !utf8.Valid(text) {
		return nil, false, errors.New("it is not valid UTF-8")
	}
	var b bytes.Buffer
	if err := json.Compact(&b, text); err != nil {
		return nil, false, errors.New("it is not JSON")
	}
	r := reader{text: b.Bytes()}
	if r.text[0] != '{' {
		return nil, false, errors.New("it is not a JSON object")
	}
	all = r.object()
	return all, r.twice, nil
}

// reader walks compact JSON that is known to be valid, which also bounds its depth.
type reader struct {
	text  []byte
	at    int
	twice bool
}

// value passes the next value and returns it.
func (r *reader) value() []byte {
	from := r.at
	switch r.text[from] {
	case '{':
		r.object()
	case '[':
		r.at++ // the bracket
		for r.goesOn() {
			r.value()
		}
	case '"':
		for r.at++; r.text[r.at] != '"'; r.at++ {
			if r.text[r.at] == '\\' {
				r.at++
			}
		}
		r.at++
	default:
		for r.at < len(r.text) && strings.IndexByte(",]}", r.text[r.at]) < 0 {
			r.at++
		}
	}
	return r.text[from:r.at]
}

// goesOn skips a comma or a closing bracket, and returns false after the bracket.
func (r *reader) goesOn() bool {
	c := r.text[r.at]
	if c == ',' || c == ']' || c == '}' {
		r.at++
	}
	return c != ']' && c != '}'
}

// object passes the next value, which is an object, and returns its members.
func (r *reader) object() (all []member) {
	seen := map[string]bool{}
	r.at++ // the brace
	for r.goesOn() {
		name := unquoted(r.value())
		r.at++ // the colon
		m := member{name, fold(name), r.value()}
		all = append(all, m)
		r.twice = r.twice || seen[m.folded]
		seen[m.folded] = true
	}
	return all
}

// fold maps names that differ only in case to one string. The two steps also catch the letters outside ASCII that have
// k and s as their other case.
func fold(name string) string {
	return strings.Map(func(r rune) rune { return unicode.ToLower(unicode.ToUpper(r)) }, name)
}

// unquoted is a JSON string as text.
func unquoted(raw []byte) (s string) {
	if bytes.IndexByte(raw, '\\') < 0 {
		return string(raw[1 : len(raw)-1])
	}
	_ = json.Unmarshal(raw, &s)
	return s
}

// quoted is s as a JSON string; '<', '>' and '&' stay as they are.
func quoted(s string) string {
	if !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }) {
		return `"` + s + `"`
	}
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(s) // a string always can be
	return strings.TrimSuffix(b.String(), "\n")
}
