package prove

import (
	"cmp"
	"embed"
	"strings"
	"sync"

	"comanda/e2e/internal/crash"
	"comanda/schema/translate"
)

//go:embed words/*.json
var catalogues embed.FS

// message is the id of a text in the catalogues (TestCataloguesAgree, TestEveryMessageExists).
type message string

// words says messages in one language. The zero value speaks English.
type words struct{ speaker *translate.Catalogue }

// english backs the zero words. Its catalogue is embedded and tested, so loading it can't fail at run time.
var english = sync.OnceValue(func() words {
	w, err := speak(translate.Languages[0])
	if err != nil {
		panic(err)
	}
	return w
})

// speak returns the words of a language; SQL, keys, ids and statuses are the same in each, and so are errors.
func speak(lang string) (words, error) {
	c, err := translate.Load(catalogues, cmp.Or(lang, translate.Languages[0]))
	return words{c}, err
}

// text is a message with its placeholders filled, each given by its name and its value.
func (w words) text(id message, filled ...any) string { return w.localize(id, nil, filled) }

// count is a message that has a form for one and a form for more; {{.N}} in it is n.
func (w words) count(id message, n int, filled ...any) string {
	return w.localize(id, n, append(filled, "N", n))
}

func (w words) localize(id message, plural any, filled []any) string {
	if w.speaker == nil {
		w = english()
	}
	text := w.speaker.Say(string(id), plural, filled...)
	return strings.ReplaceAll(text, "SIGKILL", crash.KillName) // the catalogues use Unix's name
}
