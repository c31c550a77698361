package order

import (
	"strings"
	"testing"
)

// An amount as people type it is refused with the name of the mistake.
func TestSlipsAreNamed(t *testing.T) {
	for amount, want := range map[string]string{
		`2,154.00`: "a comma in a number", `21,54`: "a comma in a number", `"2,154.00"`: "a comma in it", `"2.154,00"`: "a comma in it",
		`$2154`: "a currency sign", `2154€`: "a currency sign", `"$2154"`: "a currency sign", `"₡5"`: "a currency sign",
		`“2154”`: "a typographic quote", `"«5»"`: "typographic quotes",
	} {
		if _, err := Decode([]byte(with("amount", amount))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", amount, err, want)
		}
	}
}
