// Package strictjson reads and writes small JSON documents without two habits of encoding/json: escaping for HTML, and
// taking the last of two keys in any letter case.
package strictjson

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"
)

// Encode writes v as JSON without a final newline. It escapes only the characters that JSON requires, so an id with an
// ampersand stays readable and a payload is the same text everywhere.
func Encode(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return nil, fmt.Errorf("encode: %w", err)
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}

// Text is Encode for values that can't fail: strings, numbers, and structs of them. It panics on others.
func Text(v any) string {
	b, err := Encode(v)
	if err != nil {
		panic(err)
	}
	return string(b)
}

// The errors of Object.
var (
	ErrNoObject     = errors.New("not one JSON object in valid UTF-8")
	ErrDuplicateKey = errors.New("a key stands twice, or in another case")
)

// Object reads one JSON object and returns its members, numbers as json.Number. A key that stands twice, or that is one
// of names in another letter case, is ErrDuplicateKey. Any other fault is ErrNoObject.
func Object(body []byte, names ...string) (map[string]any, error) {
	d := json.NewDecoder(bytes.NewReader(body))
	d.UseNumber()
	if start, err := d.Token(); err != nil || start != json.Delim('{') || !utf8.Valid(body) {
		return nil, ErrNoObject
	}
	fields := map[string]any{}
	for d.More() {
		key, err := d.Token()
		name, isName := key.(string)
		var value any
		if err != nil || !isName || d.Decode(&value) != nil {
			return nil, ErrNoObject
		}
		otherCase := func(known string) bool { return name != known && strings.EqualFold(name, known) }
		if _, twice := fields[name]; twice || slices.ContainsFunc(names, otherCase) {
			return nil, ErrDuplicateKey
		}
		fields[name] = value
	}
	if _, err := d.Token(); err != nil { // the closing brace
		return nil, ErrNoObject
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, ErrNoObject
	}
	return fields, nil
}

// CheckSyntax refuses a text that is not one JSON value. Its error lacks a subject, as in "is not JSON in line 2, column 7: …".
func CheckSyntax(text string) error {
	if !utf8.ValidString(text) {
		return errors.New("is not text in UTF-8")
	}
	err := json.Unmarshal([]byte(text), new(json.RawMessage))
	syntax, isSyntax := errors.AsType[*json.SyntaxError](err)
	if !isSyntax {
		return err
	}
	before := text[:max(0, syntax.Offset-1)]
	line := 1 + strings.Count(before, "\n")
	column := 1 + utf8.RuneCountInString(before[strings.LastIndex(before, "\n")+1:])
	return fmt.Errorf("is not JSON in line %d, column %d: %w", line, column, err)
}
