package retain

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"

	"comanda/schema/till"
	"comanda/store/internal/backup"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
	"comanda/store/internal/shop"
	"comanda/store/internal/views"
)

// ErrStillOpen is wrapped by Forget's refusal.
var ErrStillOpen = errors.New("the customer can't be forgotten yet")

// ForgetReport counts the rows in which a customer was forgotten.
type ForgetReport struct {
	Orders     int  `json:"orders"`
	Deliveries int  `json:"deliveries"` // that belong to none of those orders
	Refused    int  `json:"refused_bodies"`
	Limits     int  `json:"credit_limits"`
	Entries    int  `json:"account_entries,omitempty"`
	Name       bool `json:"name,omitempty"`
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
	// A refused body that names no source, event or order may be of any source.
	sqlRefusedOf = `SELECT id FROM (SELECT id, ` + shop.BodyText + ` AS doc, CASE WHEN source IS NOT NULL THEN ` + idAtSource + `
			WHEN bare = 1 AND coalesce(event_id, order_id) IS NULL THEN substr($3, instr($3, '/') + 1) ELSE $3 END AS wanted
		FROM refused_bodies, (SELECT 0 AS bare UNION SELECT 1) AS readings WHERE id > $1 AND id <= $2) AS refused WHERE ` + namesWanted + ` GROUP BY id`

	answerText    = `/*SQLite*/ CAST(answer AS TEXT) /*PostgreSQL as_text(answer)*/`
	looseDelivery = `state <> 'held' AND NOT EXISTS (SELECT 1 FROM orders WHERE order_id = d.order_id AND customer_id <> '` + shop.Forgotten + `')`
	// The id as the row's source writes it; NULL for a customer of another source.
	idAtSource = `CASE WHEN instr($3, source || '/') = 1 THEN substr($3, length(source) + 2) END`
	// The ends of the paths under which senders name a customer. Elsewhere the same value is a quantity or another id.
	customerPaths = `json_each('["customer", "customer_id", "customerId", "customer.id", "payer.id", "shopperReference"]', '$') AS known`
	// Text that is no JSON, such as a body that was cut off, in the form customer.id:7,
	flatDoc = `replace(replace(replace(replace(replace(replace(replace(doc || CASE WHEN doc LIKE '%"' THEN ',' ELSE '' END,
		' ', ''), ` + "'\t', ''), '\n', ''), '\r', '')," + ` '"', ''), ':{', '.'), '}', ',')`
	namesWanted = `wanted <> '' AND CASE WHEN json_valid(doc) THEN EXISTS (SELECT 1 FROM json_tree(doc) AS node CROSS JOIN ` + customerPaths + `
			WHERE CAST(node.atom AS TEXT) = wanted AND lower(replace(node.fullkey, '"', '')) LIKE '%' || lower(known.value))
		ELSE EXISTS (SELECT 1 FROM ` + customerPaths + ` WHERE instr(` + flatDoc + `, known.value || ':' || replace(wanted, ' ', '') || ',') > 0) END`
)

// traces are the spellings of a customer, and the ids of the rows that have one.
type traces struct{ spellings, orders, deliveries, refused []string }

func (db *DB) tracesOf(ctx context.Context, c shop.Customer) (t traces, err error) {
	if t.spellings, err = db.spellingsOf(ctx, c); err != nil {
		return t, err
	}
	for _, search := range []struct {
		slice, query string
		into         *[]string
	}{
		{backup.SQLOrderSlice, sqlOrdersOf, &t.orders}, {sqlSaleSlice, sqlSalesOf, &t.orders}, {backup.SQLEventSlice, sqlLateOf, &t.orders},
		{sqlBodySlice, sqlLooseOf, &t.deliveries}, {sqlRefusedSlice, sqlRefusedOf, &t.refused},
	} {
		for _, spelling := range t.spellings {
			err := outbox.BySlice(ctx, db.outboxDB, search.slice, search.query, []any{spelling}, func(ids []string) error {
				*search.into = append(*search.into, ids...)
				return nil
			})
			if err != nil {
				return t, err
			}
		}
		slices.Sort(*search.into)
		*search.into = slices.Compact(*search.into)
	}
	return t, nil
}

