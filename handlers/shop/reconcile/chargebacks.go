package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"

	"comanda/handlers/text/spreadsheet"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// Types of rows, as spreadsheet.Key writes them.
var (
	chargebackType = regexp.MustCompile(`disput|chargeback|contracargo|mediation|reclamo|controversia|litig|retrofactur|rejetpaiement`)
	reversalType   = regexp.MustCompile(`revers|revert|cancel|annul|anula|release|won$|ganad`)
	holdType       = regexp.MustCompile(`hold|retencion|suspen|blocage`)
	// PayPal ends a claim that the buyer has won with a row of this type.
	takenBackType = regexp.MustCompile(`^(paymentreversal|annulationpaiement|(reversion|anulacion)pago)$`)
	// Stripe's balance lists a dispute as an adjustment, under the dispute's id.
	disputeID = regexp.MustCompile(`^d[up]_`)
)

// readChargeback keeps a row that is a chargeback or its reversal, and reports whether it is. A row that can't be read
// is left out with the other rows that are no refunds.
func (r sheetReader) readChargeback(row spreadsheet.Row, line *Line, negative, readable bool) bool {
	kind, l := row.Cell(r.columns["type"]...).Text, *line
	key := spreadsheet.Key(kind)
	if hasStem(kind, notRefundStems) || r.readIDs(row, &l) != nil {
		return false
	}
	switch {
	case takenBackType.MatchString(key) && negative:
	case key == "adjustment" && slices.ContainsFunc(l.ids[ofRefund], disputeID.MatchString):
		l.undoes = !negative
	case chargebackType.MatchString(key):
		l.undoes, l.hold = !negative && (r.hasSigns || reversalType.MatchString(key)), holdType.MatchString(key)
	default:
		return false
	}
	l.failed = l.undoes
	if !readable && reversalType.MatchString(key) { // Adyen books it in the column of credits
		l.Amount = ""
	} else if !readable || spreadsheet.Shortest(l.Amount) == "0" {
		return false
	}
	r.chargebacks = append(r.chargebacks, &l)
	return true
}

// dispute has the rows and the book's records of one order.
type dispute struct {
	order       views.NamedOrder
	sure        bool    // the rows name no other order
	rows        []*Line // chargebacks and reversals
	refundRow   *Line
	chargebacks []*views.Refund
	refunds     []*views.Refund
}

// compareChargebacks judges the statement's chargebacks alone: many downloads list none, so an absent one is no finding.
// They stay out of the totals, which are those of refunds.
func (r *Report) compareChargebacks(st *statement, known []*views.Refund, p period) {
	var all []*dispute
	byOrder, left := map[string]*dispute{}, 0
	followReferences(st.chargebacks)
	for i, l := range slices.Concat(st.chargebacks, st.lines) {
		isRefund := i >= len(st.chargebacks)
		if len(l.orders) == 0 || (l.at != 0 && !p.has(l.at)) {
			if !isRefund {
				left++
			}
			continue
		}
		d := byOrder[l.orders[0].ID]
		if d == nil {
			d = &dispute{order: l.orders[0], sure: true}
			byOrder[d.order.ID], all = d, append(all, d)
		}
		if isRefund {
			d.refundRow = l
		} else {
			d.rows, d.sure = append(d.rows, l), d.sure && len(l.orders) == 1
		}
	}
	for _, one := range known {
		if d := byOrder[one.OrderID]; d != nil && one.Chargeback {
			d.chargebacks = append(d.chargebacks, one)
		} else if d != nil && (one.DoneAt != 0 || one.Pending) && one.How != "local" {
			d.refunds = append(d.refunds, one)
		}
	}
	for _, d := range all {
		left += r.judgeDispute(d)
	}
	if left > 0 {
		r.Notes = append(r.Notes, otherChargebacks.With(left))
	}
}

// followReferences finds the order of a row that names only another row, as PayPal's release of a hold does.
func followReferences(rows []*Line) {
	byReference := map[string][]views.NamedOrder{}
	for _, l := range rows {
		if len(l.orders) > 0 {
			byReference[l.Reference] = l.orders
		}
	}
	for _, l := range rows {
		for _, id := range slices.Concat(l.ids[ofRefund], l.ids[ofPayment]) {
			if len(l.orders) == 0 {
				l.orders = byReference[id]
			}
		}
	}
}

// net returns the chargebacks that the rows leave standing, and the reversals. A hold gives way to the chargeback that ends it.
func net(rows []*Line) (taken, back []*Line) {
	final := slices.ContainsFunc(rows, func(l *Line) bool { return !l.hold && !l.undoes })
	rows = slices.SortedStableFunc(slices.Values(rows), func(a, b *Line) int { return cmp.Compare(a.at, b.at) })
	for _, l := range rows {
		switch {
		case l.hold && final:
		case l.undoes:
			back = append(back, l)
		default:
			taken = append(taken, l)
		}
	}
	for _, b := range back {
		take(&taken, func(l *Line) bool { return l.at <= b.at && (b.Amount == "" || b.Amount == l.Amount) })
	}
	return taken, back
}

