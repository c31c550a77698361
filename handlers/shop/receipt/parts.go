package receipt

import (
	"encoding/json"
	"fmt"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

func partsOf(s views.Story) []shop.Part {
	if s.Back == nil {
		return nil
	}
	return s.Back.Parts
}

func articles(p shop.Part) string {
	text, _ := json.Marshal(p.Lines) // they were read from JSON
	return string(text)
}

// partKeys are the keys of the refunds and releases that the order's returns ask for, beside its own refund.
func (f facts) partKeys() map[string]bool {
	keys := map[string]bool{}
	for _, p := range partsOf(f.Story) {
		for _, key := range append(p.ReleaseKeys(f.Order.OrderID), p.Key) {
			keys[f.ShopKey(key)] = true
		}
	}
	for _, r := range f.money.Returns {
		if completes(r) || (r.Cause == book.ForTicket && f.ledger[r.Key].EffectType == outbox.LedgerPartRefund) {
			keys[r.Key] = true
		}
	}
	return keys
}

// partsAgainst: each part refund was asked for.
func (f facts) partsAgainst() string {
	asked := f.partKeys()
	for _, l := range f.Ledger {
		if l.EffectType == outbox.LedgerPartRefund && !asked[l.EffectKey] {
			return quote(l.EffectKey) + " happened, and is no part of this order"
		}
	}
	return ""
}

func (f facts) partReleases() (n int) {
	for key := range f.partKeys() {
		if f.ledger[key].EffectType == outbox.LedgerRelease {
			n++
		}
	}
	return n
}

// linesReleased counts the lines whose stock is back, by a release of their own or by parts alone.
func (f facts) linesReleased() int {
	n := f.kinds[outbox.LedgerRelease] - f.partReleases()
	back := f.followedBack()
	if f.Back != nil {
		for _, l := range f.Back.Articles {
			back[l.SKU] = back[l.SKU] || f.Back.AllPutBack(l)
		}
	}
	for sku, isBack := range back {
		_, out := f.ledger[f.ShopKey(outbox.Key(outbox.LedgerInventory, f.Order.OrderID, sku))]
		if out && isBack {
			n++
		}
	}
	return n
}

// followedBack tells by SKU whether the movements that follow the shop have put back all that parts had left out.
func (f facts) followedBack() map[string]bool {
	back := map[string]bool{}
	if f.Money == nil {
		return back
	}
	moved := map[string]money.Amount{}
	for _, m := range f.Money.StockMoves() {
		_, done := f.ledger[m.Key]
		if done && m.For == book.ForChange {
			moved[m.SKU] = moved[m.SKU].Add(m.More)
		}
	}
	for _, a := range f.Money.Articles {
		decided := a.Quantity.Add(a.Removed).Sub(a.Added)
		back[a.SKU] = moved[a.SKU].Sign() < 0 && !decided.Add(moved[a.SKU]).Above(a.PutBack)
	}
	return back
}

// noRest reports whether parts, or refunds made elsewhere, had left nothing for the order's own refund.
func (f facts) noRest() bool {
	if slices.ContainsFunc(f.money.Returns, func(r book.Promised) bool { return isWhole(r) && !r.Paid.IsZero() }) {
		return false
	}
	return f.Back != nil && (f.Back.All() || f.money.carried() || len(f.money.Refunds) > 0)
}

// partsText ends the verdict on an order with parts.
func (f facts) partsText() string {
	var counted []shop.Part
	done := 0
	for _, p := range partsOf(f.Story) {
		if p.Counts() && p.Status != outbox.StatusDiscarded {
			counted = append(counted, p)
		}
		if p.Status == outbox.StatusDone {
			done++
		}
	}
	if len(counted) == 0 {
		return ""
	}
	noun := "part refund"
	if len(counted) == 1 && f.isWholeOrder(counted[0]) && !f.keepsOldWording(counted[0]) {
		noun = "refund"
	}
	text := fmt.Sprintf("; %s of %s %s in %s, %d done", f.Back.InParts, f.Back.Paid, f.Back.Currency, plural(len(counted), noun), done)
	if f.kinds[outbox.LedgerPartRefund] > 0 {
		text += ": " + f.ways(outbox.LedgerPartRefund).say("paid out", "")
	}
	return text
}

func (f facts) isWholeOrder(p shop.Part) bool {
	return f.money.returns[p.Key].Amount.Equal(f.money.Amount)
}

// keepsOldWording reports whether an older release may have finished a part, so that its receipt must keep its bytes. Those
// releases booked no uptime. One such movement is enough, because an echo can come after the upgrade.
func (f facts) keepsOldWording(p shop.Part) bool {
	if p.Status != outbox.StatusDone {
		return false
	}
	hasRefund := false
	for _, r := range f.money.Refunds {
		if !slices.Contains(r.Pays, p.Key) {
			continue
		}
		hasRefund = true
		if slices.ContainsFunc(r.Movements, lacksUptime) {
			return true
		}
	}
	return !hasRefund
}

func lacksUptime(m book.Movement) bool { return m.Known == book.Uptime{} }
