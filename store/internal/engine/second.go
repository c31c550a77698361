package engine

import (
	"regexp"
	"slices"
	"strings"
)

// SecondTexts are the exceptions to the rule that a statement serves both databases. They come in pairs: a statement, or a
// part of several, and then PostgreSQL's text of it. TestEveryStatementPrepares holds both.
type SecondTexts []string

var (
	indexHint = regexp.MustCompile(` (INDEXED BY \w+|NOT INDEXED)`)
	hexText   = regexp.MustCompile(`CAST\(X('[0-9A-F]+') AS TEXT\)`) // an id in a receipt's queries; the cast would give binary digits
)

// Rephraser returns the function that gives PostgreSQL's text of a statement, for Options.Rephrase.
func Rephraser(layers ...SecondTexts) func(text string) string {
	second := strings.NewReplacer(slices.Concat(layers...)...)
	return func(text string) string {
		text = hexText.ReplaceAllString(text, `convert_from(decode($1, 'hex'), 'UTF8')`)
		return indexHint.ReplaceAllString(second.Replace(text), "")
	}
}
