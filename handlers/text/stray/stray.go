// Package stray rewrites the bytes of a text that are not UTF-8, as an old shop's database sends them in a name. All that
// is UTF-8 stays as it is.
package stray

import (
	"bytes"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// AsLetters reads each stray byte as Windows-1252, which most of them are.
func AsLetters(text []byte) []byte { return replace(text, charmap.Windows1252.DecodeByte) }

// Without leaves the stray bytes out.
func Without(text []byte) []byte {
	if utf8.Valid(text) {
		return text
	}
	return bytes.ToValidUTF8(text, nil)
}

// A stray byte is 0x80 or more, so the stand-ins are the last 128 code points, which no script uses.
const (
	standInBase  = 0x10FF00
	firstStandIn = standInBase + utf8.RuneSelf
)

// Wrap gives each stray byte a stand-in of its own, so that the text can be decoded, taken apart and encoded without a loss.
func Wrap(text []byte) []byte {
	return replace(text, func(b byte) rune { return standInBase + rune(b) })
}

// Unwrap puts the stray bytes back into a part of a text that Wrap has changed.
func Unwrap(text []byte) []byte {
	out := make([]byte, 0, len(text))
	for _, r := range string(text) {
		if r >= firstStandIn {
			out = append(out, byte(r-standInBase))
		} else {
			out = utf8.AppendRune(out, r)
		}
	}
	return out
}

func replace(text []byte, letter func(byte) rune) []byte {
	if utf8.Valid(text) {
		return text
	}
	out := make([]byte, 0, len(text))
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		if r == utf8.RuneError && size == 1 {
			r = letter(text[0])
		}
		out = utf8.AppendRune(out, r)
		text = text[size:]
	}
	return out
}
