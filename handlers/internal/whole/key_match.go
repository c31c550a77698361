package whole

import "filippo.io/age"

// HoldsKey reports whether a text, as it was saved or typed, holds the recovery key of a public half.
func HoldsKey(text, public string) bool {
	keys, _ := readKeys(text) // a text without a key has none
	for _, key := range keys {
		id, ok := key.(*age.X25519Identity)
		if ok && id.Recipient().String() == public {
			return true
		}
	}
	return false
}
