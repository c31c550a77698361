package store

import (
	"encoding/json"
	"maps"
	"math/big"
	"regexp"
	"slices"
)

// A vendor reports one sum for all refunds of a payment, with or without those of ours that have gone out. The share that
// no choice of ours explains is the shop's own. That share is kept with the parts, since a later part might explain it.
// Unless refunds by a gateway explain the sum exactly, all of it may be the shop's own, and the difference is in doubt.

// moneyIsBack matches the vendors' words for a cancellation after which no money is left to refund.
var moneyIsBack = regexp.MustCompile(`(?i)refund|charged.back|payment failed`)

// MoneyIsBack reports whether a delivery says that all of its order's money has gone back.
func (d Delivery) MoneyIsBack() bool {
	return d.State == DeliveryGone && (d.PaymentID != "" || moneyIsBack.MatchString(d.Reason))
}

// saleFacts are the members of sales.sale that refunds need.
type saleFacts struct {
	Amount    string
	GivenBack string `json:"given_back"`
	Refs      map[string]string
	Lines     []struct {
		SKU  string
		Refs map[string]string
	} `json:"line_items"`
}

func (tx *Tx) saleFacts(orderID string) (f saleFacts, err error) {
	sale, _, err := tx.Sale(orderID)
	_ = json.Unmarshal(sale.Sale, &f) // an order in comanda's own format has no sale
	return f, err
}

// reportedBack is how much less the vendor holds of an order than at its decision. cancelled means that the shop has ended
// the order without a word about its money.
func (tx *Tx) reportedBack(o Order) (reported *big.Rat, cancelled bool, err error) {
	sale, err := tx.saleFacts(o.OrderID)
	if err != nil || sale.Amount == "" {
		return new(big.Rat), false, err
	}
	told, err := tx.TakenBack(o.OrderID, sale.Refs["payment"])
	if slices.ContainsFunc(told, Delivery.MoneyIsBack) {
		return exactly(o.Amount), false, err
	}
	cancelled = slices.ContainsFunc(told, func(d Delivery) bool { return d.State == DeliveryGone })
	return remainder(exactly(o.Amount), remainder(exactly(sale.Amount), exactly(sale.GivenBack))), cancelled, err
}

// splitMoney fills in Whole, AtShop and InDoubt of a paid order, of which the parts have left rest.
func (tx *Tx) splitMoney(g *GivenBack, rest *big.Rat) error {
	atShop := knownAtShop(g.Parts)
	whole, sent, err := tx.wholeRefund(g.order, remainder(rest, atShop))
	if err != nil {
		return err
	}
	var ours, byGateway []*big.Rat
	for _, p := range g.Parts {
		if p.sent {
			ours = append(ours, exactly(p.Amount))
		}
		if p.sent && !p.byHand {
			byGateway = append(byGateway, exactly(p.Amount))
		}
	}
	if sent {
		ours, byGateway = append(ours, whole), append(byGateway, whole)
	}
	reported, cancelled, err := tx.reportedBack(g.order)
	if others := unexplained(reported, ours); others.Cmp(atShop) > 0 {
		atShop = others
	}
	most := atShop
	if cancelled {
		most = exactly(g.Paid)
	} else if unexplained(reported, byGateway).Sign() > 0 {
		most = reported
	}
	g.Whole, g.AtShop, g.InDoubt = g.text(whole), g.text(atShop), g.text(remainder(most, atShop))
	return err
}

// mostEchoes bounds the search of unexplained. Older refunds of ours are taken to be in every report.
const mostEchoes = 8

// unexplained is the least that remains of a sum when some of ours, which are oldest first, are taken off it.
func unexplained(reported *big.Rat, ours []*big.Rat) *big.Rat {
	for ; len(ours) > mostEchoes; ours = ours[1:] {
		reported = remainder(reported, ours[0])
	}
	rests := map[string]*big.Rat{reported.String(): reported}
	for _, amount := range ours {
		for _, rest := range slices.Collect(maps.Values(rests)) {
			if less := new(big.Rat).Sub(rest, amount); less.Sign() >= 0 {
				rests[less.String()] = less
			}
		}
	}
	return slices.MinFunc(slices.Collect(maps.Values(rests)), (*big.Rat).Cmp)
}

func knownAtShop(parts []Part) *big.Rat {
	most := new(big.Rat)
	for _, p := range parts {
		if known := exactly(p.atShop); known.Cmp(most) > 0 {
			most = known
		}
	}
	return most
}

const sqlHasParts = `SELECT 1 FROM part_refunds WHERE order_id = $1 LIMIT 1`

// HasParts reports whether a part of an order was ever given back.
func (tx *Tx) HasParts(orderID string) (bool, error) {
	return tx.find(sqlHasParts, []any{orderID}, new(int64))
}

const (
	sqlNoteAtShop = `UPDATE part_refunds SET at_shop = $2 WHERE order_id = $1`
	sqlStopParts  = stopUnbegun + ` AND effect_type || '' = '` + TicketPartRefund + `'`

	stoppedByShop = "the shop has given money of this order back itself; nothing was sent: discard it if that was this refund, or send it after all"
)

// WeighShopRefunds follows a vendor's report of refunds, once its sale is stored. If the shop has refunded more by itself,
// unsent parts are stopped: it may have been the same money. echo means that the report adds nothing to the parts of a delivered order.
func (tx *Tx) WeighShopRefunds(orderID string) (echo bool, err error) {
	if some, err := tx.HasParts(orderID); err != nil || !some {
		return false, err
	}
	g, err := tx.GivenBackOf(orderID)
	if err != nil || exactly(g.AtShop).Cmp(knownAtShop(g.Parts)) <= 0 {
		return err == nil && !g.order.Compensating, err
	}
	if _, err := tx.exec(sqlNoteAtShop, orderID, g.AtShop); err != nil {
		return false, err
	}
	if err := tx.DoubtRefund(orderID); err != nil {
		return false, err
	}
	_, err = tx.stopTickets(sqlStopParts, orderID, stoppedByShop)
	return false, err
}

const sqlStopRest = stopUnbegun + ` AND effect_type || '' = '` + TicketIssueRefund + `'`

// StopRest follows a vendor's report like WeighShopRefunds, for the refund of an order that was taken back. late means
// that the refund is too large by now, and was not stopped.
func (tx *Tx) StopRest(orderID string) (late bool, err error) {
	if takenBack, err := tx.Compensating(orderID); err != nil || !takenBack {
		return false, err
	}
	g, err := tx.GivenBackOf(orderID)
	if err != nil || !g.TooMuch() || SignOf(g.Whole) == 0 {
		return false, err
	}
	stopped, err := tx.stopTickets(sqlStopRest, orderID, g.AtShop+" "+g.Currency+" given back at the shop; nothing was sent: give the rest back by hand and discard it")
	return stopped == 0, err
}
