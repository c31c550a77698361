package retain

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"

	"comanda/schema/till"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/prune"
	"comanda/store/shop"
)

// ErrStillOpen is wrapped by Forget's refusal.
var ErrStillOpen = errors.New("the customer can't be forgotten yet")

// ForgetReport counts the rows in which a customer was forgotten.
type ForgetReport struct {
	Orders      int  `json:"orders"`
	Deliveries  int  `json:"deliveries"` // that belong to none of those orders
	Refused     int  `json:"refused_bodies"`
	Limits      int  `json:"credit_limits"`
	Entries     int  `json:"account_entries,omitempty"`
	Name        bool `json:"name,omitempty"`
	Tickets     int  `json:"tickets,omitempty"`     // that name the customer, beside those of the customer's orders
	Differences int  `json:"differences,omitempty"` // from the file that a restore has replaced
	Resumed     bool `json:"resumed,omitempty"`     // an earlier run was cut short, and its rows are not counted
}

// The searches for customer $3, slice by slice, since an index would cost every order a page.
const (
	sqlSaleSlice    = `SELECT max(n) FROM (SELECT rowid AS n FROM sales WHERE rowid > $1 ORDER BY rowid LIMIT $2) AS slice`
	sqlBodySlice    = `SELECT max(n) FROM (SELECT delivery_id AS n FROM delivery_bodies WHERE delivery_id > $1 ORDER BY delivery_id LIMIT $2) AS slice`
	sqlRefusedSlice = `SELECT max(n) FROM (SELECT id AS n FROM refused_bodies WHERE id > $1 ORDER BY id LIMIT $2) AS slice`

	sqlOrdersOf = `SELECT order_id FROM orders WHERE rowid > $1 AND rowid <= $2 AND customer_id = $3`
	sqlSalesOf  = `SELECT order_id FROM sales WHERE rowid > $1 AND rowid <= $2 AND CASE WHEN json_valid(sale) THEN json_extract(sale, '$.customer_id') = $3 END`
	sqlLateOf   = `SELECT order_id FROM (SELECT order_id, source, ` + shop.BodyText + ` AS doc FROM events WHERE rowid > $1 AND rowid <= $2 AND outcome <> 'decided') AS late
	WHERE CASE WHEN json_valid(doc) THEN json_extract(doc, '$.customer_id') IN ($3, ` + idAtSource + `) END`
	// Deliveries that are not known to be another customer's: of unpaid orders, for example.
	sqlLooseOf = `SELECT id FROM (SELECT id, ` + idAtSource + ` AS wanted, CASE part WHEN 0 THEN ` + shop.BodyText + ` ELSE ` + answerText + ` END AS doc
		FROM deliveries AS d JOIN delivery_bodies AS b ON b.delivery_id = id LEFT JOIN delivery_answers AS a ON a.delivery_id = id, (SELECT 0 AS part UNION SELECT 1) AS parts
		WHERE id > $1 AND id <= $2 AND ` + looseDelivery + `) AS loose
	WHERE ` + namesWanted + ` GROUP BY id`
	// A guest has no id at the shop, and is called after the order. So are the messages from before that order was paid.
	sqlSkippedOfGuest = `SELECT id FROM (SELECT id, substr($3, length(source || '/guest-') + 1) AS wanted, ` + shop.BodyText + ` AS doc
		FROM deliveries AS d JOIN delivery_bodies AS b ON b.delivery_id = id WHERE id > $1 AND id <= $2 AND state = 'skipped' AND instr($3, source || '/guest-') = 1) AS skipped
	WHERE CASE WHEN json_valid(doc) THEN wanted IN (CAST(json_extract(doc, '$.id') AS TEXT), CAST(json_extract(doc, '$.order_id') AS TEXT),
		CAST(json_extract(doc, '$.data.id') AS TEXT), CAST(json_extract(doc, '$.data.object.id') AS TEXT)) END`
	// A refused body that names no source, event or order may be of any source.
	sqlRefusedOf = `SELECT id FROM (SELECT id, ` + shop.BodyText + ` AS doc, CASE WHEN source IS NOT NULL THEN ` + idAtSource + `
			WHEN bare = 1 AND coalesce(event_id, order_id) IS NULL THEN substr($3, instr($3, '/') + 1) ELSE $3 END AS wanted
		FROM refused_bodies, (SELECT 0 AS bare UNION SELECT 1) AS readings WHERE id > $1 AND id <= $2) AS refused WHERE ` + namesWanted + ` GROUP BY id`

	answerText    = `/*SQLite*/ CAST(answer AS TEXT) /*PostgreSQL as_text(answer)*/`
	looseDelivery = `state <> 'held' AND NOT EXISTS (SELECT 1 FROM orders WHERE order_id = d.order_id AND customer_id <> '` + shop.Forgotten + `')`
	// The id as the row's source writes it; NULL for a customer of another source.
	idAtSource    = `CASE WHEN instr($3, source || '/') = 1 THEN substr($3, length(source) + 2) END`
	customerPaths = `json_each('` + customerMembersJSON + `', '$') AS known`
	// Text that is no JSON, such as a body that was cut off, in the form customer.id:7,
	flatDoc = `replace(replace(replace(replace(replace(replace(replace(doc || CASE WHEN doc LIKE '%"' THEN ',' ELSE '' END,
		' ', ''), ` + "'\t', ''), '\n', ''), '\r', '')," + ` '"', ''), ':{', '.'), '}', ',')`
	namesWanted = `wanted <> '' AND CASE WHEN json_valid(doc) THEN EXISTS (SELECT 1 FROM json_tree(doc) AS node CROSS JOIN ` + customerPaths + `
			WHERE CAST(node.atom AS TEXT) = wanted AND /*SQLite*/ node.type NOT IN ('true', 'false') /*PostgreSQL TRUE*/
				AND lower(replace(node.fullkey, '"', '')) LIKE '%' || lower(known.value))
		ELSE EXISTS (SELECT 1 FROM ` + customerPaths + ` WHERE instr(` + flatDoc + `, known.value || ':' || replace(wanted, ' ', '') || ',') > 0) END`
)

