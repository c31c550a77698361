package report

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"comanda/handlers/text/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/journal"
	"comanda/store/outbox"
)

// Year is a span that PeriodOf does not have.
const Year = "year"

// ReceiptsPeriod is PeriodOf with the span Year too.
func ReceiptsPeriod(span, date string, now time.Time) (Period, error) {
	if span != Year {
		return PeriodOf(span, date, now)
	}
	day, err := PeriodOf(Day, date, now)
	first := time.Date(day.From.Year(), time.January, 1, 0, 0, 0, 0, time.UTC)
	return Period{Year, beginning(first, now.Location()), beginning(first.AddDate(1, 0, 0), now.Location())}, err
}

// receiptsAPage is how many receipts one transaction reads.
const receiptsAPage = 500

// Receipts lists the till's sales of a period and then its returns, whose amounts are negative. A receipt has a row for
// each tax rate or pair of rates, and its payments stand in the first, so that every column of amounts can be added up.
// totals has the sums by currency and rate of the rows that were read, so it is written second.
func Receipts(ctx context.Context, db *store.DB, p Period, say Words) (receipts, totals spreadsheet.Stream) {
	return receiptsByPage(ctx, db, p, say, receiptsAPage)
}

func receiptsByPage(ctx context.Context, db *store.DB, p Period, say Words, limit int) (receipts, totals spreadsheet.Stream) {
	x := &export{zone: p.From.Location(), kinds: map[till.Kind]string{till.Sale: say("sale"), till.Return: say("return")}}
	receipts = say.stream("receipts", "number", "kind", "time", "till", "cashier", "order", "currency", "tax_rate", "net", "tax", "total",
		"rounding", "cash", "card", "transfer", "account", "first_tax_rate", "first_tax", "tax_at_rate")
	receipts.Rows = func(yield func([]spreadsheet.Cell, error) bool) {
		for e, err := range entriesOf(ctx, db, p, limit) {
			if err != nil {
				yield(nil, err)
				return
			}
			for _, row := range x.rows(e) {
				if !yield(row, nil) {
					return
				}
			}
		}
	}
	totals = say.stream("totals", "currency", "tax_rate", "net", "tax", "total", "first_tax_rate", "first_tax", "tax_at_rate")
	totals.Rows = func(yield func([]spreadsheet.Cell, error) bool) {
		for _, sum := range x.sums {
			if !yield(slices.Concat(sum.cells(), sum.eachTax()), nil) {
				return
			}
		}
	}
	return receipts, totals
}

func (say Words) stream(name string, columns ...string) spreadsheet.Stream {
	s := spreadsheet.Stream{Name: say(name)}
	for _, column := range columns {
		s.Header = append(s.Header, say(column))
	}
	return s
}

// entriesOf reads in pages, so that no transaction stays open while a slow client takes its rows. The journal only grows,
// so no page misses or repeats an entry of another.
func entriesOf(ctx context.Context, db *store.DB, p Period, limit int) iter.Seq2[till.Entry, error] {
	return func(yield func(till.Entry, error) bool) {
		for _, kind := range []till.Kind{till.Sale, till.Return} {
			last := till.Entry{Kind: kind, At: p.From.UnixMilli()}
			for more := true; more; {
				var page []till.Entry
				err := db.View(ctx, func(tx *outbox.Tx) (err error) {
					page, err = journal.In(tx).TillEntriesAfter(last, p.To.UnixMilli(), limit)
					return err
				})
				if err != nil {
					yield(last, fmt.Errorf("read the till's receipts: %w", err))
					return
				}
				for _, last = range page {
					if !yield(last, nil) {
						return
					}
				}
				more = len(page) == limit
			}
		}
	}
}

// export makes the rows of receipts, and adds them up.
type export struct {
	zone  *time.Location
	kinds map[till.Kind]string
	sums  []share // by currency and rate
}

// share is an amount with one tax rate, or one pair of them.
type share struct {
	till.TaxSum
	currency till.Currency
	rated    bool // false for the return of an order that was not sold at the till, whose tax the journal does not know
}

func (s share) cells() []spreadsheet.Cell {
	cells := []spreadsheet.Cell{spreadsheet.Text(string(s.currency)), {}, {}, {}, amountCell(s.Total)}
	if s.rated {
		cells[1], cells[2], cells[3] = amountCell(s.Rate.Short()), amountCell(s.Total.Sub(s.Tax)), amountCell(s.Tax)
	}
	return cells
}

// eachTax splits the tax of a share into its first tax, if it has two, and the one at its rate.
func (s share) eachTax() []spreadsheet.Cell {
	cells := make([]spreadsheet.Cell, 3)
	if !s.FirstRate.IsZero() {
		cells[0], cells[1] = amountCell(s.FirstRate.Short()), amountCell(s.FirstTax)
	}
	if s.rated {
		cells[2] = amountCell(s.Tax.Sub(s.FirstTax))
	}
	return cells
}

func amountCell(a money.Amount) spreadsheet.Cell { return spreadsheet.Number(a.String()) }

func (x *export) rows(e till.Entry) (all [][]spreadsheet.Cell) {
	signed := func(a money.Amount) money.Amount {
		if e.Kind.PaysOut() {
			return a.Neg()
		}
		return a
	}
	taxes := e.Taxes()
	if len(e.Lines) == 0 {
		taxes = []till.TaxSum{{Total: e.Total}}
	}
	text := spreadsheet.Text
	head := []spreadsheet.Cell{text(e.Number.String()), text(x.kinds[e.Kind]), spreadsheet.Time(time.UnixMilli(e.At).In(x.zone)), text(e.Till), text(e.Who), text(e.OrderID)}
	paid := []spreadsheet.Cell{amountCell(signed(e.Rounding))}
	for _, w := range []till.Way{till.Cash, till.Card, till.Transfer, till.Account} {
		paid = append(paid, amountCell(signed(e.By(w))))
	}
	for _, t := range taxes {
		t.Total, t.Tax, t.FirstTax = signed(t.Total), signed(t.Tax), signed(t.FirstTax)
		s := share{t, e.Currency, len(e.Lines) > 0}
		all = append(all, slices.Concat(head, s.cells(), paid, s.eachTax()))
		x.add(s)
		clear(paid)
	}
	return all
}

func (x *export) add(s share) {
	i := slices.IndexFunc(x.sums, func(sum share) bool {
		return sum.currency == s.currency && sum.rated == s.rated && sum.CompareRates(s.TaxSum) == 0
	})
	if i >= 0 {
		x.sums[i].TaxSum = x.sums[i].Plus(s.TaxSum)
		return
	}
	x.sums = append(x.sums, s)
	slices.SortStableFunc(x.sums, func(a, b share) int { return cmp.Or(cmp.Compare(a.currency, b.currency), a.CompareRates(b.TaxSum)) })
}
