// Package fold gives the forms in which the names of customers and articles are kept and compared.
package fold

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// Name returns a text without letter case, accents, invisible characters and extra
// spaces. " Doña  LUPE" becomes "dona lupe". Folded texts are stored, so the result for a text must never change.
func Name(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII }) {
		text = strings.Map(func(r rune) rune {
			if (r >= 0x300 && r <= 0x36F) || unicode.Is(unicode.Cf, r) { // the marks of other scripts are letters, not accents
				return -1
			}
			return r
		}, cases.Fold().String(norm.NFKD.String(text)))
	}
	return strings.Join(strings.Fields(strings.ToLower(text)), " ")
}

// Seen is a text without formatting characters, of which some turn the text after them around. It keeps the joiners inside
// a word, which some scripts and emoji need.
func Seen(text string) string {
	const joiners = "\u200c\u200d"
	if !utf8.ValidString(text) {
		return text
	}
	return strings.Trim(strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Cf, r) && !strings.ContainsRune(joiners, r) {
			return -1
		}
		return r
	}, text), joiners)
}
