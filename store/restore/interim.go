package restore

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"comanda/schema/book"
	"comanda/schema/till"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// InterimAction is one thing that an interim shop did, for a person to enter again.
type InterimAction struct {
	// Part is "articles", "customers", "till", "accounts", "orders" or "refunds". The list has them in that order.
	Part string
	// Kind is, by part: "article"; "customer"; a till.Kind; the kind of an entry in an account, or "unpayment"; the decision "inventory" or
	// "refund"; and "paid", "closed", "unsure" or "unsent".
	Kind string

	Number     string // of the till's paper
	SKU, Name  string // of an article, whose price is Amount
	OrderID    string
	CustomerID string
	Customer   string // the name, or else the id
	At         int64  // Unix milliseconds; 0 for an article and a customer
	Amount     string // of a customer: the credit limit, or ""
	Currency   string
	Lines      []InterimLine
	Payments   []till.Paid
	Note       string
}

// InterimLine is a line of a sale, a return or an order. A field that its source lacks is "".
type InterimLine struct{ SKU, Name, Quantity, Total string }

const (
	refundPaid   = "paid"
	refundClosed = "closed"
	refundUnsure = "unsure"
	refundUnsent = "unsent"
)

// Each statement gives a kind, a series, a number, an order, a customer, a time, an amount, a currency, lines, payments and a note.
const (
	// An article has its code in the order's place, and its name in the note's.
	sqlInterimArticles = `SELECT 'article', '', 0, sku, '', 0, price, currency, '[]', '[]', name FROM articles ORDER BY sku`

	sqlInterimCustomers = `SELECT 'customer', '', 0, '', c.customer_id, 0, coalesce(l.limit_amount, ''), coalesce(l.currency, ''), '[]', '[]', ''
	FROM (SELECT customer_id FROM customers UNION SELECT customer_id FROM credit_limits) AS c
	LEFT JOIN credit_limits AS l ON l.customer_id = c.customer_id ORDER BY c.customer_id, l.currency`

	keyOfTillPayment = `'` + shop.EntryPayment + `:' || j.series || '-P' || j.n`
	sqlInterimTill   = `SELECT j.kind, j.series, j.n, j.order_id, coalesce(CASE j.kind
		WHEN 'payment' THEN (SELECT customer_id FROM credit_entries WHERE entry_key = ` + keyOfTillPayment + `)
		ELSE (SELECT customer_id FROM orders WHERE order_id = j.order_id) END, ''), j.at, j.total, j.currency, j.line_items, j.payments, j.note
	FROM till_journal AS j WHERE j.kind || '' IN ('sale', 'return', 'payment') ORDER BY j.seq`

	sqlInterimAccounts = `SELECT CASE WHEN entry_key LIKE 'undo:%' THEN 'unpayment' ELSE kind END, '', 0, order_id, customer_id, at,
		CASE kind WHEN 'payment' THEN substr(amount, 2) ELSE amount END, currency, '[]', '[]', note
	FROM credit_entries WHERE kind IN ('payment', 'charge', 'correction')
	AND entry_key NOT IN (SELECT ` + keyOfTillPayment + ` FROM till_journal AS j WHERE j.kind = 'payment') ORDER BY seq`

	sqlInterimOrders = `SELECT decision, '', 0, order_id, customer_id, decided_at, amount, currency, line_items, '[]', '' FROM orders AS o
	WHERE NOT EXISTS (SELECT 1 FROM events WHERE event_id = o.event_id AND source = '` + book.Till + `') ORDER BY seq`

	// The amount is the ticket's payload. A simulated refund has moved no money.
	sqlInterimRefunds = `SELECT CASE WHEN status = 'done' THEN '` + refundPaid + `' WHEN status = 'discarded' THEN '` + refundClosed + `'
		WHEN EXISTS (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND kind = 'send') THEN '` + refundUnsure + `' ELSE '` + refundUnsent + `' END,
		'', 0, aggregate_id, coalesce((SELECT customer_id FROM orders WHERE order_id = outbox.aggregate_id), ''),
		coalesce(processed_at, created_at), payload, '', '[]', '[]', ''
	FROM outbox WHERE ` + outbox.IsRefundType + ` AND NOT EXISTS (SELECT 1 FROM ledger WHERE effect_key = outbox.idempotency_key AND how = 'local') ORDER BY id`

	sqlInterimCustomerName = `SELECT name FROM customers WHERE customer_id = $1 AND name <> ''`
)

