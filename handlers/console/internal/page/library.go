package page

import (
	"embed"
	"fmt"
	"html/template"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"time"
)

// Topic is the files of one part of the console.
type Topic struct {
	Name string
	// Files has the folders templates, words and static. A template whose name ends in "parts.html" is no page: its
	// definitions serve all pages of the topic.
	Files fs.FS
	// Imports are the topics whose parts and functions its templates use too.
	Imports []*Topic
	// Funcs returns further functions for its templates. It may be nil.
	Funcs func(*Language) template.FuncMap
}

//go:embed templates words static
var ownFiles embed.FS

// shared is imported by every topic.
var shared = &Topic{Name: "page", Files: ownFiles, Funcs: (*Language).funcs}

// Library is the templates, texts and static files of all topics. It reads each on first use, and keeps it for all consoles
// of the process, since a console is built anew whenever the settings change.
type Library struct {
	topics     []*Topic
	catalogues func() map[string]catalogues // by language code
	assets     func() map[string]asset      // by name

	mu        sync.Mutex
	zone      *time.Location
	languages map[string]*Language // of that zone
}

// NewLibrary reads nothing yet.
func NewLibrary(topics ...*Topic) *Library {
	lib := &Library{topics: append([]*Topic{shared}, topics...)}
	lib.catalogues = sync.OnceValue(lib.readCatalogues)
	lib.assets = sync.OnceValue(lib.readAssets)
	return lib
}

// LanguagesIn returns the languages by code and by region. It keeps those of the last zone, since their parsed templates
// are most of the cost of a new console.
func (lib *Library) LanguagesIn(zone *time.Location) map[string]*Language {
	lib.mu.Lock()
	defer lib.mu.Unlock()
	if lib.zone != zone {
		lib.languages = lib.ReadLanguages(zone)
		lib.zone = zone
	}
	return lib.languages
}

// PageNames lists the templates that are pages.
func (lib *Library) PageNames() (names []string) {
	for _, t := range lib.topics {
		names = append(names, t.pageNames()...)
	}
	return names
}

func (t *Topic) glob(pattern string) []string {
	files, _ := fs.Glob(t.Files, pattern) // only a malformed pattern fails
	return files
}

func (t *Topic) read(name string) []byte {
	content, err := fs.ReadFile(t.Files, name)
	if err != nil {
		panic(fmt.Errorf("an embedded file of the console: %w", err))
	}
	return content
}

func (t *Topic) pageNames() (names []string) {
	for _, file := range t.glob("templates/*.html") {
		name := strings.TrimSuffix(path.Base(file), ".html")
		if name != "layout" && !strings.HasSuffix(name, "parts") {
			names = append(names, name)
		}
	}
	return names
}

// withImports lists a topic after all that it imports, directly or not.
func (t *Topic) withImports() []*Topic {
	all := []*Topic{shared}
	for _, imported := range t.Imports {
		for _, other := range imported.withImports() {
			if !slices.Contains(all, other) {
				all = append(all, other)
			}
		}
	}
	if t == shared {
		return all
	}
	return append(all, t)
}

// pagesIn sets up each template to be parsed on first use. Parsing all would take a third of a fresh server's memory and
// start time, and most are never shown.
func (lib *Library) pagesIn(l *Language) map[string]func() *template.Template {
	pages := map[string]func() *template.Template{}
	for _, t := range lib.topics {
		parts := sync.OnceValue(func() *template.Template { return lib.parseParts(t, l) })
		for _, name := range t.pageNames() {
			pages[name] = sync.OnceValue(func() *template.Template {
				return template.Must(template.Must(parts().Clone()).ParseFS(t.Files, "templates/"+name+".html"))
			})
		}
	}
	return pages
}

// parseParts parses the layout, and the parts that a topic's pages may use.
func (lib *Library) parseParts(topic *Topic, l *Language) *template.Template {
	topics := topic.withImports()
	funcs := template.FuncMap{
		"static": func(name string) string { return lib.assets()[name].path },
		"module": func(name string) string { return lib.assets()[name].modulePath },
	}
	maps.Copy(funcs, l.partFuncs())
	for _, t := range topics {
		if t.Funcs != nil {
			maps.Copy(funcs, t.Funcs(l))
		}
	}
	parsed := template.Must(template.New("").Funcs(funcs).ParseFS(ownFiles, "templates/layout.html"))
	for _, t := range topics {
		for _, file := range t.glob("templates/*parts.html") {
			template.Must(parsed.New(t.Name + "/" + file).Parse(string(t.read(file))))
		}
	}
	return parsed
}
