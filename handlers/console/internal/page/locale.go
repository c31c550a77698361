package page

import (
	"strings"

	"comanda/handlers/acts"
)

// Locale is the language for the texts that package acts words.
func (l *Language) Locale() acts.Locale {
	return acts.Locale{Lang: l.Code, Amount: l.Amount, Number: l.Number}
}

// Amounts and numbers may have no-break spaces, which Visible would mark.
var plainSpaces = strings.NewReplacer("\u00a0", " ", "\u202f", " ")

// AsSentence makes a page's sentence of such a text. "" stays "".
func AsSentence(text string) string {
	if text == "" {
		return ""
	}
	return Capitalized(Visible(plainSpaces.Replace(text))) + "."
}
