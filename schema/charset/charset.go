// Package charset turns bytes into UTF-8 text, by their byte order mark or by a named character set. It guesses nothing.
package charset

import (
	"bytes"
	"errors"
	"mime"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrInvalid says that some bytes are no text in their character set.
var ErrInvalid = errors.New("the text is not valid in its character set")

// Decode returns data in UTF-8, without its byte order mark. The mark names the character set. Without a mark label
// does, and without a known label it is UTF-8. Invalid bytes are an error, since a replacement would alter an id.
func Decode(data []byte, label string) ([]byte, error) {
	named := lookup(label)
	if named == nil || named == unicode.UTF8 { // whose decoder would replace invalid bytes
		named = encoding.Nop
	}
	text, _, err := transform.Bytes(unicode.BOMOverride(named.NewDecoder()), data)
	replacement := []byte("\uFFFD")
	hasReplaced := bytes.Count(text, replacement) > bytes.Count(data, replacement)
	if err != nil || hasReplaced || !utf8.Valid(text) {
		return nil, ErrInvalid
	}
	return text, nil
}

// Declared is the label in an HTTP Content-Type, or "".
func Declared(contentType string) string {
	_, params, _ := mime.ParseMediaType(contentType) // one that can't be read declares nothing
	return params["charset"]
}

// IsKnown reports whether a label names a character set.
func IsKnown(label string) bool { return lookup(label) != nil }

// lookup reads a label as browsers do. Only IANA's list has the code pages of DOS.
func lookup(label string) encoding.Encoding {
	if label == "" {
		return nil
	}
	if named, err := htmlindex.Get(label); err == nil {
		return named
	}
	named, _ := ianaindex.IANA.Encoding(label) // nil with an error
	return named
}
