package home

import (
	"slices"
	"time"

	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/report"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// OrdersPart is what is read for the first page of a web shop, and of the lesson.
type OrdersPart struct {
	Today     []views.SourceTotal // by currency; beside a counter also by source, and without the till
	Simulated map[string]bool     // by currency: today's refunds may have been simulated
	Owed      string              // the sums of the refunds that are on their way, or ""
	Failed    string              // the sums of those that need a person, or ""
	Held      bool                // an order has come today and waits undecided, so it is in no total
}

// read takes the totals since the shop's midnight.
func (p *OrdersPart) read(tx *outbox.Tx, zone *time.Location, besideCounter bool) error {
	day, err := report.PeriodOf(report.Day, "", time.UnixMilli(tx.Now()).In(zone))
	if err != nil {
		return err
	}
	from, to := day.From.UnixMilli(), day.To.UnixMilli()
	var totals views.Totals
	var atTill map[till.Currency]till.Sums
	var held []shop.Sale
	err = tx.Together(
		func() (err error) { held, err = shop.In(tx).HeldSales("", 0, 1); return err },
		func() (err error) { totals, err = views.In(tx).Totals(from, to); return err },
		func() (err error) { atTill, err = journal.In(tx).TillTotals(from, to); return err })
	if err != nil {
		return err
	}
	p.Held = len(held) > 0 && held[0].FirstAt >= from
	p.Simulated = map[string]bool{}
	for _, t := range totals.ByCurrency {
		returned, _ := money.Parse(t.Returned.Amount) // the store wrote it
		p.Simulated[t.Currency] = returned.Above(atTill[till.Currency(t.Currency)].Amount(till.Return, ""))
		p.Today = append(p.Today, views.SourceTotal{Total: t})
	}
	if besideCounter {
		p.Today = slices.DeleteFunc(totals.BySource, func(t views.SourceTotal) bool {
			hasOnlyPaymentsOfDebt := t.Sold.N+t.Returned.N+t.Cancelled.N == 0
			return t.Source == book.Till || hasOnlyPaymentsOfDebt
		})
	}
	return nil
}

// owedText is the sums of the refunds among some tickets, of whatever day they are.
func owedText(l *page.Language, tickets []views.OpenTicket) string {
	o := orders.SumOwed(tickets)
	if o.Partial && len(o.Sums) > 0 {
		return "≥\u00a0" + l.SumsText(o.Sums)
	}
	return l.SumsText(o.Sums)
}
