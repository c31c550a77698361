package inbox

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Two versions of an order are compared only under one mapping. If a message differs from the stored sale, and the source
// has had another mapping since that order came, the sale's own message is read again. Whatever today's mapping reads alike
// in both has not changed at the shop, and stays as it is stored.
//
// Messages are erased after some time. Then only the mapping can say what it read before, by former_amount and alias.

// lastVersion is the message of a stored sale, as today's mapping reads it.
type lastVersion struct {
	delivery int64
	sale     *mapping.Sale // nil if the message is erased, or is no order by now
	total    money.Amount
}

// mustReadAgain reports whether a change may be the mapping's, and nothing was done yet to find that out.
func (s *sale) mustReadAgain(c change) bool {
	differs := len(c.differs) > 0 || c.repriced || c.paid || c.instalment
	return differs && s.last == nil
}

// askForReading ends the transaction without a write, so that the sale's own message is read again outside it. An order
// that has only had today's mapping is followed at once.
func (s *sale) askForReading(tx *outbox.Tx, row shop.Sale, standing shop.Order, c change) error {
	source, _, err := shop.In(tx).Source(s.source.Name)
	if err != nil {
		return err
	}
	if row.DeliveryID == 0 || source.MappedAt < row.FirstAt {
		return s.followChange(tx, row, standing, c)
	}
	s.wantsRead = row.DeliveryID
	return nil
}

// readAgain maps a stored delivery, with the answer that its look-up got.
func (b *Inbox) readAgain(ctx context.Context, s *Source, id int64) (*lastVersion, error) {
	r, err := b.storedReading(ctx, s, id)
	if err != nil {
		return nil, err
	}
	last := &lastVersion{delivery: id}
	if r.delivery.Body == nil {
		return last, nil
	}
	result, failure := b.mapOne(ctx, r)
	if ctx.Err() != nil || errors.As(failure, new(errNotYet)) {
		return nil, cmp.Or(ctx.Err(), failure)
	}
	if result.Sale != nil { // a message that today's mapping refuses tells as little as an erased one
		last.sale = result.Sale
		last.total = totalOf(result)
	}
	return last, nil
}

// storedReading is a settled delivery, ready to be mapped again. It has no body once that is erased.
func (b *Inbox) storedReading(ctx context.Context, s *Source, id int64) (reading, error) {
	r := reading{source: s}
	err := b.director.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		r.delivery, err = shop.In(tx).Delivery(id)
		return err
	})
	if err != nil {
		return r, err
	}
	if r.delivery.Body == nil {
		return r, nil
	}
	r.asked = r.delivery.Asked
	r.event = b.batches(ctx, []shop.Delivery{r.delivery})[r.delivery.Batch]
	b.single(ctx, &r) // for r.parts: a batch of one is mapped as its part
	return r, nil
}

func totalOf(r mapping.Result) money.Amount {
	return *cmp.Or(r.Report.Total, &r.Sale.Order.Amount)
}

// readToday is the stored sale's message as today's mapping reads it, or nil.
func (s *sale) readToday() *mapping.Sale {
	if s.last == nil {
		return nil
	}
	return s.last.sale
}

// keepUnchanged leaves a sale with the stored values of all that the shop has not changed.
func (s *sale) keepUnchanged(stored *mapping.Sale, standing shop.Order) {
	now, was := s.Order, stored.Order
	decidedWithFormer := !s.FormerAmount.IsZero() && s.FormerAmount.Equal(was.Amount) && now.Currency == was.Currency
	if decidedWithFormer && !now.Amount.Equal(was.Amount) {
		s.taken = now.Amount // the mapping vouches that the former reading was wrong, so the book learns what was paid
		now.Amount = was.Amount
	}
	today := s.readToday()
	if today == nil {
		return
	}
	s.sameTotal = s.last.total.Equal(totalOf(s.result))
	if today.Order.Amount.Equal(now.Amount) && today.Order.Currency == now.Currency {
		now.Amount, now.Currency = was.Amount, was.Currency
	}
	if today.Order.CustomerID == now.CustomerID && standing.CustomerID != shop.Forgotten {
		now.CustomerID, s.Guest = was.CustomerID, stored.Guest
	}
	sameTerms := today.Order.Unpaid == now.Unpaid && today.Collect == s.Collect
	sameMoneyIn := today.PresumedPaid == s.PresumedPaid && today.Order.Deposit.Equal(now.Deposit)
	if sameTerms && sameMoneyIn {
		now.Unpaid, now.Deposit, s.Collect = was.Unpaid, was.Deposit, stored.Collect
	}
}

