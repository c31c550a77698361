package inbox

import "comanda/store/shop"

// weighPayment holds the rule that only a payment which the shop has recorded ends a debt. WooCommerce dates a payment by
// itself when staff begin to pack an order. Such a message leaves a known sale as paid or as unpaid as it was, also if its
// way of paying has changed, or no longer means credit.
func (s *sale) weighPayment(row shop.Sale) {
	if row.PaymentID == nil && s.payment() != nil { // no earlier mapping has seen this payment
		s.FormerUnpaid = false
	}
	if !s.PresumedPaid {
		return
	}
	before, readable := storedSale(row)
	if !readable {
		return
	}
	s.Order.Unpaid = before.Order.Unpaid
	s.Order.Deposit = before.Order.Deposit
}
