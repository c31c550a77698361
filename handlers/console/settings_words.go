package console

import (
	"slices"
	"strings"

	"comanda/schema/translate"
)

// refusalLines are the lines below a refusal of settings. why says them in the visitor's language, and may be nil.
func (l *language) refusalLines(english []string, why error) (lines []string) {
	if why != nil {
		english = translate.Lines(why, l.code)
	}
	for _, line := range english {
		lines = append(lines, visible(line))
	}
	return lines
}

// refusalSentences marks the lines that have stayed English.
func (l *language) refusalSentences(english []string, why error) (all []sentence) {
	for _, line := range l.refusalLines(english, why) {
		if slices.Contains(english, line) {
			all = append(all, sentence{Said: line})
		} else {
			all = append(all, sentence{Text: line})
		}
	}
	return all
}

// about is a preset's own words.
func (l *language) about(english string) sentence {
	return l.refusalSentences([]string{english}, translate.Errorf("%s", translate.Phrase(english)))[0]
}

// Whole gives a preset's phrase a capital and a stop, so that it can stand alone. The name comanda keeps its small letter.
func (s sentence) Whole() sentence {
	whole := func(phrase string) string {
		if phrase == "" {
			return ""
		}
		if !strings.HasPrefix(phrase, "comanda") {
			phrase = capitalized(phrase)
		}
		return strings.TrimSuffix(phrase, ".") + "."
	}
	s.Text, s.Said = whole(s.Text), whole(s.Said)
	return s
}

// whereWords are the ids of the words that may say where a vendor shows a field's value: for this kind of table, or for any.
func whereWords(kind, preset, key string) []string {
	vendor, _, _ := strings.Cut(preset, "@")
	vendor, _, _ = strings.Cut(vendor, "-") // shopify-tag
	return []string{"where." + vendor + "." + key + "." + kind, "where." + vendor + "." + key}
}

// where is the first of the words that the catalogue has, or "".
func (l *language) where(ids []string) string {
	for _, id := range ids {
		if said := l.sayOr(id, ""); said != "" {
			return said
		}
	}
	return ""
}
