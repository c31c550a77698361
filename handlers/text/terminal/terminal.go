// Package terminal spells out the characters that a terminal would obey or hide, and the command that starts this program.
package terminal

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Visible spells out characters that a terminal would obey instead of showing: control characters and the marks that
// turn the direction of writing always, and for a terminal also those that hide.
func Visible(s string, terminal bool) string {
	if !strings.ContainsFunc(s, func(r rune) bool { return Hides(r, terminal) }) && utf8.ValidString(s) {
		return s
	}
	var b strings.Builder
	for i, r := range s {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(s[i:], "\uFFFD"):
			fmt.Fprintf(&b, `\x%02x`, s[i])
		case Hides(r, terminal):
			quoted := strconv.QuoteRuneToASCII(r)
			b.WriteString(quoted[1 : len(quoted)-1])
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

// Hides reports whether Visible spells r out.
func Hides(r rune, terminal bool) bool {
	if unicode.IsControl(r) || r == '\u2028' || r == '\u2029' || turns(r) {
		return true
	}
	return terminal && unicode.In(r, unicode.Cf, unicode.Co, unicode.Cs)
}

// SpellOut writes invisible characters of a JSON text as \uXXXX. They can only stand inside strings, so the document stays
// the same. Characters below a space are layout, since the encoder has escaped those in strings.
func SpellOut(text []byte) []byte { return VisibleJSON(text, true) }

// VisibleJSON is SpellOut for the characters that Visible spells out. A pipe may end at a terminal too.
func VisibleJSON(text []byte, terminal bool) []byte {
	spell := func(r rune) bool { return r >= 0x7f && Hides(r, terminal) }
	if isPlainASCII(text) || !bytes.ContainsFunc(text, spell) {
		return text
	}
	var b bytes.Buffer
	for _, r := range string(text) {
		switch high, low := utf16.EncodeRune(r); {
		case !spell(r):
			b.WriteRune(r)
		case r > 0xFFFF:
			fmt.Fprintf(&b, `\u%04x\u%04x`, high, low)
		default:
			fmt.Fprintf(&b, `\u%04x`, r)
		}
	}
	return b.Bytes()
}

// isPlainASCII reports whether all bytes are below DEL. Every log line passes here, and decoding its runes costs as much as
// formatting it.
func isPlainASCII(text []byte) bool {
	for _, c := range text {
		if c >= 0x7f {
			return false
		}
	}
	return true
}
