package signature

import (
	"bytes"
	"encoding/json"
)

// value is a JSON value as it was written; nil for none.
//
// It is found without building the rest of the document: any stranger can send a body, and encoding/json can make 45 MB of
// one of 1 MiB. Names count letter for letter and the last of two equal ones, as in the mappings; encoding/json's structs
// would take "AMOUNT" for "amount", and a signature would hold for a field that no mapping reads.
type value []byte

// valueOf is nil for anything but one JSON value.
func valueOf(body []byte) value {
	if body = bytes.TrimLeft(body, "\ufeff"); !json.Valid(body) {
		return nil
	}
	return value(body).after(' ')
}

// at is the value under a name within an object, under the next name within that, and so on.
func (v value) at(names ...string) value {
	for _, want := range names {
		var found value
		for name, part := range v.parts {
			if name.is(want) {
				found = part
			}
		}
		v = found
	}
	return v
}

// is reports whether a name is the wanted one, however it was escaped.
func (v value) is(want string) bool {
	if bytes.IndexByte(v, '\\') >= 0 {
		return v.text() == want
	}
	return len(v) == len(want)+2 && string(v[1:len(v)-1]) == want
}

// text is that of a text or a number, which stays as it was written; "" for anything else.
func (v value) text() string {
	switch {
	case len(v) == 0:
		return ""
	case v[0] == '"':
		var text string
		_ = json.Unmarshal(v, &text) // it is valid
		return text
	case v[0] == '-' || ('0' <= v[0] && v[0] <= '9'):
		return string(v)
	}
	return ""
}

// parts yields the values of an object with their names, and those of an array without.
func (v value) parts(yield func(name, part value) bool) {
	if len(v) == 0 || (v[0] != '{' && v[0] != '[') {
		return
	}
	var name, part value
	for rest := v[1:].after(' '); rest[0] != '}' && rest[0] != ']'; rest = rest.after(',') {
		if v[0] == '{' {
			name, rest = rest.cut()
			rest = rest.after(':')
		}
		if part, rest = rest.cut(); !yield(name, part) {
			return
		}
	}
}

// after is the text that follows white space and a sign.
func (v value) after(sign byte) value {
	for len(v) > 0 && (v[0] == sign || isSpace(v[0])) {
		v = v[1:]
	}
	return v
}

func isSpace(c byte) bool { return c == ' ' || c == '\t' || c == '\r' || c == '\n' }

// cut parts the first value from the rest.
func (v value) cut() (first, rest value) {
	depth := 0
	for i := 0; i < len(v); i++ {
		switch c := v[i]; {
		case c == '"':
			for i++; v[i] != '"'; i++ {
				if v[i] == '\\' {
					i++
				}
			}
			if depth == 0 {
				return v[:i+1], v[i+1:]
			}
		case c == '{' || c == '[':
			depth++
		case depth == 0 && (c == ',' || c == '}' || c == ']' || isSpace(c)): // a number, true, false or null ended
			return v[:i], v[i:]
		case c == '}' || c == ']':
			depth--
			if depth == 0 {
				return v[:i+1], v[i+1:]
			}
		}
	}
	return v, nil
}