// keepSKUs leaves a sale's articles with the SKUs under which its order knows them, since tickets and returns name those.
func (s *sale) keepSKUs(stored *mapping.Sale) {
	s.knownSKUs = s.renamedArticles(stored)
	s.Given = slices.Clone(s.Given)
	byID := linesByID(stored)
	for i, l := range s.Given {
		s.Given[i].Alias = cmp.Or(s.knownSKUs[l.SKU], l.Alias)
		at, found := sameLine(stored, byID, l)
		if found && !maps.Equal(l.Refs, stored.LineRefs[at]) { // its product is deleted, and the order keeps what that was
			s.Given[i].Alias, s.Given[i].Refs = stored.Order.Lines[at].SKU, stored.LineRefs[at]
		}
	}
	today := s.readToday()
	unchanged := today != nil && sameLines(today.Order, s.Order)
	if s.HasAliases() {
		s.KeepSKUs(stored.Order.Lines)
	}
	if unchanged && !sameLines(stored.Order, s.Order) { // today's mapping counts, joins or parts them otherwise
		s.Order.Lines, s.LineRefs = stored.Order.Lines, stored.LineRefs
	}
}

func sameLines(a, b *order.Order) bool { return !slices.Contains(order.Differs(a, b), "line_items") }

// linesByID has the places of a sale's lines by their own ids at the vendor.
func linesByID(stored *mapping.Sale) map[string]int {
	byID := map[string]int{}
	for i, refs := range stored.LineRefs {
		if refs["line"] != "" {
			byID[refs["line"]] = i
		}
	}
	return byID
}

// sameLine finds the stored line that has a line's id, unless that names another product by now. A product that staff have
// deleted is no other one: its id is missing, or 0. Of several lines of one article only the first one's id is stored, so the
// others go by their name once their product is deleted.
func sameLine(stored *mapping.Sale, byID map[string]int, l mapping.GivenLine) (at int, found bool) {
	at, found = byID[l.Refs["line"]]
	if !found && l.Refs["product"] == "0" && l.Sold.Name != "" {
		at = slices.IndexFunc(stored.Order.Lines, func(other order.Line) bool { return other.Sold.Name == l.Sold.Name })
		return at, at >= 0
	}
	if !found {
		return 0, false
	}
	for name, id := range l.Refs {
		if id != "0" && id != stored.LineRefs[at][name] {
			return 0, false
		}
	}
	return at, true
}

// renamedArticles has the stored SKU for each of today's that names the same article: that of the same line at the vendor,
// where staff may have given it another SKU, or else that which today's mapping reads in the same place.
func (s *sale) renamedArticles(stored *mapping.Sale) map[string]string {
	renamed := map[string]string{}
	isStored := map[string]bool{}
	for _, l := range stored.Order.Lines {
		isStored[l.SKU] = true
	}
	today := s.readToday()
	if today != nil && len(today.Order.Lines) == len(stored.Order.Lines) {
		for i, l := range today.Order.Lines {
			if !isStored[l.SKU] {
				renamed[l.SKU] = stored.Order.Lines[i].SKU
			}
		}
	}
	byID := linesByID(stored)
	for _, l := range s.Given {
		i, found := sameLine(stored, byID, l)
		if found && !isStored[l.SKU] {
			renamed[l.SKU] = stored.Order.Lines[i].SKU
		}
	}
	return renamed
}

// withKnownSKUs gives the articles of refunds the SKUs under which their order knows them.
func (s *sale) withKnownSKUs(refunds []book.Movement) []book.Movement {
	if len(s.knownSKUs) == 0 {
		return refunds
	}
	refunds = slices.Clone(refunds)
	for i := range refunds {
		refunds[i].Lines = slices.Clone(refunds[i].Lines)
		for j, l := range refunds[i].Lines {
			refunds[i].Lines[j].SKU = cmp.Or(s.knownSKUs[l.SKU], l.SKU)
		}
	}
	return refunds
}

// outWithKnownSKUs is withKnownSKUs for the shop's count of the order's pieces.
func (s *sale) outWithKnownSKUs(out *book.StockOut) *book.StockOut {
	if out == nil {
		return nil
	}
	renamed := s.withKnownSKUs([]book.Movement{{Lines: out.Counted}, {Lines: out.Uncounted}, {Lines: out.Retaken}})
	return &book.StockOut{Counted: renamed[0].Lines, Uncounted: renamed[1].Lines, Retaken: renamed[2].Lines}
}
