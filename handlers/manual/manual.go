// Package manual holds the manual, one topic a page, in English and Spanish. The console shows it at /manual, and
// `comanda help TOPIC` prints a page. contents.go groups the pages by reader, and glossary.md fixes their words.
//
// A page is TOPIC.md, its translation TOPIC.es.md. Its first line is its title. Pages name each other by their files, as
// [A way in](connect.md#a-way-in-for-webhooks), so that they can be read on GitHub too.
package manual

import (
	"embed"
	"io/fs"
	"strings"
)

//go:embed *.md till.js
var files embed.FS

// OnlyInEnglish tells a reader of Spanish that a page has no translation.
const OnlyInEnglish = "Esta página de referencia solo existe en inglés."

// Page is one topic in one language.
type Page struct {
	Topic string // "connect"
	Lang  string // "en" or "es"; "en" too where a translation was wanted and there is none
	Title string
	Text  string // Markdown, the title included
}

// Find returns the page of a topic in lang, or in English if it has no translation.
func Find(topic, lang string) (p Page, found bool) {
	if strings.Contains(topic, ".") {
		return p, false
	}
	text, err := files.ReadFile(topic + "." + lang + ".md")
	if err != nil {
		lang = "en"
		text, err = files.ReadFile(topic + ".md")
	}
	if err != nil {
		return p, false
	}
	title, _, _ := strings.Cut(strings.TrimPrefix(string(text), "# "), "\n")
	return Page{Topic: topic, Lang: lang, Title: title, Text: string(text)}, true
}

// Pages returns all pages, sorted by topic.
func Pages(lang string) (all []Page) {
	names, _ := fs.Glob(files, "*.md") // only a malformed pattern fails
	for _, name := range names {
		if p, found := Find(strings.TrimSuffix(name, ".md"), lang); found {
			all = append(all, p)
		}
	}
	return all
}

// Script is till.js, which a till's own page loads.
func Script() []byte {
	text, _ := files.ReadFile("till.js") // it is part of the program
	return text
}
