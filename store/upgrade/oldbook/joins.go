package oldbook

import (
	"cmp"
	"slices"
	"strings"
)

// echoWithin is how much younger than a refund a shop's record may be and still pass for its echo while a return waits.
const echoWithin = 60 * 60 * 1000

// wholeSeconds is how much a vendor rounds its times down, in milliseconds.
const wholeSeconds = 1000

// live lists the entries that were not joined with another, oldest first.
func (w *work) live() []*entry {
	return slices.DeleteFunc(slices.Clone(w.entries), func(e *entry) bool { return e.host != nil })
}

// merge makes a person's note a part of the refund that it names.
func (w *work) merge(note, host *entry) {
	host.Movements, note.host = append(host.Movements, note.Movements...), host
	w.describe(host)
}

// join makes a record the same money as another refund. That keeps its own state and amount.
func join(record, host *entry) {
	record.host, host.Joined = host, append(host.Joined, record.ID)
	host.known, host.Carried = min(host.known, record.known), host.Carried || (record.Carried && record.Origin != ShopsWord)
	host.recorded, host.noted = host.recorded || record.recorded, host.noted || record.noted
	host.Movements = append(host.Movements, record.Movements...)
	for _, key := range record.Pays {
		if !slices.Contains(host.Pays, key) {
			host.Pays = append(host.Pays, key)
		}
	}
	if record.Carried && record.noted { // a past day has counted it
		host.At = record.At
	}
}

// lastWord returns the newest remark of some kinds about an entry.
func (w *work) lastWord(e *entry, kinds ...Says) (last Remark) {
	for _, m := range e.Movements {
		for _, r := range w.about[m.Seq] {
			if r.Seq > last.Seq && slices.Contains(kinds, r.Says) {
				last = r
			}
		}
	}
	return last
}

// strike marks the refunds of which a person said that they did not happen. A gateway's later success overrules that.
func (w *work) strike(e *entry) {
	struck := w.lastWord(e, Struck).Seq
	e.Struck = struck > 0 && !slices.ContainsFunc(e.Movements, func(m Movement) bool {
		return m.Seq > struck && m.State == Done && m.Teller != Shop
	})
}

// mayJoin reports whether a record is free to be joined by amount.
func (w *work) mayJoin(e *entry) bool {
	return e.host == nil && !e.Struck && e.State != Failed && e.Kind == Refunded && !e.Amount.IsZero() && w.lastWord(e, Parted, Joined).Says != Parted
}

// dropEchoedDisputes leaves out a shop's word that an order is disputed, if the gateway tells of the dispute itself.
func (w *work) dropEchoedDisputes() {
	disputes := slices.DeleteFunc(slices.Clone(w.entries), func(e *entry) bool { return e.Kind != Chargeback || !e.toldBy(Gateway) })
	w.entries = slices.DeleteFunc(w.entries, func(e *entry) bool {
		return e.Kind == Chargeback && e.onlyBy(Shop) && slices.ContainsFunc(disputes, func(d *entry) bool { return d.stoodAt(e) })
	})
}

// joinAsSaid makes the joins that a person has asked for.
func (w *work) joinAsSaid() {
	for _, e := range w.entries {
		if said := w.lastWord(e, Parted, Joined); said.Says == Joined && e.host == nil && !e.Struck {
			if host := w.byMovement[said.With].last(); host != nil && host != e {
				join(e, host)
			}
		}
	}
}

// nameNotes finds the refund of each person's note that names one: by its reference, or else by the key of a send in doubt.
func (w *work) nameNotes() {
	for _, note := range w.entries {
		if !note.onlyBy(Person) || note.Struck {
			continue
		}
		said := note.Movements[0]
		byReference := func(e *entry) bool {
			return slices.ContainsFunc(e.Movements, func(m Movement) bool {
				return said.GatewayID != "" && m.Teller != Person && (m.GatewayID == said.GatewayID || m.OwnID == said.GatewayID)
			})
		}
		byKey := func(e *entry) bool { return said.Key != "" && e.key == said.Key }
		for _, names := range []func(*entry) bool{byReference, byKey} {
			// A refund that had failed before the note is not the one that the person means.
			i := slices.IndexFunc(w.entries, func(e *entry) bool { return e.host == nil && names(e) && e.stoodAt(note) })
			if i >= 0 && note.host == nil {
				w.merge(note, w.entries[i])
			}
		}
	}
}

