package journal

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/shop"
)

const (
	entryTable = `seq, kind, act_id, digest, series, n, till, drawer, order_id, currency, total, rounding, change, line_items, payments, closing, note, who, at,
	approver, corrects, details`
	selectEntries = `SELECT ` + entryTable + `, coalesce(CASE WHEN kind IN ('payment', 'unpayment')
	THEN (SELECT customer_id FROM credit_entries WHERE entry_key = '` + shop.EntryPayment + `:' || CASE j.kind WHEN 'payment' THEN j.series || '-P' || j.n ELSE j.act_id END)
	ELSE (SELECT customer_id FROM orders WHERE order_id = j.order_id) END, '') FROM till_journal AS j`
)

func scanEntry(scan func(...any) error, e *till.Entry) error {
	var t entryTexts
	if err := scan(&e.Seq, (*string)(&e.Kind), &e.ID, &e.Digest, &e.Number.Series, &e.Number.N, &e.Till, &e.Drawer, &e.OrderID, (*string)(&e.Currency),
		&t.total, &t.rounding, &t.change, &t.lines, &t.payments, &t.closing, &e.Note, &e.Who, &e.At,
		&e.Approver, new(string), &t.details, &e.CustomerID); err != nil {
		return err
	}
	e.Number.Kind = e.Kind
	if e.CustomerID == till.WalkIn {
		e.CustomerID = ""
	}
	if err := t.parseInto(e); err != nil {
		return fmt.Errorf("the till's entry %s: %v: %w", e.Number, err, shop.ErrUnreadable)
	}
	return nil
}

// entryTexts are the columns of an entry that hold an amount or JSON.
type entryTexts struct{ total, rounding, change, lines, payments, closing, details string }

func (t entryTexts) parseInto(e *till.Entry) (err error) {
	if e.Total, err = money.Parse(t.total); err != nil {
		return err
	}
	if e.Rounding, err = money.Parse(t.rounding); err != nil {
		return err
	}
	if e.Change, err = money.Parse(t.change); err != nil {
		return err
	}
	var lines []till.CostedLine
	if err := json.Unmarshal([]byte(t.lines), &lines); err != nil {
		return err
	}
	e.Lines = make([]till.Line, len(lines))
	for i, l := range lines {
		e.Lines[i] = l.Line
		e.Lines[i].Cost = l.Cost
	}
	if err := json.Unmarshal([]byte(t.payments), &e.Payments); err != nil {
		return err
	}
	if t.details != "" {
		if err := json.Unmarshal([]byte(t.details), &e.Details); err != nil {
			return err
		}
	}
	if t.closing == "" {
		return nil
	}
	return json.Unmarshal([]byte(t.closing), &e.Closing)
}

// By till_journal_once.
const sqlEntryByID = selectEntries + ` WHERE kind = $1 AND act_id = $2`

// TillEntryByID returns the entry that a caller's id has booked.
func (tx *Tx) TillEntryByID(kind till.Kind, id string) (till.Entry, bool, error) {
	e, found, err := db.First(tx.sql, sqlEntryByID, []any{string(kind), id}, scanEntry)
	if err != nil {
		return e, false, err
	}
	err = tx.nameCustomer(&e)
	return e, found, err
}

// nameCustomer gives an entry the present name of its customer. A customer who was added at the till has the first name
// as its id.
func (tx *Tx) nameCustomer(e *till.Entry) error {
	if e.CustomerID == "" {
		return nil
	}
	customer, _, err := tx.shop.Customer(e.CustomerID)
	e.CustomerName = customer.Name
	return err
}

// By till_journal_number.
const sqlEntryByNumber = selectEntries + ` WHERE kind = $1 AND series = $2 AND n = $3`

// TillEntry returns the entry with a number as it is printed, scanned or typed, or the sale with an order's id. Like
// the lists, it comes with its corrections.
// A correction of stock has no paper, and is not found: cashiers look entries up by number, and must not see a cost.
func (tx *Tx) TillEntry(name string) (till.Entry, bool, error) {
	n, is := till.NumberOf(name)
	if !is {
		n, is = till.ParseNumber(name)
	}
	if !is {
		return till.Entry{}, false, nil
	}
	e, found, err := tx.firstRestated(sqlEntryByNumber, string(n.Kind), n.Series, n.N)
	if e.IsOfStock() {
		return till.Entry{}, false, err
	}
	return e, found, err
}

// By till_journal_returns.
const sqlReturns = selectEntries + ` WHERE order_id = $1 AND kind = 'return' ORDER BY +seq`

// TillReturns lists the returns that the tills have taken for an order, oldest first.
func (tx *Tx) TillReturns(orderID string) ([]till.Entry, error) {
	return db.Collect(tx.sql, sqlReturns, []any{orderID}, scanEntry)
}

// JournalFilter chooses a page of the journal.
type JournalFilter struct {
	Kind        till.Kind // needed, unless Drawer is given
	From, Until int64     // with Kind: Unix milliseconds, Until excluded; 0 is no bound
	Drawer      int64
	Before      int64 // the Seq of the last entry of the page before
	Limit       int
}

const (
	// By till_journal_kind_at.
	sqlEntriesOfKind = selectEntries + ` WHERE kind = $1 AND at >= $2 AND at < $3 AND at <= coalesce((SELECT b.at FROM till_journal AS b WHERE b.seq = $4), $3)
	AND (+seq < $4 OR at < (SELECT b.at FROM till_journal AS b WHERE b.seq = $4)) ORDER BY at DESC, seq DESC LIMIT $5`
	// By till_journal_drawer. Memos are listed only by their kind, since a caller may add up all that it gets.
	sqlEntriesOfDrawer = selectEntries + ` WHERE drawer = $1 AND seq < $2
	AND (kind || '' = $3 OR ($3 = '' AND kind || '' NOT IN ('no_sale', 'void', 'correction', 'delivery'))) ORDER BY seq DESC LIMIT $4`
)

// TillEntries lists entries, newest first.
func (tx *Tx) TillEntries(f JournalFilter) ([]till.Entry, error) {
	before := cmp.Or(f.Before, math.MaxInt64)
	if f.Drawer != 0 {
		return tx.restated(sqlEntriesOfDrawer, f.Drawer, before, string(f.Kind), f.Limit)
	}
	return tx.restated(sqlEntriesOfKind, string(f.Kind), f.From, cmp.Or(f.Until, math.MaxInt64), before, f.Limit)
}
