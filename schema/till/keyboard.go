package till

import (
	"slices"
	"strings"
)

// A scanner presses the keys of the layout that it was set to, mostly that of the United States. A computer with another
// layout makes other characters of them. In each pair, arrived has what the computer makes of the characters in meant.
var keyboards = []struct{ arrived, meant string }{
	{`à&é"'(-è_ç)`, `0123456789-`}, // French
	{`à&é"'(§è!ç)`, `0123456789-`}, // Belgian
	{`é+ěščřžýáí=`, `0123456789-`}, // Czech
	{`é+ľščťžýáí=`, `0123456789-`}, // Slovak
	{`ö`, `0`},                     // Hungarian
	{`'?-_ñÑ`, `-_/?;:`},           // Spanish and Latin American
	{`ß?-_yzYZ`, `-_/?zyZY`},       // German
	{`/?&`, `-_/`},                 // a scanner that is set to one of those, at a computer that is not
}

// Retyped gives the codes that a scanner may have meant by a text, if it and the computer have different keyboard layouts.
func Retyped(text string) (meant []string) {
	for _, k := range keyboards {
		arrived, keys := []rune(k.arrived), []rune(k.meant)
		code := strings.Map(func(r rune) rune {
			if i := slices.Index(arrived, r); i >= 0 {
				return keys[i]
			}
			return r
		}, text)
		if code != text && !slices.Contains(meant, code) {
			meant = append(meant, code)
		}
	}
	return meant
}

// IsBarcode reports whether a text is a whole EAN or UPC with its check digit.
func IsBarcode(text string) bool {
	if !allDigits(text) {
		return false
	}
	if len(text) == 8 {
		_, isShort := upcA(text)
		return isShort || checks(text)
	}
	return len(text) >= 12 && len(text) <= 14 && checks(text)
}
