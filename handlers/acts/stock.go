package acts

import (
	"slices"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/views"
)

// Stock is what became of a return's articles: a key for translations.
type Stock string

const (
	stockBack  Stock = "back"  // by the warehouse's word, a person's, with the shop's refund, or in this file's own stock
	stockDue   Stock = "due"   // its release is not done yet, or waits for the match of its line
	stockNoted Stock = "noted" // its release is simulated
	stockKept  Stock = "kept"  // no release was asked for, or it was discarded
)

// stocks are in the order in which one article's state hides that of the others.
var stocks = []Stock{stockBack, stockDue, stockNoted, stockKept}

// String is the state in English.
func (s Stock) String() string {
	return map[Stock]string{stockBack: "back into stock", stockDue: "not in stock again yet",
		stockNoted: "no warehouse was told: put them back by hand", stockKept: "not back into stock"}[s]
}

// StockOf tells from the ledger whether a return's articles are in stock again. It is "" if none of them has left it.
func StockOf(story views.Story, r book.Return, to Connected) Stock {
	worst, order := -1, story.Money.OrderID
	for _, l := range r.Lines {
		line := story.ShopKey(outbox.Key(outbox.LedgerInventory, order, l.SKU))
		if !slices.ContainsFunc(story.Ledger, func(l outbox.LedgerRow) bool { return l.EffectKey == line }) {
			continue
		}
		if r.Restock && l.PutBack.IsZero() { // a change at the shop had put it back before
			continue
		}
		state := stockKept
		if !l.PutBack.IsZero() {
			state = releaseState(story, story.ShopKey(outbox.Key(outbox.LedgerRelease, order, l.SKU, r.ID)), to.Warehouse || story.Stocked[l.SKU] || story.AwaitsRefund)
		}
		worst = max(worst, slices.Index(stocks, state))
	}
	if worst < 0 {
		return ""
	}
	return stocks[worst]
}

func releaseState(story views.Story, key string, willMove bool) Stock {
	done := slices.IndexFunc(story.Ledger, func(l outbox.LedgerRow) bool { return l.EffectKey == key })
	switch {
	case done >= 0 && story.How(story.Ledger[done]) != "local":
		return stockBack
	case slices.Contains(story.AwaitingMatch, key): // a person who noted the goods by hand would book them twice
		return stockDue
	case done >= 0:
		return stockNoted
	case slices.ContainsFunc(story.Tickets, func(t outbox.Ticket) bool { return t.Key == key && t.Status == outbox.StatusDiscarded }):
		return stockKept
	case !willMove && !slices.ContainsFunc(story.Tickets, func(t outbox.Ticket) bool { return t.Key == key && t.Status == outbox.StatusReview }):
		return stockNoted
	}
	return stockDue
}