// stoodAt reports whether a refund had not failed yet when a record was made or known. A record of the very second of
// the failure may be younger than that, so it is not taken for an echo.
func (e *entry) stoodAt(record *entry) bool {
	failure, failed := e.firstIn(Failed)
	return !failed || record.known < failure.Seq || (record.timed && record.madeAt+wholeSeconds <= failure.KnownAt && e.known < failure.Seq)
}

// joinGatewayEchoes joins each refund that we had a shop make with the gateway's word of it, which may lack our key. If
// that fails later, ours has failed.
func (w *work) joinGatewayEchoes() {
	for _, ours := range w.entries {
		if !ours.knownByNumber() {
			continue
		}
		i := slices.IndexFunc(w.entries, func(e *entry) bool {
			free := e.host == nil && !e.Struck && w.lastWord(e, Parted, Pays).Seq == 0
			keyless := e.Kind == Refunded && e.onlyBy(Gateway) && e.key == "" && e.Movements[0].State != Failed
			return free && keyless && e.Amount.Equal(ours.Amount) && !twoIDs(ours.gatewayID, e.gatewayID) && e.known > ours.sentSeq && e.madeAt-ours.madeAt <= echoWithin
		})
		if i >= 0 && w.entries[i].State == Failed {
			w.merge(w.entries[i], ours)
		} else if i >= 0 {
			join(w.entries[i], ours)
		}
	}
}

// knownByNumber reports whether a refund of ours was answered with a bare number, as WooCommerce's are, and neither the
// gateway nor the shop has given it another id.
func (e *entry) knownByNumber() bool {
	return e.host == nil && e.toldBy(Comanda) && !e.toldBy(Gateway) && !e.Struck && e.State != Failed && e.gatewayID != "" && strings.Trim(e.gatewayID, "0123456789") == "" &&
		!slices.ContainsFunc(e.Movements, func(m Movement) bool { return m.Teller == Shop && m.GatewayID != "" })
}

// joinNotes joins a person's note of a refund at the gateway with an outside refund of its amount. If another such
// refund is left over, the join is only a guess.
func (w *work) joinNotes() {
	var joined []*entry
	for _, note := range w.entries {
		if !note.onlyBy(Person) || note.Way.ByHand() || !w.mayJoin(note) {
			continue
		}
		if e := w.meantBy(note); e != nil {
			join(note, e)
			joined = append(joined, note)
		}
	}
	for _, note := range joined {
		note.host.guessed = w.meantBy(note) != nil
	}
}

// joinDisputes joins a chargeback that a person took from a statement with a vendor's later report of its amount.
func (w *work) joinDisputes() {
	for _, note := range w.entries {
		if note.Kind != Chargeback || !note.onlyBy(Person) || note.host != nil || note.Struck || note.State == Failed || w.lastWord(note, Parted).Seq != 0 {
			continue
		}
		i := slices.IndexFunc(w.entries, func(e *entry) bool {
			return e.Kind == Chargeback && e.host == nil && !e.onlyBy(Person) && len(e.Joined) == 0 && e.known > note.known && e.Amount.Equal(note.Amount)
		})
		if i >= 0 {
			join(note, w.entries[i])
		}
	}
}

// meantBy returns the oldest outside refund that a note may tell of, or nil.
func (w *work) meantBy(note *entry) *entry {
	shared, reference := w.newest(Shared).Seq != 0, note.Movements[0].GatewayID
	if reference == note.Movements[0].Payment { // it names no refund
		reference = ""
	}
	for _, e := range w.entries {
		outside := e.host == nil && e.Origin == Elsewhere && e.Kind == Refunded && !e.noted && !e.Struck && (e.OrderID == note.OrderID || !shared)
		if outside && e.Amount.Equal(note.Amount) && e.stoodAt(note) && w.lastWord(e, Pays).Seq == 0 && !twoIDs(reference, e.gatewayID) {
			return e
		}
	}
	return nil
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
	if prefix, _, has := strings.Cut(id, "_"); has {
		return strings.HasPrefix(reference, prefix+"_")
	}
	return len(reference) == len(id) && (len(id) >= longID || strings.Trim(reference+id, "0123456789") == "")
}

