package outbox

import (
	"crypto/sha256"
	"fmt"
	"regexp"
)

// A plain INSERT may give a ticket an aggregate, a key or a type of any length, so lists shorten such texts.

const (
	// longestListed is in bytes. It holds every id that the API and Add take, also as a key on the wire.
	longestListed = 4096
	// shortenedTo is in characters.
	shortenedTo = 64
)

// Shortened returns a text as a list shows it. One of more than 4 KiB becomes its beginning, its size and a digest. The
// digest keeps two texts apart that begin alike.
func Shortened(text string) string {
	if len(text) <= longestListed {
		return text
	}
	digest := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%.*s… (shortened from %d bytes, %x)", shortenedTo, text, len(text), digest[:8])
}

var shortenedEnd = regexp.MustCompile(`… \(shortened from \d+ bytes, [0-9a-f]{16}\)$`)

// IsShortened reports whether a text is one that Shortened has cut. It names nothing, so no act or link may use it.
func IsShortened(text string) bool { return shortenedEnd.MatchString(text) }

// ShortenedArgs is Shortened for each argument of a cause.
func ShortenedArgs(a Args) Args {
	if len(a) <= longestListed {
		return a
	}
	return a.Hiding(Shortened)
}

// ScanListed is ScanBrief for a ticket that is only shown, since it also shortens the long texts. That happens after the scan,
// which can veil a secret address only while it is whole.
func ScanListed(scan func(...any) error, t *Ticket) error {
	err := ScanBrief(scan, t)
	for _, text := range []*string{&t.AggregateID, &t.EffectType, &t.Key, &t.Detail, t.WireKey, t.ClaimToken, t.LeaseHolder} {
		if text != nil && len(*text) > longestListed {
			*text = Shortened(*text)
			t.Shortened = true
		}
	}
	t.Cause.Args = ShortenedArgs(t.Cause.Args)
	return err
}
