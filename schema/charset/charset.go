// Package charset turns bytes into UTF-8 text, by their byte order mark or by a named character set.
package charset

import (
	"bytes"
	"errors"
	"mime"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrInvalid says that some bytes are no text in their character set.
var ErrInvalid = errors.New("the text is not valid in its character set")

// Decode returns data in UTF-8, without its byte order mark. The mark names the character set. Without a mark label
// does, and without a known label it is UTF-8. Invalid bytes are an error, since a replacement would alter an id.
//
// Many frameworks declare Latin-1 or UTF-16 whatever they send, so those labels do not overrule valid UTF-8. Obeying them would
// turn a declined charge into plain text, and give a repeated request another key.
func Decode(data []byte, label string) ([]byte, error) {
	named := lookup(label)
	name, _ := htmlindex.Name(named) // "" with an error
	isValid := utf8.Valid(data)
	isUTF8 := isValid && bytes.IndexByte(data, 0) < 0 // ASCII in UTF-16 is valid UTF-8 too
	isMisdeclared := isUTF8 && slices.Contains([]string{"windows-1252", "utf-16le", "utf-16be"}, name)
	if isMisdeclared || named == nil || named == unicode.UTF8 { // whose decoder would replace invalid bytes
		named = encoding.Nop
	}
	if named == encoding.Nop && isValid { // a copy would double the memory of a rush of bodies
		return bytes.TrimPrefix(data, []byte("\uFEFF")), nil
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

var punctuation = strings.NewReplacer("-", "", "_", "")

// lookup reads a label as browsers do. They lack the code page of DOS, in which Excel can save.
func lookup(label string) encoding.Encoding {
	if strings.EqualFold(label, "cp850") {
		return charmap.CodePage850
	}
	for _, spelling := range []string{label, punctuation.Replace(label)} { // Python writes latin-1, and Java ISO8859_1
		if named, err := htmlindex.Get(spelling); err == nil {
			return named
		}
	}
	return nil
}
