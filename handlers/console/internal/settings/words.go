package settings

import (
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/source"
	"comanda/schema/translate"
)

// refusalLines are the lines below a refusal of settings. why says them in the visitor's language, and may be nil.
func refusalLines(l *page.Language, english []string, why error) (lines []string) {
	if why != nil {
		english = translate.Lines(why, l.Code)
	}
	for _, line := range english {
		lines = append(lines, page.Visible(line))
	}
	return lines
}

// refusalSentences marks the lines that have stayed English.
func refusalSentences(l *page.Language, english []string, why error) (all []page.Sentence) {
	for _, line := range refusalLines(l, english, why) {
		if slices.Contains(english, line) {
			all = append(all, page.Sentence{Said: line})
		} else {
			all = append(all, page.Sentence{Text: line})
		}
	}
	return all
}

// aboutSentence is a preset's own words.
func aboutSentence(l *page.Language, english string) page.Sentence {
	return refusalSentences(l, []string{english}, translate.Errorf("%s", translate.Phrase(english)))[0]
}

// WhereWords are the ids of the words that may say where a vendor shows a field's value: for this kind of table, or for any.
func WhereWords(kind, preset, key string) []string {
	vendor, _, _ := strings.Cut(source.PresetName(preset), "-") // shopify-tag
	return []string{"where." + vendor + "." + key + "." + kind, "where." + vendor + "." + key}
}

// WhereText is the first of the words that the catalogue has, or "".
func WhereText(l *page.Language, ids []string) string {
	for _, id := range ids {
		if said := l.SayOr(id, ""); said != "" {
			return said
		}
	}
	return ""
}
