package cli

import (
	"embed"
	"sync"

	"comanda/handlers/settings"
	"comanda/schema/translate"
)

//go:embed words/*.json
var catalogues embed.FS

// Words has the server's messages for a terminal, in one language. The zero value speaks English.
type Words struct{ speaker *translate.Catalogue }

// english is the catalogue of the zero Words. It is embedded, and a test checks that it loads.
var english = sync.OnceValue(func() Words {
	w, err := Speak("en")
	if err != nil {
		panic(err)
	}
	return w
})

// Speak returns the words of a language, "en" or "es".
func Speak(lang string) (Words, error) {
	c, err := translate.Load(catalogues, lang)
	if err != nil {
		return Words{}, settings.Usage(err)
	}
	return Words{c}, nil
}

// Text is a message with its placeholders filled, each given by its name and its value.
func (w Words) Text(id string, filled ...any) string {
	if w.speaker == nil {
		w = english()
	}
	return w.speaker.Say(id, nil, filled...)
}
