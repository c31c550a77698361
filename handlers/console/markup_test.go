package console

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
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
