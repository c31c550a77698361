package page

import (
	"fmt"
	"io/fs"
	"path"
	"strings"

	"comanda/handlers/acts/graph"
	"comanda/schema/translate"
	"comanda/store/views"
)

// catalogues are the words of one language.
type catalogues struct {
	local, timeline *translate.Catalogue
	graph           func(string) string
}

func (lib *Library) readCatalogues() map[string]catalogues {
	all := map[string]catalogues{}
	for _, code := range translate.Languages {
		local, err := translate.Load(lib.Words(), code)
		if err != nil {
			panic(fmt.Errorf("the words of the console: %w", err))
		}
		timeline, err := translate.Load(views.TimelineWords(), code)
		if err != nil {
			panic(fmt.Errorf("the words of timelines: %w", err))
		}
		labels, err := graph.Words(code)
		if err != nil {
			panic(err)
		}
		all[code] = catalogues{local, timeline, labels}
	}
	return all
}

// Words is the folders words of all topics as one, so a page can say a message of any topic.
func (lib *Library) Words() fs.FS { return unitedWords(lib.topics) }

// unitedWords has a topic's file words/en.json as words/TOPIC.en.json, and the shared files under their own names.
type unitedWords []*Topic

func (topics unitedWords) Open(name string) (fs.File, error) {
	owner, file, _ := strings.Cut(path.Base(name), ".")
	for _, t := range topics {
		if t != shared && t.Name == owner {
			return t.Files.Open("words/" + file)
		}
	}
	return shared.Files.Open(name)
}

// Glob implements fs.GlobFS.
func (topics unitedWords) Glob(pattern string) (matches []string, err error) {
	for _, t := range topics {
		for _, name := range t.glob("words/*") {
			if t != shared {
				name = "words/" + t.Name + "." + path.Base(name)
			}
			isMatch, err := path.Match(pattern, name)
			if err != nil {
				return nil, err
			}
			if isMatch {
				matches = append(matches, name)
			}
		}
	}
	return matches, nil
}