// traces are the spellings of a customer, and the ids of the rows that have one.
type traces struct {
	spellings, orders, deliveries, refused []string
	tickets                                []string // beside those that are found by their orders
	webhooks                               []string // the deliveries that are found only by those tickets
	prunedKeys                             []string // of transactional results that have outlived their tickets
	others                                 []string // the customers whose orders hold the e-mail address that was asked for

	ofAggregate  []string       // the tickets whose aggregate is the customer's id, whoever's they are
	keptOfOrders map[int64]bool // the tickets that share an aggregate with one of the orders, and name another customer
	matches      Matches
}

func (d *DB) tracesOf(ctx context.Context, accounts []shop.Customer, sameAs []string) (t traces, err error) {
	for _, c := range accounts {
		spellings, err := d.spellingsOf(ctx, c)
		if err != nil {
			return t, err
		}
		t.spellings = append(t.spellings, slices.DeleteFunc(spellings, func(id string) bool { return slices.Contains(t.spellings, id) })...)
	}
	if emailForm.MatchString(accounts[0].ID) {
		err = d.traceEmail(ctx, accounts[0].ID, &t)
	}
	if err != nil {
		return t, err
	}
	for _, search := range []struct {
		slice, query string
		into         *[]string
	}{
		{backup.SQLOrderSlice, sqlOrdersOf, &t.orders}, {sqlSaleSlice, sqlSalesOf, &t.orders}, {backup.SQLEventSlice, sqlLateOf, &t.orders},
		{sqlBodySlice, sqlLooseOf, &t.deliveries}, {sqlBodySlice, sqlSkippedOfGuest, &t.deliveries},
		{sqlRefusedSlice, sqlRefusedOf, &t.refused}, {sqlTicketSlice, sqlTicketsOf, &t.tickets}, {sqlStepSlice, sqlResultsOf, &t.tickets},
		{sqlTicketSlice, sqlTicketsOfAggregate, &t.ofAggregate},
	} {
		for _, spelling := range t.spellings {
			err := outbox.BySlice(ctx, d.outboxDB, search.slice, search.query, []any{spelling}, func(ids []string) error {
				*search.into = append(*search.into, ids...)
				return nil
			})
			if err != nil {
				return t, err
			}
		}
		*search.into = distinct(*search.into)
	}
	err = d.traceTxResults(ctx, &t)
	if err != nil {
		return t, err
	}
	err = d.traceFromWebhooks(ctx, &t)
	if err != nil {
		return t, err
	}
	keys, err := d.sortTickets(ctx, &t, ownIDs(t.spellings, accounts, sameAs))
	if err != nil {
		return t, err
	}
	err = d.traceToWebhooks(ctx, &t, keys)
	return t, err
}

