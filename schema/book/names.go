package book

import (
	"cmp"
	"slices"
	"strings"
)

// nameKind is who gave a name.
type nameKind int

const (
	ourKey nameKind = iota
	gatewaysID
	shopsID
	actsID
	simulatedReturn
)

// name is an id by which movements are one refund.
type name struct {
	kind nameKind
	text string
}

// mostNames is how many names a movement can have.
const mostNames = 4

// names adds those of a movement to a list. A person's reference is none, since it may be any text: see nameNotes.
func (m Movement) names(all []name) []name {
	if m.isForShop() {
		all = append(all, name{ourKey, m.Key})
	}
	if m.Teller == Person {
		return append(all, name{actsID, m.OwnID})
	}
	if m.Way == Simulated {
		return append(all, name{simulatedReturn, m.Pays})
	}
	for _, n := range []name{{ourKey, m.Key}, {gatewaysID, m.GatewayID}, {shopsID, m.OwnID}} {
		if n.text != "" {
			all = append(all, n)
		}
	}
	if m.Teller == Comanda && m.GatewayID != "" { // a refund through a shop is answered with the shop's id
		all = append(all, name{shopsID, m.GatewayID})
	}
	return all
}

// groupByName holds the rule that reports which share a name are one refund. Our send of 300 is answered with re_1, the
// gateway's webhook tells of re_1, and so does the shop's record 51: 300 have gone back, not 900.
//
// Ours come first, so that an id belongs to the first key that was answered with it.
func (w *work) groupByName() {
	named := map[name]*entry{}
	w.entries = make([]*entry, 0, len(w.Movements))
	for _, ours := range []bool{true, false} {
		for i, m := range w.Movements {
			goesBack := m.Kind == Refunded || m.Kind == Chargeback
			if goesBack && (m.Teller == Comanda) == ours {
				w.file(i, named)
			}
		}
	}
	w.entries = w.live()
	for _, e := range w.entries {
		w.describe(e)
	}
	slices.SortFunc(w.entries, byID)
}

// file adds the movement at an index to the entry that has one of its names, or to a new one. If it has the names of two entries, they
// become one.
func (w *work) file(i int, named map[name]*entry) {
	m := w.Movements[i]
	var e *entry
	names := m.names(make([]name, 0, mostNames))
	for _, n := range names {
		other := named[n].last()
		if other == nil || other == e || other.excludes(m) {
			continue
		}
		if e == nil {
			e = other
		} else if !slices.ContainsFunc(other.Movements, e.excludes) {
			e.key = cmp.Or(e.key, other.key)
			e.Movements = append(e.Movements, other.Movements...)
			other.host = e
		}
	}
	if e == nil {
		e = &entry{}
		e.Movements = slices.Clip(w.Movements[i : i+1]) // most refunds have one report, which needs no copy
		w.entries = append(w.entries, e)
	} else {
		e.Movements = append(e.Movements, m)
	}
	if m.Teller != Person {
		e.key = cmp.Or(e.key, m.Key)
	}
	for _, n := range names {
		if named[n] == nil {
			named[n] = e
		}
	}
}

// excludes holds the rule that each key of ours, and each id of a gateway, is a refund of its own. If two keys for 200 are
// answered with one id, as mock servers do, 400 have gone back. So they have if a gateway forgets a key and makes re_1 and
// re_2 under it.
func (e *entry) excludes(m Movement) bool {
	if e.key != "" && m.Key != "" && e.key != m.Key {
		return true
	}
	if m.Teller != Gateway || m.GatewayID == "" {
		return false
	}
	return slices.ContainsFunc(e.Movements, func(known Movement) bool {
		if known.Teller == Comanda { // its answer may have a shop's id, which names the same refund
			return twoIDs(known.GatewayID, m.GatewayID)
		}
		return known.Teller == Gateway && known.GatewayID != "" && known.GatewayID != m.GatewayID
	})
}

// nameNotes holds the rule that a person's note with an id is that refund. A note of 600 with the reference re_7 and the
// gateway's re_7 are 600. A note without such a reference may have the key of the send in doubt that it settles.
func (w *work) nameNotes() {
	for _, note := range w.entries {
		if !note.onlyBy(Person) || note.Struck {
			continue
		}
		named := w.namedBy(note)
		if named == nil {
			continue
		}
		note.host = named
		named.Movements = append(named.Movements, note.Movements...)
		w.describe(named)
	}
}

// namedBy returns the refund that a note names, or nil. One that had failed before the note is not what the person means.
func (w *work) namedBy(note *entry) *entry {
	said := note.Movements[0]
	hasReference := func(m Movement) bool {
		return m.Teller != Person && (m.GatewayID == said.GatewayID || m.OwnID == said.GatewayID)
	}
	candidates := where(w.entries, func(e *entry) bool { return e.host == nil && w.stoodAt(e, note) })
	for _, e := range candidates {
		if said.GatewayID != "" && slices.ContainsFunc(e.Movements, hasReference) {
			return e
		}
	}
	for _, e := range candidates {
		if said.Key != "" && e.key == said.Key {
			return e
		}
	}
	return nil
}

// dropEchoedDisputes leaves out a shop's word that an order is disputed, if the gateway tells of the dispute itself. The
// shop puts the whole order of 1,000 on hold, and only the gateway knows that 400 are disputed.
func (w *work) dropEchoedDisputes() {
	atGateway := where(w.entries, func(e *entry) bool { return e.Kind == Chargeback && e.toldBy(Gateway) })
	w.entries = slices.DeleteFunc(w.entries, func(e *entry) bool {
		if e.Kind != Chargeback || !e.onlyBy(Shop) {
			return false
		}
		return slices.ContainsFunc(atGateway, func(dispute *entry) bool { return w.stoodAt(dispute, e) })
	})
}

// longID is the length from which a text is no voucher's number. The ids of PayPal have 17 characters, and Adyen's 16.
const longID = 12

// twoIDs reports whether a person's reference looks like another of the gateway's ids. It does if it has the same prefix,
// such as "re_". Without a prefix it must have the same length, and be all digits or at least longID long. Any other
// reference may be a voucher's number, and tells no refunds apart.
func twoIDs(reference, id string) bool {
	if strings.EqualFold(reference, id) {
		return false
	}
	prefix, _, hasPrefix := strings.Cut(id, "_")
	if hasPrefix {
		return strings.HasPrefix(reference, prefix+"_")
	}
	return len(reference) == len(id) && (len(id) >= longID || isNumber(reference+id))
}

func isNumber(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }
