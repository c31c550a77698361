package db

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// SameSQL reports whether two definitions differ at most in comments, white space and needless quotes. That is how those
// of a new file differ from those of a migrated one, which ALTER TABLE has rewritten.
func SameSQL(a, b string) bool {
	return a == b || slices.Equal(significantTokens(a), significantTokens(b))
}

func significantTokens(text string) []string {
	var tokens []string
	for text != "" {
		token, isBlank := firstToken(text)
		text = text[len(token):]
		if !isBlank {
			tokens = append(tokens, unquoteWord(token))
		}
	}
	return tokens
}

// unquoteWord removes the double quotes that ALTER TABLE … RENAME puts around a plain name.
func unquoteWord(token string) string {
	name := strings.Trim(token, `"`)
	if name != "" && prefixLength(name, isWordByte) == len(name) {
		return name
	}
	return token
}

// compactSQL removes comments and alignment. It keeps line breaks, so that `.schema` in sqlite3 stays legible.
func compactSQL(text string) string {
	var compact strings.Builder
	separator := ""
	for text != "" {
		token, isBlank := firstToken(text)
		text = text[len(token):]
		switch {
		case !isBlank:
			compact.WriteString(separator)
			compact.WriteString(token)
			separator = ""
		case strings.Contains(token, "\n"):
			separator = "\n "
		case separator == "":
			separator = " "
		}
	}
	return compact.String()
}

// firstToken returns the word, quoted text, comment, white space or single sign with which a nonempty text begins.
// Comments and white space are blank.
func firstToken(text string) (token string, isBlank bool) {
	switch first := text[0]; {
	case isSpaceByte(first):
		return text[:prefixLength(text, isSpaceByte)], true
	case isWordByte(first):
		return text[:prefixLength(text, isWordByte)], false
	case strings.HasPrefix(text, "--"):
		return delimited(text, "--", "\n"), true
	case strings.HasPrefix(text, "/*"):
		return delimited(text, "/*", "*/"), true
	case first == '\'' || first == '"': // a doubled quote inside makes two tokens, which does no harm here
		return delimited(text, text[:1], text[:1]), false
	}
	return text[:1], false
}

// delimited returns text from its opening delimiter through the closing one, or all of it if there is none.
func delimited(text, opening, closing string) string {
	_, after, _ := strings.Cut(text[len(opening):], closing)
	return text[:len(text)-len(after)]
}

func prefixLength(text string, belongs func(byte) bool) int {
	n := 0
	for n < len(text) && belongs(text[n]) {
		n++
	}
	return n
}

func isSpaceByte(c byte) bool { return c == ' ' || c == '\n' || c == '\t' || c == '\r' }

func isWordByte(c byte) bool {
	isLetter := ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || c >= utf8.RuneSelf
	isDigit := '0' <= c && c <= '9'
	return isLetter || isDigit || c == '_'
}
