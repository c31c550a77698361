package escpos

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"
)

// noBreakSpace is CP850's. It is printed as a plain space, once the lines are wrapped.
const noBreakSpace = "\xff"

// mostLacking is how many of the characters that a printer lacks are named.
const mostLacking = 8

// substitutes stand for common characters that CP850 lacks, and that have no decomposition.
var substitutes = map[rune]string{
	'−': "-", '–': "-", '—': "-", '‐': "-", '⁄': "/", '•': "·",
	'‘': "'", '’': "'", '‚': ",", '′': "'", '“': `"`, '”': `"`, '„': `"`, '″': `"`, '‹': "<", '›': ">",
	'€': "EUR", '₹': "Rs", '₡': "¢", '₲': "Gs", '₱': "PHP",
	'Œ': "OE", 'œ': "oe", 'Ł': "L", 'ł': "l", 'Đ': "D", 'đ': "d", 'μ': "µ",
	'\u202f': "\u00a0", '\u2007': "\u00a0",
}

// charset encodes texts in CP850, and notes the characters that it can't.
type charset struct{ lacking []rune }

// encode returns printable bytes and line feeds alone. Each printable byte takes one column.
func (c *charset) encode(text string) string {
	var encoded strings.Builder
	for _, r := range norm.NFC.String(text) {
		bytes, ok := encodeRune(r)
		if ok {
			encoded.WriteString(bytes)
			continue
		}
		encoded.WriteByte('?')
		if len(c.lacking) < mostLacking && unicode.IsGraphic(r) && !slices.Contains(c.lacking, r) {
			c.lacking = append(c.lacking, r)
		}
	}
	return encoded.String()
}

// CanPrint reports whether a text is printed without a question mark in place of a character.
func CanPrint(text string) bool {
	var c charset
	c.encode(text)
	return len(c.lacking) == 0
}

func encodeRune(r rune) (encoded string, ok bool) {
	isInvisible := unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf) // an accent that is left over, a joiner, a soft hyphen
	switch {
	case r == '\n':
		return "\n", true
	case r == '\t':
		return " ", true
	case unicode.IsControl(r):
		return "", false
	case isInvisible:
		return "", true
	}
	b, ok := charmap.CodePage850.EncodeRune(r)
	if ok {
		return string([]byte{b}), true
	}

	substitute, ok := substitutes[r]
	if !ok {
		substitute = norm.NFKD.String(string(r)) // č is c with an accent, and … is three points
	}
	if substitute == string(r) {
		return "", false
	}
	for _, part := range substitute {
		bytes, ok := encodeRune(part)
		if !ok {
			return "", false
		}
		encoded += bytes
	}
	return encoded, true
}
