// Package reconcile compares a gateway's statement with the shop's refunds.
//
// It finds the columns (columns.go), picks the refunds out of charges and fees (statement.go), pairs them with those
// in the book (match.go, chargebacks.go) and reports the rest (report.go). It changes no refund, and keeps nothing of a statement
// but a person's choice of columns and the disputes that a person books.
//
// A statement's refunds are matched by the gateway's reference. A row without one is matched by its payment or order, within
// seven days. A chargeback is compared only if it belongs to a known order, and the refunds of other gateways are left out.
// Without given days, the period runs from the first row's day to the last row's.
package reconcile

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"comanda/handlers/text/spreadsheet"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/views"
)

// Options are a person's choices.
type Options struct {
	Layout   Layout // remembered once a statement was read with it
	Anew     bool   // Layout replaces the remembered one, and is not laid over it
	From, To string // the period's first and last day, "2026-01-31"; "" means that of the statement's rows
	Book     string // the Book of the finding to book, All, or ""
	Zone     *time.Location
	Who      string
}

// All books every finding that can be booked.
const All = "all"

// Run reads a statement and compares it. A file that can't be read gives a Report with Faults. After a booking, the
// Report has the differences that remain.
func Run(ctx context.Context, db *store.DB, data []byte, opt Options) (*Report, error) {
	r, err := run(ctx, db, data, opt)
	if err != nil || opt.Book == "" || len(r.Faults) > 0 {
		return r, err
	}
	booked, err := r.book(ctx, db, opt)
	if err == nil && booked > 0 {
		r, err = run(ctx, db, data, opt)
	}
	if err != nil {
		return nil, err
	}
	r.Booked, r.Notes = booked, append(r.Notes, disputesBooked.With(booked))
	return r, nil
}

func run(ctx context.Context, db *store.DB, data []byte, opt Options) (*Report, error) {
	opt.Zone = cmp.Or(opt.Zone, time.Local)
	r := &Report{Findings: []Finding{}, Totals: []Total{}}
	sheets, notes, faults := spreadsheet.Read(data, append(allNames(), spreadsheet.Choice(opt.Layout.Columns).Names()...))
	r.Notes, r.Faults = notes, faults
	if faults != nil {
		return r, nil
	}
	main := mainSheet(sheets)
	digest, kept := headerDigest(main.Header), ""
	if err := db.View(ctx, func(tx *outbox.Tx) (err error) {
		kept, err = views.In(tx).StatementLayout(digest)
		return err
	}); err != nil {
		return nil, err
	}
	if !opt.Anew {
		_ = json.Unmarshal([]byte(kept), &r.Layout) // without one, columns are found by name
	}
	r.Layout = r.Layout.with(opt.Layout)
	st := r.read(sheets, main, opt.Zone)
	if len(r.Faults) > 0 {
		return r, nil
	}
	p := r.period(st, opt)
	if len(r.Faults) > 0 {
		return r, nil
	}
	if err := r.compare(ctx, db, st, p, vendorOf(main)); errors.Is(err, views.ErrManyRefunds) {
		r.Faults = append(r.Faults, longPeriod.With(r.From, r.To))
		return r, nil
	} else if err != nil {
		return nil, err
	}
	layout, _ := json.Marshal(r.Layout) // texts always can be
	if string(layout) != "{}" {
		r.Notes = append(r.Notes, remembered.With())
	}
	if string(layout) == cmp.Or(kept, "{}") {
		return r, nil
	}
	return r, db.Update(ctx, func(tx *outbox.Tx) error {
		return views.In(tx).KeepStatementLayout(digest, string(layout), opt.Who)
	})
}

// mainSheet is the sheet whose header a layout belongs to: one with known columns, or else the widest.
func mainSheet(sheets []spreadsheet.Sheet) spreadsheet.Sheet {
	rank := func(s spreadsheet.Sheet) int {
		if _, faults := findColumns(s, Layout{}); faults == nil {
			return 1<<20 + len(s.Header)
		}
		return len(s.Header)
	}
	return slices.MaxFunc(sheets, func(a, b spreadsheet.Sheet) int { return rank(a) - rank(b) })
}

