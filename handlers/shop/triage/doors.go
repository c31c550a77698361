package triage

import (
	"slices"
	"strings"
	"unicode"

	"comanda/handlers/shop/order"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Doors are the parts of a shop that use the refs of an order in comanda's own format. With the zero value no ref is a name.
type Doors struct {
	Sources []string // the connected shops and gateways, whose orders have ids of the vendor's
	// RefundsBy reports whether a real refund of a payment at a gateway is addressed by a ref. nil says no.
	RefundsBy func(ref, gateway string) bool
}

// claim is the money that an order's refs name.
type claim struct {
	payment, vendorOrder string // "" if the order has none that a source or a refund could use
	sources              []string
}

// claimOf reads an order's refs as a target does.
func (d Doors) claimOf(o *order.Order) (c claim) {
	if o.Refs == "" || (len(d.Sources) == 0 && d.RefundsBy == nil) {
		return c
	}
	refs := outbox.Outgoing{SaleRefs: o.Refs}.Refs()
	name := func(ref string) string {
		id := idIn(refs[ref])
		sourceMayUseIt := len(d.Sources) > 0 && looksGenerated(id)
		refundUsesIt := d.RefundsBy != nil && d.RefundsBy(ref, refs["gateway"])
		if sourceMayUseIt || refundUsesIt {
			return id
		}
		return ""
	}
	return claim{payment: name("payment"), vendorOrder: name("order"), sources: d.Sources}
}

// longestWord is the length up to which a run of letters is taken for a word. The shortest vendors' ids that may lack a
// digit have 16 characters.
const longestWord = 15

// idIn returns the id in a ref, or "" if it holds plain words such as "cash" or "credit card", or a text that no vendor gives.
func idIn(ref string) string {
	id := strings.TrimSpace(ref)
	onlyLetters := !strings.ContainsFunc(id, func(r rune) bool { return r != ' ' && !unicode.IsLetter(r) })
	plainWords := onlyLetters && !looksGenerated(id)
	if plainWords || order.CheckID("ref", id) != "" {
		return ""
	}
	return id
}

// looksGenerated tells a vendor's id from a way to pay such as "bank_transfer" or "visa 4242".
func looksGenerated(id string) bool {
	if strings.Contains(id, " ") {
		return false
	}
	if strings.ContainsFunc(id, unicode.IsDigit) {
		return true
	}
	runs := strings.FieldsFunc(id, func(r rune) bool { return !unicode.IsLetter(r) })
	return slices.ContainsFunc(runs, func(run string) bool { return len(run) > longestWord })
}

func (c claim) any() bool { return c.payment != "" || c.vendorOrder != "" }

// owners lists the orders that the money belongs to already.
func (c claim) owners(tx *outbox.Tx) ([]string, error) {
	all, err := shop.In(tx).OrdersPaidBy(c.payment)
	if err != nil {
		return nil, err
	}
	if c.vendorOrder == "" {
		return all, nil
	}
	for _, source := range c.sources {
		sale, _, err := shop.In(tx).Sale(IDPrefix(source) + c.vendorOrder)
		if err != nil {
			return nil, err
		}
		all = withOrder(all, sale.OrderID)
	}
	first, err := shop.In(tx).OrderThatNames(c.vendorOrder)
	if err != nil {
		return nil, err
	}
	return withOrder(all, first), nil
}

// withOrder adds an order to a list that lacks it. "" is no order.
func withOrder(orders []string, id string) []string {
	if id == "" || slices.Contains(orders, id) {
		return orders
	}
	return append(orders, id)
}

// remarks are the holds of a new order: that of its door, and one if its money belongs to another order.
func (in incoming) remarks(tx *outbox.Tx) (all []book.Remark, err error) {
	if in.from.Hold != "" {
		all = append(all, holdFor(in.from.Hold))
	}
	if !in.claim.any() {
		return all, nil
	}
	owners, err := in.claim.owners(tx)
	if err != nil {
		return nil, err
	}
	if in.order.SharedPayment { // orders that all say so may have one payment without a hold
		all = append(all, book.Remark{Says: book.Shared})
		if owners, err = unsharing(tx, owners); err != nil {
			return nil, err
		}
	}
	if len(owners) > 0 {
		all = append(all, holdFor(book.SamePayment, owners[:min(len(owners), mostOwners)]...))
	}
	return all, nil
}

// mostOwners bounds the orders that one remark names.
const mostOwners = 10

// unsharing keeps the orders that have not said that they share their payment.
func unsharing(tx *outbox.Tx, orders []string) (rest []string, err error) {
	for _, id := range orders {
		shares, err := shop.In(tx).SharesPayment(id)
		if err != nil {
			return nil, err
		}
		if !shares {
			rest = append(rest, id)
		}
	}
	return rest, nil
}

func holdFor(why book.Hold, names ...string) book.Remark {
	return book.Remark{Says: book.Held, Word: string(why), Names: names}
}