// take removes and returns the first element that fits, or nil.
func take[T any](all *[]*T, fits func(*T) bool) *T {
	i := slices.IndexFunc(*all, fits)
	if i < 0 {
		return nil
	}
	one := (*all)[i]
	*all = slices.Delete(*all, i, i+1)
	return one
}

// judgeDispute returns the number of rows that were compared with nothing. Equal amounts are paired first.
func (r *Report) judgeDispute(d *dispute) (left int) {
	taken, back := net(d.rows)
	free, known, left := slices.Clone(d.chargebacks), len(d.chargebacks), len(d.rows)-len(taken)
	same := map[*Line]*views.Refund{}
	for _, l := range taken { // one that the book has as won is this row only if the row is the older
		same[l] = take(&free, func(c *views.Refund) bool { return sameMoney(l, c) && (c.WonAt == 0 || l.at <= c.WonAt) })
	}
	for _, l := range back {
		if f := reversal(l, &free); f.Ours != nil {
			left--
			r.noteDispute(d, f)
		}
	}
	var lost money.Amount // by chargebacks that stand
	for _, l := range taken {
		f := Finding{Theirs: l, Ours: same[l]}
		if f.Ours == nil {
			f.Kind, f.Ours = Different, take(&free, func(c *views.Refund) bool { return c.WonAt == 0 })
		}
		if f.Ours != nil {
			lost = lost.Add(standing(f.Ours))
		} else {
			f.Kind = Disputed
		}
		if f.Ours == nil && (l.Currency == "" || l.Currency == d.order.Currency) {
			amount, _ := money.Parse(l.Amount) // the book refuses the 0 of one that is too long
			f.booking = &shop.DisputeNote{Known: known, Amount: amount, State: map[bool]book.Progress{true: book.Pending, false: book.Done}[l.hold]}
			lost, known = lost.Add(amount), known+1
		}
		r.noteDispute(d, f)
	}
	for _, c := range free {
		lost = lost.Add(standing(c))
	}
	r.judgeBoth(d, lost, cmp.Or(append(taken, d.refundRow)...))
	return left
}

// reversal takes the chargeback that a row reverses, if the book has it. One that was lost after the row is another dispute.
func reversal(l *Line, free *[]*views.Refund) Finding {
	if won := take(free, func(c *views.Refund) bool { return c.WonAt != 0 && sameMoney(l, c) }); won != nil {
		return Finding{Theirs: l, Ours: won}
	}
	c := take(free, func(c *views.Refund) bool {
		return sameMoney(l, c) && (l.at == 0 || c.DoneAt <= l.at+lead.Milliseconds())
	})
	if c == nil {
		return Finding{}
	}
	return Finding{Kind: Won, Theirs: l, Ours: c, booking: &shop.DisputeNote{Won: c.BookID}}
}

// standing is the amount of a refund, or of a chargeback that was not won.
func standing(c *views.Refund) money.Amount {
	if c.WonAt != 0 {
		return money.Amount{}
	}
	amount, _ := money.Parse(c.Amount) // the book counts an unreadable one as 0 too, and asks a person
	return amount
}

// judgeBoth finds a payment of which refunds and chargebacks together have taken more than the customer paid.
func (r *Report) judgeBoth(d *dispute, lost money.Amount, row *Line) {
	gone := lost
	for _, refund := range d.refunds {
		gone = gone.Add(standing(refund))
	}
	if row != nil && !lost.IsZero() && len(d.refunds) > 0 && gone.Above(d.order.Amount) {
		r.noteDispute(d, Finding{Kind: Both, Ours: d.refunds[0], Theirs: row})
	}
}

func (r *Report) noteDispute(d *dispute, f Finding) {
	f.OrderID, f.Number = d.order.ID, d.order.Number
	if b, l := f.booking, f.Theirs; b != nil && d.sure {
		b.OrderID, b.At, b.Reference = d.order.ID, l.at, l.Reference
		f.Book = fmt.Sprintf("%s:%d", l.Sheet, l.Line)
	}
	r.note(f)
}

// book books the findings that a person has chosen, and returns how many have changed the book.
func (r *Report) book(ctx context.Context, db *store.DB, opt Options) (booked int, err error) {
	ahead := map[string]int{} // by order: new chargebacks that its next one has counted on, and that were not chosen
	for _, f := range r.Findings {
		if f.Book == "" {
			continue
		}
		if opt.Book != All && opt.Book != f.Book {
			if f.Kind == Disputed {
				ahead[f.OrderID]++
			}
			continue
		}
		note, done := *f.booking, false
		note.Known, note.Who = note.Known-ahead[f.OrderID], opt.Who
		if err := db.Update(ctx, func(tx *outbox.Tx) (err error) {
			done, err = shop.In(tx).NoteDispute(note)
			return err
		}); err != nil {
			return booked, err
		}
		if done {
			booked++
		}
	}
	return booked, nil
}
