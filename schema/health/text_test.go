package health

import (
	"regexp"
	"testing"

	"comanda/schema/translate"
)

func TestTextsAreFilledInLikeTemplates(t *testing.T) {
	for lang, all := range parsedTexts() {
		catalogue, err := translate.Load(words, lang)
		if err != nil {
			t.Fatal(err)
		}
		for id, text := range all {
			for _, value := range []any{"x", int64(0)} {
				values := map[string]any{}
				var pairs []any
				for _, name := range regexp.MustCompile(`[A-Z]\w*`).FindAllString(text.String(), -1) {
					values[name] = value
					pairs = append(pairs, name, value)
				}
				got, want := fill(text, values), catalogue.Say(id, nil, pairs...)
				if got != want {
					t.Errorf("%s in %s: %q, want %q", id, lang, got, want)
				}
			}
		}
	}
}
