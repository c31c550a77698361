package postgres

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"strconv"
	"strings"
)

// Numbers stand in for a draft's sequence numbers, which are known only under the lock. They follow a random number of
// 19 digits, so they sort after all real ones, and no text of a user holds one. The server puts the real ones in their
// place, in numbers and in texts. They must not be hashed, and mean nothing after the commit.
type Numbers struct {
	Before int64 // stands for the last number that was taken before the draft
	Taken  int64
	digits string // that all of them begin with
}

// MostNumbers bounds Taken.
const MostNumbers = 999_999

const numberDigits = 19

func newNumbers() Numbers {
	var random [8]byte
	_, _ = rand.Read(random[:]) // it never fails
	head := 4e12 + int64(binary.BigEndian.Uint64(random[:])%4e12)
	return Numbers{Before: head * (MostNumbers + 1), digits: strconv.FormatInt(head, 10)}
}

// How an argument goes to the server.
const (
	asItIs    = '-'
	asNumber  = 'n' // to be added to the last committed number
	asPieces  = 't' // a JSON array of texts and such numbers
	asNothing = '!' // it can't be sent
)

// place returns an argument for a batch in which other drafts take so many numbers first.
func (n Numbers) place(arg any, others int64) (_ any, how byte) {
	switch v := arg.(type) {
	case int64:
		if n.holds(v) {
			return v - n.Before + others, asNumber
		}
	case []byte:
		if strings.Contains(string(v), n.digits) {
			return arg, asNothing
		}
	case string:
		if strings.Contains(v, n.digits) {
			pieces, _ := json.Marshal(n.pieces(Storable(v), others)) // texts and numbers always can be
			return string(pieces), asPieces
		}
	}
	return arg, asItIs
}

func (n Numbers) holds(number int64) bool { return number >= n.Before && number <= n.Before+n.Taken }

func (n Numbers) pieces(text string, others int64) (all []any) {
	for from := 0; ; {
		i := strings.Index(text[from:], n.digits)
		if i += from; i < from || i+numberDigits > len(text) {
			return append(all, text)
		}
		if number, err := strconv.ParseInt(text[i:i+numberDigits], 10, 64); err == nil && n.holds(number) {
			all, text, from = append(all, text[:i], number-n.Before+others), text[i+numberDigits:], 0
		} else {
			from = i + 1
		}
	}
}