func (r *Report) read(sheets []spreadsheet.Sheet, main spreadsheet.Sheet, zone *time.Location) *statement {
	st := &statement{others: map[string]int{}}
	c, faults := findColumns(main, r.Layout)
	r.Header, r.Columns = main.Header, main.Named(c)
	r.Faults.Add(spreadsheet.Place{Sheet: main.Name}, faults...)
	if faults != nil {
		return st
	}
	// Where sheets have no types, one may be called "Refunds" and another "Payments".
	byName := slices.ContainsFunc(sheets, func(s spreadsheet.Sheet) bool { return hasStem(s.Name, refundStems) })
	for _, s := range sheets {
		if c, faults := findColumns(s, r.Layout); faults != nil || (byName && len(c["type"]) == 0 && !hasStem(s.Name, refundStems)) {
			st.notes.Add(spreadsheet.Place{Sheet: s.Name}, sheetSkipped.With())
		} else {
			st.read(s, c, r.Layout, zone)
		}
	}
	r.Notes, r.Faults = append(r.Notes, st.notes...), st.faults
	if len(st.others) > 0 && len(st.lines) == 0 {
		r.Notes = append(r.Notes, NoRefundRows.With(counted(st.others)))
	} else if len(st.others) > 0 {
		r.Notes = append(r.Notes, otherRows.With(counted(st.others)))
	}
	return st
}

// period is the days that a statement covers, in Unix milliseconds, the end left out. Where they are taken from its
// rows, only the time from sureFrom to sureTo is known to be covered.
type period struct{ from, to, sureFrom, sureTo int64 }

func (p period) has(at int64) bool { return p.from <= at && at < p.to }

func (r *Report) period(st *statement, opt Options) period {
	if st.first.IsZero() && (opt.From == "" || opt.To == "") {
		why := NoPeriod
		if len(st.lines)+len(st.chargebacks)+len(st.others) == 0 {
			why = noRows
		}
		r.Faults = append(r.Faults, why.With())
		return period{}
	}
	r.From, r.To = cmp.Or(opt.From, st.first.In(opt.Zone).Format(time.DateOnly)), cmp.Or(opt.To, st.last.In(opt.Zone).Format(time.DateOnly))
	from, badFrom := time.ParseInLocation(time.DateOnly, r.From, opt.Zone)
	to, badTo := time.ParseInLocation(time.DateOnly, r.To, opt.Zone)
	if badFrom != nil || badTo != nil || to.Before(from) {
		r.Faults = append(r.Faults, badPeriod.With(r.From, r.To))
	}
	p := period{from: from.UnixMilli(), to: to.AddDate(0, 0, 1).UnixMilli()}
	p.sureFrom, p.sureTo = p.from, p.to
	if opt.From == "" { // statements round to the minute
		p.sureFrom = st.first.Add(-time.Minute).UnixMilli()
	}
	if opt.To == "" {
		p.sureTo = st.last.Add(time.Minute).UnixMilli()
	}
	return p
}

// ours reads the refunds around the period, the open ones, and those of any time that a line names. It gives each
// line its orders, which may have no refund. Of several, those that were paid at the statement's gateway count.
func ours(ctx context.Context, db *store.DB, lines []*Line, p period, gateway string) (refunds []*views.Refund, err error) {
	var orders []string
	if err := db.View(ctx, func(tx *outbox.Tx) (err error) {
		orders, err = views.In(tx).OrdersWithRefunds(p.from-lag.Milliseconds(), p.to+lag.Milliseconds())
		return err
	}); err != nil {
		return nil, err
	}
	elsewhere := func(o views.NamedOrder) bool { return !strings.Contains(spreadsheet.Key(o.Gateway), gateway) }
	if err := inPages(ctx, db, lines, func(tx *outbox.Tx, l *Line) (err error) {
		l.orders, err = views.In(tx).OrdersOnStatement(l.ids[ofRefund], l.ids[ofPayment], l.ids[ofOrder])
		if here := slices.DeleteFunc(slices.Clone(l.orders), elsewhere); len(here) > 0 {
			l.orders = here
		}
		for _, o := range l.orders {
			orders = append(orders, o.ID)
		}
		return err
	}); err != nil {
		return nil, err
	}
	slices.Sort(orders)
	err = inPages(ctx, db, slices.Compact(orders), func(tx *outbox.Tx, id string) error {
		some, err := views.In(tx).RefundsOf(id)
		for i := range some {
			refunds = append(refunds, &some[i])
		}
		return err
	})
	return refunds, err
}

// inPages keeps each read short.
func inPages[T any](ctx context.Context, db *store.DB, all []T, do func(*outbox.Tx, T) error) error {
	for page := range slices.Chunk(all, 500) {
		if err := db.View(ctx, func(tx *outbox.Tx) error {
			for _, one := range page {
				if err := do(tx, one); err != nil {
					return err
				}
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}
