package whole

import "slices"

// HoldsKey reports whether a text, as it was saved or typed, holds the recovery key of a public half.
func HoldsKey(text, public string) bool {
	publics, _ := PublicKeys(text) // a text without a key has none
	return slices.Contains(publics, public)
}
