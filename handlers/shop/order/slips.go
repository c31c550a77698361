package order

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// TypographicQuotes are the quotes that word processors and chats put in place of plain ones.
const TypographicQuotes = "“”„‟‘’«»"

// amountSlip names a common mistake in a typed amount, as the end of a sentence; "" for any other.
func amountSlip(typed string) string {
	switch {
	case strings.ContainsAny(typed, TypographicQuotes):
		return "; it has typographic quotes in it: leave them out"
	case strings.ContainsFunc(typed, isCurrencySign):
		return "; it has a currency sign in it: write the number alone"
	case strings.Contains(typed, ","):
		return "; it has a comma in it: write a point before the cents, and nothing between the thousands"
	}
	return ""
}

func isCurrencySign(r rune) bool { return unicode.Is(unicode.Sc, r) }

var commaInNumber = regexp.MustCompile(`^\d,\d`)

// slip names a common mistake at the scanner's offset, as the end of a sentence; "" for any other.
func (s *scanner) slip() string {
	switch r, _ := utf8.DecodeRuneInString(s.src[min(s.pos, len(s.src)):]); {
	case strings.ContainsRune(TypographicQuotes, r):
		return `, a typographic quote: JSON takes only the plain "`
	case isCurrencySign(r):
		return ", a currency sign: write the number alone"
	case s.pos >= 2 && s.pos < len(s.src) && commaInNumber.MatchString(s.src[s.pos-2:]):
		return " after a comma in a number: write it like 2154.00"
	}
	return ""
}
