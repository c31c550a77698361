package views

import (
	"embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"comanda/schema/translate"
)

// The folder words is the catalogue of timelines. en.json and es.json have a sentence for each Moment.Phrase, as a page
// shows it. An entry such as Teller.shop has the words for one value of a name. text.json has the few texts that commands
// and the API word otherwise than a page.
//
//go:embed words/*.json
var words embed.FS

// TimelineWords is the catalogue of timelines, for translate.Load.
func TimelineWords() fs.FS { return words }

var englishWords = sync.OnceValue(func() map[string]string {
	all, err := readEnglish()
	if err != nil {
		panic(err) // of the build: the package's tests meet it
	}
	return all
})

// readEnglish returns the entries as a Moment's Text has them, which begins with a small letter.
func readEnglish() (map[string]string, error) {
	all, err := translate.Texts(words, "en")
	if err != nil {
		return nil, err
	}
	for id, entry := range all {
		first, size := utf8.DecodeRuneInString(entry)
		all[id] = string(unicode.ToLower(first)) + entry[size:]
	}
	texts, err := words.ReadFile("words/text.json")
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(texts, &all)
	return all, err
}

// english fills an entry in with pairs of names and values, and is "" if the catalogue lacks the entry. It runs no
// template, since a prune tells the story of every old order.
func english(id string, names ...any) string {
	var text strings.Builder
	rest := englishWords()[id]
	for rest != "" {
		before, hole, found := strings.Cut(rest, "{{.")
		text.WriteString(before)
		if !found {
			break
		}
		name, after, _ := strings.Cut(hole, "}}")
		text.WriteString(englishValue(name, names))
		rest = after
	}
	return text.String()
}

func englishValue(name string, names []any) string {
	for i := 0; i+1 < len(names); i += 2 {
		if names[i] != name {
			continue
		}
		value := fmt.Sprint(names[i+1])
		if said, has := englishWords()[name+"."+value]; has {
			return said
		}
		return value
	}
	return ""
}