// Forget is Erase without the list of what remains.
func (d *DB) Forget(ctx context.Context, customer, who string, seal Seal) (ForgetReport, error) {
	e, err := d.Erase(ctx, customer, who, seal)
	return e.ForgetReport, err
}

// Erasure is what Erase has cleared, and what it can't.
type Erasure struct {
	ForgetReport
	Matches
	CustomerID string    `json:"customer_id"`
	OrderIDs   []string  `json:"order_ids"`
	Remnants   []Remnant `json:"not_cleared"`
}

// An erasure is noted from its first change until its bytes are overwritten. So the next run can tell a customer whose rows
// are gone from one that was never there.
const (
	sqlBeginForgetting = `INSERT INTO forgettings (digest) VALUES ($1) ON CONFLICT DO NOTHING`
	sqlIsForgetting    = `SELECT 1 FROM forgettings WHERE digest = $1`
	sqlEndForgetting   = `DELETE FROM forgettings WHERE digest = $1`
)

// PreviewErase returns what Erase would, and changes nothing.
func (d *DB) PreviewErase(ctx context.Context, customer string, seal Seal, sameAs ...string) (Erasure, error) {
	f := forgetting{seal: seal}
	return f.plan(ctx, d, customer, sameAs)
}

// Erase removes the personal data of a customer, or of the guests with an e-mail address, from the file and its -wal. It
// changes nothing, and wraps ErrStillOpen, while money, a ticket or a refusal of the customer is open. A run that was cut
// short is finished by the next. The report is the zero value for an unknown customer.
//
// A ticket or a run that names another customer stays whole. sameAs are ids that don't count as another customer's.
func (d *DB) Erase(ctx context.Context, customer, who string, seal Seal, sameAs ...string) (Erasure, error) {
	if !d.OnServer() {
		backup.RemoveAbandoned(filepath.Dir(d.Path())) // a killed replay leaves a whole copy
	}
	f := forgetting{who: who, seal: seal}
	e, err := f.plan(ctx, d, customer, sameAs)
	if err != nil {
		return Erasure{}, err
	}
	err = d.inBatches(ctx, &prune.Courtesy{}, func(tx *Tx, i int) (bool, error) { return f.step(tx, i, false) })
	if err != nil {
		return Erasure{}, err
	}
	e.ForgetReport = f.report
	if err := Wipe(ctx, d); err != nil {
		return e, err
	}
	if f.report == (ForgetReport{}) {
		return e, nil
	}
	return e, d.endForgetting(ctx, f.digest)
}

func (d *DB) endForgetting(ctx context.Context, digest string) error {
	err := d.Update(ctx, func(tx *Tx) error {
		return outbox.Overwriting(tx.outboxTx, func() error { return tx.sql.ExecAll([]string{sqlEndForgetting}, digest) })
	})
	if err == nil {
		_ = d.prune.Shrink(ctx, &prune.Courtesy{}) // the customer is gone, and any later checkpoint takes the digest too
	}
	return err
}

// forgetting is one run of Erase.
type forgetting struct {
	traces
	accounts    []shop.Customer // see accountsOf
	digest, who string
	seal        Seal
	report      ForgetReport
}

// plan searches for the customer, and checks that nothing is open. It only reads.
func (f *forgetting) plan(ctx context.Context, database *DB, customer string, sameAs []string) (e Erasure, err error) {
	if customer == till.WalkIn {
		return e, db.Refuse("%s is no customer: it stands on the till's sales that name none", customer)
	}
	f.digest = fmt.Sprintf("%x", sha256.Sum256([]byte(customer)))
	if err := database.View(ctx, func(tx *Tx) error { return f.find(tx, customer) }); err != nil {
		return e, err
	}
	if f.traces, err = database.tracesOf(ctx, f.accounts, sameAs); err != nil {
		return e, fmt.Errorf("search for the customer: %w", err)
	}
	err = database.View(ctx, func(tx *Tx) error {
		differences, err := tx.differencesOf(f.traces)
		f.report.Differences = len(differences)
		return err
	})
	if err != nil {
		return e, err
	}
	f.report.Orders, f.report.Refused = len(f.orders), len(f.refused)
	f.report.Deliveries = len(f.deliveries) + len(f.webhooks)
	f.report.Tickets = len(f.tickets) + len(f.prunedKeys)
	e = Erasure{ForgetReport: f.report, Matches: f.matches, CustomerID: f.accounts[0].ID, OrderIDs: append([]string{}, f.orders...)}
	err = database.View(ctx, func(tx *Tx) (err error) {
		e.Remnants, err = database.remnants(tx, f.traces)
		return err
	})
	if err != nil {
		return e, err
	}
	return e, f.check(ctx, database)
}