var interimParts = []struct{ name, query string }{
	{"articles", sqlInterimArticles}, {"customers", sqlInterimCustomers}, {"till", sqlInterimTill}, {"accounts", sqlInterimAccounts},
	{"orders", sqlInterimOrders}, {"refunds", sqlInterimRefunds},
}

// ReadInterim lists at most limit acts of a former file that is kept beside the database at path, after skip of them. It
// returns ErrNotFound if that file is gone. Beside any other error it returns the acts that it could read.
func ReadInterim(ctx context.Context, path string, file backup.ShopFile, skip, limit int) (acts []InterimAction, err error) {
	kept := filepath.Join(filepath.Dir(path), filepath.Base(file.KeptAs))
	if !backup.LineageAt(ctx, kept).Own.Is(file) { // a later restore may have given its name to another
		return nil, outbox.ErrNotFound
	}
	err = db.InspectRemains(ctx, kept, func(conn *sql.Conn) error {
		f := replacedFile{ctx: ctx, conn: conn}
		var failures []error
		for _, part := range interimParts {
			err := f.each(part.query, nil, func(scan func(...any) error) error {
				if len(acts) == limit {
					return db.ErrEnough
				}
				if skip > 0 {
					skip--
					return nil
				}
				act, err := scanInterimAct(scan, part.name)
				if err == nil {
					acts = append(acts, act)
				}
				return err
			})
			if errors.Is(err, db.ErrEnough) {
				break
			}
			if err != nil { // one damaged table does not keep the others from being read
				failures = append(failures, fmt.Errorf("read the %s: %w", part.name, err))
			}
		}
		for i := range acts {
			_ = conn.QueryRowContext(ctx, sqlInterimCustomerName, acts[i].CustomerID).Scan(&acts[i].Customer) // most have no name
		}
		return errors.Join(failures...)
	})
	return acts, err
}

func scanInterimAct(scan func(...any) error, part string) (InterimAction, error) {
	act := InterimAction{Part: part}
	var number till.Number
	var lines, payments string
	err := scan(&act.Kind, &number.Series, &number.N, &act.OrderID, &act.CustomerID, &act.At, &act.Amount, &act.Currency, &lines, &payments, &act.Note)
	if err != nil {
		return act, err
	}
	if part == "articles" {
		return InterimAction{Part: part, Kind: act.Kind, SKU: act.OrderID, Name: act.Note, Amount: act.Amount, Currency: act.Currency}, nil
	}
	if number.Series != "" {
		number.Kind = till.Kind(act.Kind)
		act.Number = number.String()
	}
	if act.CustomerID == till.WalkIn {
		act.CustomerID = ""
	}
	act.Customer = act.CustomerID
	if part == "refunds" {
		act.Amount, act.Currency = shop.RefundMoney(act.Amount)
	}
	var stored []struct {
		SKU, Name       string
		Quantity, Total json.RawMessage // a number or a text
	}
	if err := json.Unmarshal([]byte(lines), &stored); err != nil {
		return act, err
	}
	for _, l := range stored {
		act.Lines = append(act.Lines, InterimLine{SKU: l.SKU, Name: l.Name, Quantity: decimalText(l.Quantity), Total: decimalText(l.Total)})
	}
	err = json.Unmarshal([]byte(payments), &act.Payments)
	return act, err
}

func decimalText(raw json.RawMessage) string {
	if string(raw) == "null" {
		return ""
	}
	return strings.Trim(string(raw), `"`)
}
