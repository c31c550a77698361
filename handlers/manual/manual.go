// Package manual holds the manual, one topic a page, in English and Spanish. The console shows it at /manual, and
// `comanda help TOPIC` prints a page. contents.go groups the pages by reader, and glossary.md fixes their words.
//
// A guide is TOPIC.md, and its translation TOPIC.es.md. A reference page is reference-TOPIC.md, in English only. No page
// sends its reader to the source code.
//
// A page's first line is its title. Pages name each other by their files, as [Sign orders](orders.md#sign-orders), so that they
// can be read on GitHub too. A picture stands on a line of its own, and is pictures/TOPIC.LANG.png.
//
// TestManual types each page's sh and console blocks in their order, in one fresh directory, and compares the answers
// that a console block shows. These marks may follow a block's language:
//
//   - needs=root, needs=stick or needs=vendor says that the block can't run there, so it is only parsed. A vendor is
//     another maker's service or tool, such as a gateway, Docker or PostgreSQL.
//   - file=NAME says that the reader saves the block under that name.
//   - add-to=NAME says that the reader adds the block to the end of that file.
//
// TestKitGuides types node.md and python.md in the same way, with the packed kits and a PostgreSQL.
package manual

import (
	"embed"
	"io/fs"
	"path"
	"strings"
)

//go:embed *.md *.js *.yml pictures
var files embed.FS

// OnlyInEnglish tells a reader of Spanish that a page has no translation.
const OnlyInEnglish = "Esta página de referencia solo existe en inglés."

// Page is one topic in one language.
type Page struct {
	Topic string // "connect"
	Lang  string // "en" or "es"
	Title string
	Text  string // Markdown, the title included
}

// Find returns the page of a topic in lang, or in English for a language that the manual lacks.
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

// File returns a file that a page offers for download, such as alerts.yml.
func File(name string) (text []byte, found bool) {
	if path.Ext(name) == ".md" || strings.Contains(name, "/") {
		return nil, false
	}
	text, err := files.ReadFile(name)
	return text, err == nil
}

// Picture returns a page's picture, such as sell.en.png.
func Picture(name string) (png []byte, found bool) {
	if path.Ext(name) != ".png" {
		return nil, false
	}
	png, err := files.ReadFile("pictures/" + name)
	return png, err == nil
}
