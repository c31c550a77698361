package upgrade

import (
	"maps"
	"regexp"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// This file reckons an order's sums as the programs before the book did, faults included. Only the comparison of
// `upgrade --check` uses it.

// OrderSums are the sums of GivenBack that an upgrade may change, as decimal text.
type OrderSums struct {
	Total   string `json:"total"`
	Left    string `json:"left"`
	InDoubt string `json:"in_doubt"`
}

var oldMoneyWords = regexp.MustCompile(`(?i)refund|charged.back|payment failed`)

func oldMoneyIsBack(d shop.Delivery) bool {
	return d.State == shop.DeliveryGone && (d.PaymentID != "" || oldMoneyWords.MatchString(d.Reason))
}

// sumsBefore are an order's sums. knownAtShop is the most that was noted with its parts as refunded by the shop.
func (o *oldOrder) sumsBefore(knownAtShop money.Amount) OrderSums {
	inParts, toAccount := o.inParts()
	rest := o.Amount.Less(inParts)
	var whole, atShop, inDoubt money.Amount
	if !o.Unpaid {
		whole, atShop, inDoubt = o.moneyBefore(knownAtShop, rest)
	} else {
		atShop = o.Amount.Less(toAccount).Less(o.stillAsked().Less(toAccount))
		if o.Standing == book.TakenBack {
			whole = rest.Less(atShop)
		}
	}
	total := inParts.Add(whole).Add(atShop)
	for _, p := range o.parts {
		if p.Promise == book.Waived && !o.inLedger(p.Key) {
			total = total.Sub(p.Amount)
		}
	}
	like := func(a money.Amount) string { return a.Like(o.Amount).String() }
	return OrderSums{Total: like(total), Left: like(rest.Less(whole).Less(atShop)), InDoubt: like(inDoubt)}
}

// moneyBefore reckons a paid order. The shop reported only a sum, which might hold any of our own refunds. What those could
// not explain was taken for refunded at the shop.
func (o *oldOrder) moneyBefore(knownAtShop, rest money.Amount) (whole, atShop, inDoubt money.Amount) {
	var ours, byGateway []money.Amount
	for _, r := range o.refunds {
		part, isPart := o.part(r.Key)
		isWhole := r.Key == outbox.Key(outbox.LedgerRefund, o.ID)
		if !isPart && !isWhole { // another program's ticket did not count
			continue
		}
		done := r.How != ""
		amount := part.Amount
		if isWhole && (done || r.Status != outbox.StatusDiscarded) {
			whole = o.wholeBefore(r, rest.Less(knownAtShop))
			amount = whole
		}
		simulatedPart := !isWhole && r.How == "local"
		mayBeReported := r.mayBeMade() || (done && !simulatedPart)
		if !mayBeReported {
			continue
		}
		ours = append(ours, amount)
		if isWhole || r.How != "by hand" {
			byGateway = append(byGateway, amount)
		}
	}
	reported, cancelled := o.reportedBefore()
	atShop = money.Max(knownAtShop, unexplained(reported, ours))
	switch {
	case cancelled:
		inDoubt = o.Amount.Less(atShop)
	case !unexplained(reported, byGateway).IsZero():
		inDoubt = reported.Less(atShop)
	}
	return whole, atShop, inDoubt
}

// wholeBefore is the amount of the one refund of a whole order. Without its payload it was taken to be the rest.
func (o *oldOrder) wholeBefore(r oldRefund, rest money.Amount) money.Amount {
	if r.Payload == "" {
		return rest
	}
	text, currency := shop.RefundMoney(r.Payload)
	amount, err := money.Parse(text)
	if err != nil {
		return money.Amount{}
	}
	if currency != o.Currency {
		return money.Amount{}
	}
	return amount
}

// inDoubt reports whether a send has an outcome that is not cleared up.
func (r oldRefund) inDoubt() bool {
	return slices.ContainsFunc(r.attempts, func(a outbox.Attempt) bool {
		undecided := a.Outcome == nil || slices.Contains([]string{"unknown", "pending", "unclear"}, *a.Outcome)
		return a.Kind == "send" && a.ClosedSeq == 0 && undecided
	})
}

func (r oldRefund) mayBeMade() bool {
	_, taken := oldKey{oldRefund: r}.firstWith("pending", shop.FailedLater)
	return taken || r.inDoubt()
}

// reportedBefore is how much less the vendor holds of the order than at its decision.
func (o *oldOrder) reportedBefore() (reported money.Amount, cancelled bool) {
	switch {
	case o.sale.Currency == "":
		return money.Amount{}, false
	case slices.ContainsFunc(o.told, oldMoneyIsBack):
		return o.Amount, false
	}
	held := o.sale.Amount.Less(o.sale.GivenBack)
	cancelled = slices.ContainsFunc(o.told, func(d shop.Delivery) bool { return d.State == shop.DeliveryGone })
	return o.Amount.Less(held), cancelled
}

// mostEchoes bounds the search of unexplained.
const mostEchoes = 8

// unexplained is the least that remains of a sum when some of ours are taken off it.
func unexplained(reported money.Amount, ours []money.Amount) money.Amount {
	for ; len(ours) > mostEchoes; ours = ours[1:] {
		reported = reported.Less(ours[0])
	}
	rests := map[money.Amount]bool{reported: true}
	for _, amount := range ours {
		for _, rest := range slices.Collect(maps.Keys(rests)) {
			if !amount.Above(rest) {
				rests[rest.Sub(amount)] = true
			}
		}
	}
	return slices.MinFunc(slices.Collect(maps.Keys(rests)), money.Amount.Cmp)
}
