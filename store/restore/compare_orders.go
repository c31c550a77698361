package restore

import (
	"cmp"
	"encoding/json"

	"comanda/schema/book"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// pageSize is how many rows of the replaced file are compared by one query of the restored one.
const pageSize = 500

// inPages streams the rows of a query of the replaced file. Those before an error are compared too.
func inPages[T any](c *comparison, query string, scanRow func(func(...any) error, *T) error, compare func(page []T) error) error {
	var page []T
	err := c.replaced.each(query, nil, func(scan func(...any) error) error {
		var row T
		if err := scanRow(scan, &row); err != nil {
			return err
		}
		page = append(page, row)
		if len(page) < pageSize {
			return nil
		}
		full := page
		page = nil
		return compare(full)
	})
	if len(page) == 0 {
		return err
	}
	return cmp.Or(err, compare(page))
}

// listOf is the argument of shop.InTexts for one field of some rows.
func listOf[T any](rows []T, field func(T) string) []any {
	texts := make([]string, len(rows))
	for i, row := range rows {
		texts[i] = field(row)
	}
	return []any{shop.TextList(texts)}
}

// rowSource runs a query of one of the two files.
type rowSource func(query string, args []any, row func(scan func(...any) error) error) error

// setOf reads a column of texts. Beside an error it returns those that it had read.
func setOf(each rowSource, query string, args []any) (map[string]bool, error) {
	set := map[string]bool{}
	err := each(query, args, func(scan func(...any) error) error {
		var text string
		if err := scan(&text); err != nil {
			return err
		}
		set[text] = true
		return nil
	})
	return set, err
}

func (c *comparison) addKnown(kind outbox.DifferenceKind, subject, item string, known any) {
	text, _ := json.Marshal(known) // texts, numbers and amounts always can be
	c.found = append(c.found, outbox.Difference{Kind: kind, Subject: subject, Item: item, Known: text})
}

type decidedOrder struct {
	id string
	shop.KnownDecision
}

const (
	decidedColumns = `order_id, CASE WHEN decision <> '` + outbox.LedgerInventory + `' THEN '` + string(book.Refused) + `'
		WHEN compensating = 1 THEN '` + string(book.TakenBack) + `' ELSE '` + string(book.Accepted) + `' END, customer_id, amount, currency, decided_at`
	sqlReplacedOrders = `SELECT ` + decidedColumns + ` FROM orders ORDER BY rowid`
	sqlRestoredOrders = `SELECT ` + decidedColumns + ` FROM orders WHERE order_id` + shop.InTexts
	sqlWithdrawn      = `SELECT order_id, at FROM remarks WHERE says = '` + string(book.Withdrawn) + `'`
	// The orders that an earlier restore has held for another decision, and that no person has let go ahead, with that decision.
	sqlStopped = `SELECT order_id, json_extract(names, '$[0]') FROM remarks AS hold WHERE says = '` + string(book.Held) + `' AND word = '` + string(book.OtherDecision) + `'
	AND names <> '' AND NOT EXISTS (SELECT 1 FROM remarks WHERE order_id = hold.order_id AND +seq > hold.seq
		AND says = '` + string(book.NotInstead) + `' AND word IN ('', '` + string(book.AskHeld) + `')) ORDER BY seq`
	sqlTillSeries = `SELECT series FROM till_series`
)

func scanDecided(scan func(...any) error, o *decidedOrder) error {
	return scan(&o.id, (*string)(&o.Standing), &o.CustomerID, &o.Amount, &o.Currency, &o.At)
}

// compareOrders finds the orders and the till's sales that the backup lacks, and the orders that have another outcome in it.
func (c *comparison) compareOrders() error {
	cancelledHere, err := byOrder[int64](c.tx.sql.Each, sqlWithdrawn)
	if err != nil {
		return err
	}
	stoppedHere, err := byOrder[string](c.tx.sql.Each, sqlStopped)
	if err != nil {
		return err
	}
	cancelled, cancelledErr := byOrder[int64](c.replaced.each, sqlWithdrawn)
	stopped, stoppedErr := byOrder[string](c.replaced.each, sqlStopped)
	series, seriesErr := setOf(c.replaced.each, sqlTillSeries, nil)
	inherited := c.inheritedDecisions()
	err = inPages(c, sqlReplacedOrders, scanDecided, func(page []decidedOrder) error {
		rows, err := db.Collect(c.tx.sql, sqlRestoredOrders, listOf(page, func(o decidedOrder) string { return o.id }), scanDecided)
		if err != nil {
			return err
		}
		restored := map[string]book.Facts{}
		for _, o := range rows {
			_, isCancelled := cancelledHere[o.id]
			restored[o.id] = outcomeFacts(o.Standing, isCancelled)
		}
		for _, o := range page {
			if at, isCancelled := cancelled[o.id]; isCancelled {
				o.Cancelled, o.At = true, at
			}
			isStoppedSince := stopped[o.id] != stoppedHere[o.id] && stopped[o.id] != ""
			if isStoppedSince && !o.Cancelled { // its own decision was never carried out
				o.KnownDecision = o.WithOutcome(stopped[o.id])
			}
			number, isNumber := till.NumberOf(o.id)
			switch {
			case inherited[o.id], restored[o.id].HasOutcome(o.Outcome()):
			case isNumber && series[number.Series]:
				c.addKnown(outbox.OfSale, o.id, "", shop.KnownSale{CustomerID: o.CustomerID, Amount: o.Amount, Currency: o.Currency, At: o.At})
			default:
				c.addKnown(outbox.OfDecision, o.id, "", o.KnownDecision)
			}
		}
		return nil
	})
	return cmp.Or(err, cancelledErr, stoppedErr, seriesErr)
}

// inheritedDecisions are the orders that the replaced file holds itself. Its own decision of them is not the one that money
// and goods have followed.
func (c *comparison) inheritedDecisions() map[string]bool {
	inherited := map[string]bool{}
	for _, d := range c.found {
		if d.Kind == outbox.OfDecision {
			inherited[d.Subject] = true
		}
	}
	return inherited
}

// byOrder reads a query of an order's id and a value. Beside an error it returns those that it had read.
func byOrder[T any](each rowSource, query string) (map[string]T, error) {
	all := map[string]T{}
	err := each(query, nil, func(scan func(...any) error) error {
		var id string
		var value T
		if err := scan(&id, &value); err != nil {
			return err
		}
		all[id] = value
		return nil
	})
	return all, err
}

func outcomeFacts(standing book.Standing, isCancelled bool) book.Facts {
	facts := book.Facts{Order: book.Order{Standing: standing}}
	if isCancelled {
		facts.Remarks = []book.Remark{{Says: book.Withdrawn}}
	}
	return facts
}