func (f *forgetting) find(tx *Tx, typed string) error {
	terms, err := tx.shop.Terms(typed, "") // not FindCustomer, which takes "cus-7" for "CUS-7"
	if err != nil {
		return err
	}
	if f.accounts, err = tx.accountsOf(terms.CustomerID); err != nil {
		return err
	}
	if f.report.Resumed, err = tx.sql.Find(sqlIsForgetting, []any{f.digest}, new(int)); err != nil {
		return err
	}
	for _, c := range f.accounts {
		if err := tx.countCredit(c, &f.report); err != nil {
			return err
		}
		if err := tx.checkBalance(c.ID); err != nil {
			return err
		}
	}
	return nil
}

// check refuses before anything is cleared. It needs no write lock, since each step checks again.
func (f *forgetting) check(ctx context.Context, db *DB) (err error) {
	const atOnce = 50
	steps := len(f.webhooks) + len(f.tickets) + len(f.deliveries) + len(f.orders) + 1
	for first := 0; first < steps && err == nil; first += atOnce {
		err = db.View(ctx, func(tx *Tx) error {
			return tx.sql.ForAll(min(atOnce, steps-first), func(i int) error { _, err := f.step(tx, first+i, true); return err })
		})
	}
	return cmp.Or(err, db.Damage())
}

// step checks or clears the i-th trace. The orders come late, since a guest's other traces are found through them.
// For the same reason the webhooks come before their tickets.
func (f *forgetting) step(tx *Tx, i int, checkOnly bool) (more bool, err error) {
	tickets, deliveries, orders := len(f.tickets), len(f.deliveries), len(f.orders)
	if i == 0 && !checkOnly && tickets+deliveries+orders > 0 {
		if _, err := tx.sql.Exec(sqlBeginForgetting, f.digest); err != nil {
			return false, err
		}
	}
	if i < len(f.webhooks) {
		id, _ := strconv.ParseInt(f.webhooks[i], 10, 64) // a rowid
		return true, tx.forgetDelivery(id, checkOnly)
	}
	i -= len(f.webhooks)
	switch {
	case i < tickets:
		return true, tx.forgetLooseTicket(f.tickets[i], f.seal, checkOnly)
	case i < tickets+deliveries:
		id, _ := strconv.ParseInt(f.deliveries[i-tickets], 10, 64) // a rowid
		return true, tx.forgetDelivery(id, checkOnly)
	case i < tickets+deliveries+orders:
		return true, tx.forgetOrder(f.orders[i-tickets-deliveries], f.traces, f.seal, checkOnly)
	case checkOnly:
		return false, tx.checkRefusals(f.traces)
	}
	return false, f.rest(tx)
}

// rest clears the results of pruned tickets, the refused bodies and the customer's account.
func (f *forgetting) rest(tx *Tx) error {
	err := tx.forgetTxResults(f.prunedKeys...)
	if err != nil {
		return err
	}
	if err := tx.forgetRefusals(f.refused...); err != nil {
		return err
	}
	if err := tx.forgetDifferences(f.traces); err != nil {
		return err
	}
	f.report.Limits, f.report.Entries, f.report.Name = 0, 0, false // they were those of the preview
	for _, c := range f.accounts {
		if err := ForgetCredit(tx, c.ID, &f.report); err != nil {
			return err
		}
	}
	if f.report == (ForgetReport{}) {
		return nil
	}
	if _, err := tx.sql.Exec(sqlBeginForgetting, f.digest); err != nil {
		return err
	}
	return tx.LogAct(outbox.OperatorAction{Who: f.who, Code: outbox.LogCustomerForgotten, Detail: fmt.Sprintf("orders: %d", f.report.Orders),
		Args: outbox.Says("orders", "orders", fmt.Sprint(f.report.Orders))})
}
