package shop

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"comanda/schema/fold"
)

// IsPlain reports whether a text has no control characters, and a length within the bounds.
func IsPlain(text string, least, most int) bool {
	n := utf8.RuneCountInString(text)
	return least <= n && n <= most && utf8.ValidString(text) && !strings.ContainsFunc(text, unicode.IsControl)
}

// Fold is [fold.Name].
func Fold(text string) string { return fold.Name(text) }

// OnlyDigits reports whether a text is one or more decimal digits.
func OnlyDigits(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return r < '0' || r > '9' })
}

// WithoutZeros drops the zeros before another digit at the start of a text.
func WithoutZeros(s string) string {
	for len(s) > 1 && s[0] == '0' && OnlyDigits(s[1:2]) {
		s = s[1:]
	}
	return s
}

// Digits is a number as text.
func Digits(n int64) string { return strconv.FormatInt(n, 10) }

// Because is a detail as the end of a sentence, or "".
func Because(detail string) string {
	if detail == "" {
		return ""
	}
	return ": " + detail
}
