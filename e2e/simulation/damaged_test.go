//go:build integration

package simulation

import "slices"

// A shop's cancellation puts an order's mugs back into stock, except those that have come back damaged. A return that is
// entered after the program has heard of the cancellation finds its mugs in stock already, and moves none.

func (o *order) cancelledAtShop() bool { return o.payment.sale != nil && o.payment.sale.cancelled }

// damagedBeforeCancellation is how many mugs must stay out of stock once the shop has cancelled the order.
func (o *order) damagedBeforeCancellation() int {
	damaged := 0
	for _, p := range o.promises {
		if !p.afterCancellation {
			damaged += p.kept
		}
	}
	return damaged
}

// showsCancellation reports whether the shop has cancelled an order, and the order's page says so now.
func (w *walk) showsCancellation(o *order) bool {
	var page statement
	return o.cancelledAtShop() && w.box.get(o.path("/statement"), &page) && page.Cancelled
}

// cancellationOvertook reports whether the program heard of the shop's cancellation while the staff were entering a return,
// as when a kill makes them try again. The box's clock does not step meanwhile, so its two times can be compared.
func (w *walk) cancellationOvertook(o *order, p *promise) bool {
	if !w.showsCancellation(o) {
		return false
	}
	var page statement
	w.box.get(o.path("/statement"), &page)
	return slices.ContainsFunc(page.Returns, func(r stated) bool { return r.ID == p.id && page.CancelledAt < r.CreatedAt })
}