// Forget removes a customer's personal data from the file and its -wal. It changes nothing, and wraps ErrStillOpen,
// while money, a ticket or a refusal of the customer is open. A run that was cut short is finished by the next.
func (db *DB) Forget(ctx context.Context, customer, who string, seal Seal) (ForgetReport, error) {
	if customer == till.WalkIn {
		return ForgetReport{}, engine.Refuse("%s is no customer: it stands on the till's sales that name none", customer)
	}
	if !db.OnServer() {
		backup.RemoveAbandoned(filepath.Dir(db.Path())) // a killed replay leaves a whole copy
	}
	var c shop.Customer
	err := db.View(ctx, func(tx *Tx) error {
		terms, err := tx.Terms(customer, "") // not FindCustomer, which takes "cus-7" for "CUS-7"
		if err != nil {
			return err
		}
		if c, _, err = tx.Customer(terms.CustomerID); err != nil {
			return err
		}
		return tx.checkBalance(c.ID)
	})
	if err != nil {
		return ForgetReport{}, err
	}
	t, err := db.tracesOf(ctx, c)
	if err != nil {
		return ForgetReport{}, fmt.Errorf("search for the customer: %w", err)
	}
	r := ForgetReport{Orders: len(t.orders), Deliveries: len(t.deliveries), Refused: len(t.refused)}
	for _, checkOnly := range []bool{true, false} {
		err := db.inBatches(ctx, &courtesy{}, func(tx *Tx, i int) (bool, error) {
			switch {
			case i < r.Orders:
				return true, tx.forgetOrder(t.orders[i], t.spellings, seal, checkOnly)
			case i < r.Orders+r.Deliveries:
				id, _ := strconv.ParseInt(t.deliveries[i-r.Orders], 10, 64) // a rowid
				return true, tx.forgetDelivery(id, checkOnly)
			case checkOnly:
				return false, tx.checkRefusals(t)
			}
			return false, tx.forgetRest(c.ID, who, t.refused, &r)
		})
		if err != nil {
			return ForgetReport{}, err
		}
	}
	return r, db.wipe(ctx)
}

const (
	// The vendors' ids of payments and articles, which refunds and look-ups need. Any other ref may be personal.
	keptRefs = `('order', 'payment', 'charge', 'intent', 'gateway', 'location', 'variant', 'product')`
	// The JSON text doc without its customer, free words and other refs. SQLite copies numbers digit by digit here.
	impersonal = `CASE WHEN json_valid(doc) THEN json_replace(json_remove(doc, '$.reason'), '$.customer_id', '` + shop.Forgotten + `',
	'$.refs', json((SELECT json_group_object(key, value) FROM json_each(doc, '$.refs') WHERE key IN ` + keptRefs + `))) ELSE '' END`
	saysSendAgain  = `substr(detail, length(detail) - 12) = ' (send again)'` // SQLite's LIKE would ignore the case
	ticketsOfOrder = `FROM outbox WHERE aggregate_id = $1`
)