// joinRecords joins each shop's record that has no name in common with a refund to the oldest refund of its amount.
func (w *work) joinRecords() {
	for _, record := range w.entries {
		if record.onlyBy(Shop) && record.Origin != Ours && w.mayJoin(record) && !w.joinEqual(record) && record.Amount.Equal(w.Order.Amount) {
			w.joinSeveral(record) // a shop that is marked as refunded makes one record of the whole order
		}
	}
}

func (w *work) joinEqual(record *entry) bool {
	for _, e := range w.entries {
		if e.Amount.Equal(record.Amount) && w.mayEcho(record, e) {
			join(record, e)
			return true
		}
	}
	return false
}

// joinSeveral takes a record for the echo of our oldest refunds if it equals them together.
func (w *work) joinSeveral(record *entry) bool {
	var ours []*entry
	rest := record.Amount
	for _, e := range w.entries {
		if rest.Sign() > 0 && e.Origin == Ours && w.mayEcho(record, e) {
			ours, rest = append(ours, e), rest.Sub(e.Amount)
		}
	}
	if !rest.IsZero() {
		return false
	}
	for _, e := range ours {
		e.recorded = true
	}
	join(record, ours[len(ours)-1])
	return true
}

// mayEcho reports whether a shop's record may tell of a refund, whatever their amounts.
func (w *work) mayEcho(record, e *entry) bool {
	switch {
	case e.host != nil || e.recorded || e.Struck || e.Kind != Refunded || e.Way == Simulated || e.Amount.IsZero() || !e.stoodAt(record):
		return false
	case record.gatewayID != "" && e.gatewayID != "": // two ids of one gateway
		return false
	case record.State != Reported && (e.Origin == Ours || e.Way.ByHand()): // the shop had the gateway make it, without our key
		return false
	case e.Origin == Ours && (e.sentSeq > record.known || e.Movements[0].State == Failed || w.lastWord(record, Pays).Seq > 0):
		return false
	case e.Way.ByHand() && len(e.Pays) > 0 && w.byKey[e.Pays[0]] != nil && w.byKey[e.Pays[0]].At-record.madeAt > echoWithin: // older than the return that the cash pays
		return false
	case e.Origin == Ours && len(e.Pays) > 0 && w.saidNo(e.Pays[0], record) && w.confirmed(e.Pays[0], AskInstead) < e.ID: // a person has said that they are two
		return false
	}
	return record.madeAt-e.madeAt <= echoWithin || (!w.unsentSince(record.known) && w.lastWord(record, Pays).Seq == 0)
}

// unsentSince reports whether a return that was made before a sequence number is still to be sent.
func (w *work) unsentSince(seq int64) bool {
	return slices.ContainsFunc(w.unsent, func(made int64) bool { return made < seq })
}

// markPerhapsOurs finds the outside refunds that may be the echo of a send whose answer is still to come, or was lost.
func (w *work) markPerhapsOurs() {
	for _, p := range w.returns {
		if !p.ticket.Unknown || !p.Paid.IsZero() {
			continue
		}
		if e := w.echoOf(p); e != nil {
			e.perhapsOurs, e.echoed, e.echoedLines = true, p.Money(), len(p.Lines) > 0 && e.free.Equal(p.Money())
		}
	}
}

func (w *work) echoOf(p *promised) *entry {
	for _, e := range w.counted {
		fits := e.free.Equal(p.Money()) || (e.Movements[0].Kind == Sum && e.free.Above(p.Money()))
		if fits && e.Origin != Ours && e.Kind == Refunded && !e.perhapsOurs && !e.noted && e.known > cmp.Or(p.ticket.SentSeq, p.Seq) {
			return e
		}
	}
	return nil
}
