package views

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"comanda/schema/till"
	"comanda/store/outbox"
)

// Cause is why tickets are dead or in review: those of one effect type and cause, whose arguments differ in nothing but
// numbers and ids.
type Cause struct {
	OpenTicket                     // the newest
	EffectState outbox.EffectState // of the newest one's effect
	Tickets     []OpenTicket       // newest first
}

// Causes groups StuckTickets by why they are stuck, and returns the causes with the most tickets first.
func (tx *Tx) Causes(limit int) ([]Cause, error) {
	stuck, err := tx.StuckTickets()
	if err != nil {
		return nil, err
	}
	all := byCause(stuck)
	slices.SortFunc(all, func(a, b Cause) int {
		return cmp.Or(cmp.Compare(len(b.Tickets), len(a.Tickets)), cmp.Compare(b.ID, a.ID))
	})
	all = all[:min(max(limit, 0), len(all))]
	return all, tx.sql.ForAll(len(all), func(i int) error {
		t, err := tx.LightTicket(all[i].ID)
		if err == nil {
			all[i].EffectState, err = tx.EffectState(t)
		}
		return err
	})
}

// Key names the cause in an address. It stays the same while tickets come and go.
func (c Cause) Key() string {
	sum := sha256.Sum256(fmt.Append(nil, c.alike()))
	return hex.EncodeToString(sum[:8])
}

// alike is the part of a ticket that all tickets of its cause share.
func (t OpenTicket) alike() OpenTicket {
	var sale string // a sale at the till needs other advice
	if _, is := till.NumberOf(t.OrderID); is {
		sale = till.OrderPrefix
	}
	return OpenTicket{OrderID: sale, Status: t.Status, EffectType: t.EffectType, Detail: commonWords(t.Reason()), InDoubt: t.InDoubt, Happened: t.Happened, TakenBack: t.TakenBack,
		Asked: t.Asked, stopped: t.stopped, cause: outbox.Cause{Code: t.cause.Code}}
}

// commonWords is what tells two tickets of one cause apart, such as a target's answer. Where there are no arguments to
// hold that, the sentence does.
func commonWords(why outbox.Reason) string {
	if why.OnlyInDetail() {
		return common(why.Detail)
	}
	var words strings.Builder
	args := why.Cause.Args.All()
	for _, name := range slices.Sorted(maps.Keys(args)) {
		words.WriteString(name + "=" + common(args[name]))
	}
	return words.String()
}

func byCause(tickets []OpenTicket) (all []Cause) {
	index := map[OpenTicket]int{}
	for _, t := range tickets {
		key := t.alike()
		i, known := index[key]
		if !known {
			i, index[key] = len(all), len(all)
			all = append(all, Cause{OpenTicket: t})
		}
		all[i].Tickets = append(all[i].Tickets, t)
	}
	return all
}

// commonLength is how many bytes of a text's words tell its cause.
const commonLength = 300

// common is a text's words without those that tell one ticket from another. A word with a digit is a number or an id.
// An HTTP status is still told by its text: "Unprocessable Entity" and "Not Found" are two causes.
func common(text string) string {
	between := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("_%./-", r)
	}
	words := make([]byte, 0, commonLength)
	for word := range strings.FieldsFuncSeq(text, between) {
		if len(words) >= commonLength {
			break
		}
		if !strings.ContainsFunc(word, unicode.IsDigit) {
			words = append(append(words, word...), ' ')
		}
	}
	return string(words)
}