// The statements for order $1 of customer $2.
var sqlForgetOrder = []string{
	`UPDATE orders SET customer_id = '` + shop.Forgotten + `' WHERE order_id = $1 AND customer_id = $2`,
	`UPDATE sales SET sale = (SELECT ` + impersonal + ` FROM (SELECT sale AS doc) AS one) WHERE order_id = $1`,
	`UPDATE outbox SET payload = (SELECT ` + impersonal + ` FROM (SELECT payload AS doc) AS one),
		detail = CASE WHEN detail IN ('` + outbox.WithdrawnDetail + `', '` + outbox.UndoneDetail + `', '` + outbox.ReplacedDetail + `', '` + outbox.CancelledDetail + `') THEN detail ELSE '' END WHERE aggregate_id = $1`,
	`UPDATE pruned_tickets SET refund = (SELECT ` + impersonal + ` FROM (SELECT refund AS doc) AS one) WHERE order_id = $1 AND refund IS NOT NULL`,
	`UPDATE pruned_orders SET refs = (SELECT json_group_object(key, value) FROM json_each(refs, '$') WHERE key IN ` + keptRefs + `) WHERE order_id = $1 AND refs IS NOT NULL`,
	`UPDATE attempts SET detail = '' WHERE ticket_id IN (SELECT id ` + ticketsOfOrder + `)`,
	`UPDATE retired_keys SET wire_body = NULL WHERE ticket_id IN (SELECT id ` + ticketsOfOrder + `)`,
	`UPDATE refund_news SET says = '' WHERE wire_key IN (SELECT wire_key ` + ticketsOfOrder + ` UNION SELECT wire_key FROM pruned_tickets WHERE order_id = $1
			UNION SELECT wire_key FROM retired_keys WHERE ticket_id IN (SELECT id ` + ticketsOfOrder + `))
		OR receipt IN (SELECT nullif(receipt, '') FROM attempts WHERE ticket_id IN (SELECT id ` + ticketsOfOrder + `)
			UNION SELECT nullif(receipt, '') FROM pruned_tickets WHERE order_id = $1)`,
	`UPDATE deliveries SET news = json_remove(news, '$.Says') WHERE order_id = $1 AND order_id <> '' AND json_valid(news)`,
	// A reference that a person typed is free words, unless a vendor knows a refund by it.
	`UPDATE movements SET gateway_id = '' WHERE order_id = $1 AND teller = 'person' AND +gateway_id <> ''
		AND NOT EXISTS (SELECT 1 FROM movements AS told WHERE told.order_id = $1 AND told.teller <> 'person' AND +movements.gateway_id IN (told.gateway_id, told.own_id))`,
	`UPDATE refused_bodies SET body = ` + noBytes + `, detail = '' WHERE order_id = $1`,
	forgetReasons + `IN (SELECT 'refused body ' || id FROM refused_bodies WHERE order_id = $1)`,
	`UPDATE operator_log SET detail = '` + shop.Forgotten + `' || CASE WHEN ` + saysSendAgain + ` THEN ' (send again)' ELSE '' END
		WHERE subject = $1 AND action LIKE 'order %' OR action LIKE 'ticket %'
		AND subject IN (SELECT 'ticket ' || id ` + ticketsOfOrder + ` UNION SELECT 'ticket ' || ticket_id FROM pruned_tickets WHERE order_id = $1)`,
}

func (tx *Tx) forgetOrder(orderID string, spellings []string, seal Seal, checkOnly bool) error {
	s, err := tx.Story(orderID)
	if err != nil {
		return err
	}
	sum, open := sealStory(s, seal)
	if open != "" {
		return fmt.Errorf("%w: order %s is open (%s): see `comanda order show`", ErrStillOpen, orderID, open)
	}
	for _, d := range s.Told {
		if err := errors.Join(tx.forgetDelivery(d.ID, checkOnly), tx.forgetDelivery(d.Batch, checkOnly)); err != nil {
			return err
		}
	}
	if checkOnly {
		return nil
	}
	customer := spellings[0]
	if s.Order != nil && slices.Contains(spellings, s.Order.CustomerID) {
		customer = s.Order.CustomerID
	}
	names, err := tx.forgetLineNames(s, customer)
	if err != nil {
		return err
	}
	if err := views.ForgetTerms(tx.viewsTx, orderID, customer, names...); err != nil {
		return err
	}
	if err := tx.forgetSalesLineNames(s.Sale); err != nil {
		return err
	}
	cut, err := tx.planCut(s, byClockAlone(tx.Now(), 0), false)
	if err == nil {
		err = ApplyCut(tx, orderID, sum, cut)
	}
	if err != nil {
		return err
	}
	if err := tx.forgetHandover(orderID); err != nil {
		return err
	}
	return tx.sql.ExecAll(sqlForgetOrder, orderID, customer)
}

const sqlForgetLineNames = `UPDATE orders SET line_items = $2 WHERE order_id = $1`

