package mapping

import (
	"fmt"
	"regexp"
	"unicode/utf8"

	"github.com/itchyny/gojq"
)

// Messages outlive the bodies they are about, which hold names and addresses: so they show numbers, times and short
// codes, and of everything else only what kind of value it is.

// harmless are the texts that a message may show.
var harmless = regexp.MustCompile(`^(?:[A-Za-z0-9]{0,3}|[-+0-9.,:TZeE ]{1,40})$`)

// found describes a value in a message: the number 1.5, a text of 12 characters.
func found(v any) string {
	switch v := v.(type) {
	case nil:
		return "null"
	case bool:
		return fmt.Sprint(v)
	case string:
		if harmless.MatchString(v) {
			return fmt.Sprintf("the text %q", v)
		}
		return fmt.Sprintf("a text of %d characters", utf8.RuneCountInString(v))
	case []any:
		return fmt.Sprintf("an array of %d", len(v))
	case map[string]any:
		return fmt.Sprintf("an object with %d fields", len(v))
	}
	return "the number " + gojq.Preview(v)
}

// named shows a field's name in a message, unless it may be a value of the body that became a name.
func named(field string) string {
	if word.MatchString(field) {
		return fmt.Sprintf("%q", field)
	}
	return "(" + found(field) + ")"
}

var word = regexp.MustCompile(`^[A-Za-z0-9_]{1,40}$`)

// shown are the values that jq puts into its own messages, with the brackets around them.
var shown = regexp.MustCompile(` ?\((?:"(?:[^"\\]|\\.)*"|\{.*\}|\[.*\])\)|"(?:[^"\\]|\\.)*"`)

// withoutValues is jq's message without texts, arrays and objects of the body: "cannot iterate over: object".
func withoutValues(message string) string { return shown.ReplaceAllString(message, "") }
