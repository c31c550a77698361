package page

import "comanda/handlers/acts"

// Locale is the language for the texts that package acts words.
func (l *Language) Locale() acts.Locale {
	return acts.Locale{Lang: l.Code, Amount: l.Amount, Number: l.Number}
}

// AsSentence makes a page's sentence of such a text. "" stays "".
func AsSentence(text string) string {
	if text == "" {
		return ""
	}
	return Capitalized(Visible(text)) + "."
}