// forgetLineNames removes and returns the names that a sender gave an order's lines, such as "Cake for Ana". Those of a
// sale at the till are the shop's own articles.
func (tx *Tx) forgetLineNames(s views.Story, customer string) (names []string, err error) {
	if s.Order == nil || s.Order.CustomerID != customer || s.AtTill() != nil {
		return nil, nil
	}
	lines := s.Order.SoldLines()
	for i, l := range lines {
		if l.Name != "" {
			names, lines[i].Name = append(names, l.Name), ""
		}
	}
	if len(names) > 0 {
		text, _ := json.Marshal(lines) // they were read from JSON
		_, err = tx.sql.Exec(sqlForgetLineNames, s.Order.OrderID, string(text))
	}
	return names, err
}

const sqlForgetSalesLineNames = `UPDATE sales SET sale = $2 WHERE order_id = $1`

// forgetSalesLineNames does the same for the order as its shop last told it. sale may be nil.
func (tx *Tx) forgetSalesLineNames(sale *shop.Sale) error {
	var told map[string]json.RawMessage
	var lines []map[string]json.RawMessage
	if sale == nil || !bytes.Contains(sale.Sale, []byte(`"name"`)) || json.Unmarshal(sale.Sale, &told) != nil || json.Unmarshal(told["line_items"], &lines) != nil {
		return nil //nolint:nilerr // sqlForgetOrder empties a sale that is no JSON
	}
	for _, l := range lines {
		delete(l, "name")
	}
	told["line_items"], _ = json.Marshal(lines) // they were read from JSON
	text, _ := json.Marshal(told)
	_, err := tx.sql.Exec(sqlForgetSalesLineNames, sale.OrderID, string(text))
	return err
}

// checkRefusals keeps the body of an open refusal, which may be an order's only copy.
func (tx *Tx) checkRefusals(t traces) error {
	open, err := tx.RefusedBodies(0, shop.RefusedKept)
	for _, r := range open {
		if slices.Contains(t.refused, strconv.FormatInt(r.ID, 10)) || slices.Contains(t.orders, r.OrderID) {
			return fmt.Errorf("%w: refused body %d may be an order of theirs: have it sent again, or dismiss it in the console", ErrStillOpen, r.ID)
		}
	}
	return err
}

// A part of a batch is read together with the batch's body. By deliveries_of.
const sqlUnsettled = `SELECT id FROM deliveries WHERE source = (SELECT source FROM deliveries WHERE id = $1) AND state IN ('waiting', 'aside')
	AND $1 IN (id, batch) LIMIT 1`

func (tx *Tx) forgetDelivery(id int64, checkOnly bool) error {
	unsettled, found, err := engine.First(tx.sql, sqlUnsettled, []any{id}, engine.ScanID)
	if found {
		return fmt.Errorf("%w: message %d may be an order of theirs and is not settled: see `comanda source list`", ErrStillOpen, unsettled)
	}
	if err == nil && !checkOnly {
		if _, err = tx.dropBody(id); err == nil {
			_, err = tx.sql.Exec(sqlForgetReason, fmt.Sprintf("delivery %d", id))
		}
	}
	return err
}

const (
	// The reasons that people gave when they settled refusals and deliveries. operator_log_no_update demands the ending.
	forgetReasons = `UPDATE operator_log SET detail = '` + shop.Forgotten + `' || CASE WHEN ` + saysSendAgain + ` THEN ' (send again)' ELSE '' END
	WHERE detail <> '' AND subject `
	sqlForgetReason = forgetReasons + `= $1`

	sqlForgetRefused = `UPDATE refused_bodies SET body = ` + noBytes + `, detail = '' WHERE id = CAST($1 AS BIGINT)`
)

func (tx *Tx) forgetRest(customer, who string, refused []string, r *ForgetReport) error {
	for _, id := range refused {
		if _, err := tx.sql.Exec(sqlForgetReason, "refused body "+id); err != nil {
			return err
		}
		if _, err := tx.sql.Exec(sqlForgetRefused, id); err != nil {
			return err
		}
	}
	if err := ForgetCredit(tx, customer, r); err != nil || *r == (ForgetReport{}) {
		return err
	}
	return tx.Log(who, "customer forgotten", "", fmt.Sprintf("orders: %d", r.Orders))
}
