package console

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

// A sentence is text, so an element among its arguments would be printed with its tags.
func TestNoMarkupInSentences(t *testing.T) {
	markup := regexp.MustCompile(`\{\{t [^}]*\((when|minute|date|clock|moment|said) `)
	names, _ := filepath.Glob("internal/*/templates/*.html")
	if len(names) == 0 {
		t.Fatal("no templates")
	}
	for _, name := range names {
		if text, err := os.ReadFile(name); err != nil || markup.Match(text) {
			t.Errorf("%s: %s (%v)", name, markup.Find(text), err)
		}
	}
}

// decisions are the functions with which a template would decide or compute, in place of showing its view.
var decisions = []string{"eq", "ne", "lt", "le", "gt", "ge", "and", "or", "len", "index", "slice", "call", "print", "printf"}

func TestTemplatesOnlyShow(t *testing.T) {
	t.Parallel()
	const longestLine = 120
	action := regexp.MustCompile(`(?s){{.*?}}`)
	noCode := regexp.MustCompile(`(?s)"[^"]*"|/\*.*?\*/|[.$]\w+`)
	names, _ := filepath.Glob("internal/*/templates/*.html")
	if len(names) == 0 {
		t.Fatal("no templates")
	}
	for _, name := range names {
		text := readFile(t, name)
		for i, line := range strings.Split(text, "\n") {
			if utf8.RuneCountInString(line) > longestLine {
				t.Errorf("%s:%d is longer than %d characters", name, i+1, longestLine)
			}
		}
		for _, code := range action.FindAllString(text, -1) {
			words := strings.FieldsFunc(noCode.ReplaceAllString(code, " "), func(r rune) bool { return !unicode.IsLetter(r) })
			if slices.ContainsFunc(words, func(word string) bool { return slices.Contains(decisions, word) }) {
				t.Errorf("%s decides in %s: let the page's view say it", name, code)
			}
		}
	}
}
