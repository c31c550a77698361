package receipt

import (
	"encoding/json"
	"fmt"

	"comanda/store"
)

func partsOf(s store.Story) []store.Part {
	if s.Back == nil {
		return nil
	}
	return s.Back.Parts
}

func articles(p store.Part) string {
	text, _ := json.Marshal(p.Lines) // they were read from JSON
	return string(text)
}

// partKeys are the keys of the refunds and releases that the order's parts ask for.
func (f facts) partKeys() map[string]bool {
	keys := map[string]bool{}
	for _, p := range partsOf(f.Story) {
		for _, key := range append(p.ReleaseKeys(f.Order.OrderID), p.Key) {
			keys[key] = true
		}
	}
	return keys
}

// partsAgainst: each part refund was asked for, and all refunds together are no more than was paid.
func (f facts) partsAgainst() string {
	asked := f.partKeys()
	for _, l := range f.Ledger {
		if l.EffectType == store.LedgerPartRefund && !asked[l.EffectKey] {
			return quote(l.EffectKey) + " happened, and is no part of this order"
		}
	}
	if _, open := f.open(); !open && len(asked) > 0 && f.Back.TooMuch() {
		return fmt.Sprintf("%s of %s %s given back", f.Back.Total, f.Back.Paid, f.Back.Currency)
	}
	return ""
}

func (f facts) partReleases() (n int) {
	for key := range f.partKeys() {
		if f.ledger[key].EffectType == store.LedgerRelease {
			n++
		}
	}
	return n
}

// linesReleased counts the lines whose stock is back, by a release of their own or by parts alone.
func (f facts) linesReleased() int {
	n := f.kinds[store.LedgerRelease] - f.partReleases()
	if f.Back == nil {
		return n
	}
	for _, l := range f.Back.Articles {
		if _, out := f.ledger[store.Key(store.LedgerInventory, f.Order.OrderID, l.SKU)]; out && f.Back.AllPutBack(l) {
			n++
		}
	}
	return n
}

// noRest reports whether parts, or the shop, left nothing for the order's own refund.
func (f facts) noRest() bool {
	return f.Back != nil && f.Back.All() && store.SignOf(f.Back.Whole) == 0 && f.kinds[store.LedgerRefund] == 0
}

// partsText ends the verdict on an order with parts.
func (f facts) partsText() string {
	n, done := 0, 0
	for _, p := range partsOf(f.Story) {
		if p.Counts() && p.Status != "discarded" {
			n++
		}
		if p.Status == "done" {
			done++
		}
	}
	if n == 0 {
		return ""
	}
	text := fmt.Sprintf("; %s of %s %s in %s, %d done", f.Back.InParts, f.Back.Paid, f.Back.Currency, plural(n, "part refund"), done)
	if f.kinds[store.LedgerPartRefund] > 0 {
		text += ": " + f.ways(store.LedgerPartRefund).say("paid out", "")
	}
	return text
}
