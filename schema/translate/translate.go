// Package translate reads the texts that a package shows to people. They stand in its folder words, in go-i18n's JSON:
// en.json and es.json, and TOPIC.en.json and TOPIC.es.json where there are many. TestCataloguesAgree checks every such
// folder of the tree. Errors that an owner may meet are made by Errorf, and said in Spanish by In.
package translate

import (
	"fmt"
	"io/fs"
	"slices"

	"github.com/nicksnyder/go-i18n/v2/i18n"
	"golang.org/x/text/language"
)

// Languages are those that comanda speaks. The first is the default.
var Languages = []string{"en", "es"}

// Catalogue is the messages of one package in one language.
type Catalogue struct{ speaker *i18n.Localizer }

// Load reads the catalogue of a language from the folder words of files.
func Load(files fs.FS, lang string) (*Catalogue, error) {
	messages, err := read(files, lang)
	if err != nil {
		return nil, err
	}
	tag := language.Make(lang)
	bundle := i18n.NewBundle(tag)
	if err := bundle.AddMessages(tag, messages...); err != nil {
		return nil, fmt.Errorf("read the words of %q: %w", lang, err)
	}
	return &Catalogue{i18n.NewLocalizer(bundle, lang)}, nil
}

// Say fills a message in. pairs are the names and values of its placeholders. count chooses between its forms for one and
// for more, and may be nil. An id that the catalogue lacks is returned as it is.
func (c *Catalogue) Say(id string, count any, pairs ...any) string {
	values := map[string]any{}
	for i := 0; i+1 < len(pairs); i += 2 {
		values[fmt.Sprint(pairs[i])] = pairs[i+1]
	}
	text, err := c.speaker.Localize(&i18n.LocalizeConfig{MessageID: id, PluralCount: count, TemplateData: values})
	switch {
	case err == nil:
		return text
	case count != nil: // the message is the same for every number
		return c.Say(id, nil, pairs...)
	}
	return id
}

// Texts returns the messages of a language by their ids, as they are written.
func Texts(files fs.FS, lang string) (map[string]string, error) {
	messages, err := read(files, lang)
	texts := map[string]string{}
	for _, m := range messages {
		texts[m.ID] = m.Other
	}
	return texts, err
}

func read(files fs.FS, lang string) (all []*i18n.Message, err error) {
	if !slices.Contains(Languages, lang) {
		return nil, fmt.Errorf("comanda does not speak %q: take one of %q", lang, Languages)
	}
	topics, _ := fs.Glob(files, "words/*."+lang+".json") // only a malformed pattern fails
	for _, name := range append(topics, "words/"+lang+".json") {
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return nil, err
		}
		file, err := i18n.ParseMessageFileBytes(text, name, nil)
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", name, err)
		}
		all = append(all, file.Messages...)
	}
	return all, nil
}
