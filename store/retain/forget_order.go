package retain

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/prune"
	"comanda/store/shop"
	"comanda/store/views"
)

const (
	// The vendors' ids of payments and articles, which refunds and look-ups need. Any other ref may be personal.
	keptRefs = `('order', 'payment', 'charge', 'intent', 'gateway', 'location', 'variant', 'product')`
	// The JSON text doc without its customer, free words and other refs. SQLite copies numbers digit by digit here.
	impersonal = `CASE WHEN json_valid(doc) THEN json_replace(json_remove(doc, '$.reason'), '$.customer_id', '` + shop.Forgotten + `',
	'$.refs', json((SELECT json_group_object(key, value) FROM json_each(doc, '$.refs') WHERE key IN ` + keptRefs + `))) ELSE '' END`
	// The one change that operator_log_no_update allows.
	ticketsOfOrder = `FROM outbox WHERE aggregate_id = $1`
)

// The statements for order $1 of customer $2.
var sqlForgetOrder = []string{
	`UPDATE orders SET customer_id = '` + shop.Forgotten + `' WHERE order_id = $1 AND customer_id = $2`,
	`UPDATE sales SET sale = (SELECT ` + impersonal + ` FROM (SELECT sale AS doc) AS one) WHERE order_id = $1`,
	`UPDATE pruned_tickets SET refund = (SELECT ` + impersonal + ` FROM (SELECT refund AS doc) AS one) WHERE order_id = $1 AND refund IS NOT NULL`,
	`UPDATE pruned_orders SET refs = (SELECT json_group_object(key, value) FROM json_each(refs, '$') WHERE key IN ` + keptRefs + `) WHERE order_id = $1 AND refs IS NOT NULL`,
	`UPDATE refund_news SET says = '' WHERE wire_key IN (SELECT wire_key ` + ticketsOfOrder + ` UNION SELECT wire_key FROM pruned_tickets WHERE order_id = $1
			UNION SELECT wire_key FROM retired_keys WHERE ticket_id IN (SELECT id ` + ticketsOfOrder + `))
		OR receipt IN (SELECT nullif(receipt, '') FROM attempts WHERE ticket_id IN (SELECT id ` + ticketsOfOrder + `)
			UNION SELECT nullif(receipt, '') FROM pruned_tickets WHERE order_id = $1)`,
	`UPDATE deliveries SET news = json_remove(news, '$.Says') WHERE order_id = $1 AND order_id <> '' AND json_valid(news)`,
	// A reference that a person typed is free words, unless a vendor knows a refund by it.
	`UPDATE movements SET gateway_id = '' WHERE order_id = $1 AND teller = 'person' AND +gateway_id <> ''
		AND NOT EXISTS (SELECT 1 FROM movements AS told WHERE told.order_id = $1 AND told.teller <> 'person' AND +movements.gateway_id IN (told.gateway_id, told.own_id))`,
	`UPDATE unmatched_lines SET name = '' WHERE order_id = $1`,
	`UPDATE refused_bodies SET body = ` + noBytes + `, detail = '' WHERE order_id = $1`,
	forgetReasons + `IN (SELECT 'refused body ' || id FROM refused_bodies WHERE order_id = $1)`,
	`UPDATE operator_log SET ` + prune.BlotOut + `
		WHERE subject = $1 AND ` + outbox.IsOnOrder + ` OR ` + outbox.IsOnTicket + `
		AND subject IN (SELECT 'ticket ' || ticket_id FROM pruned_tickets WHERE order_id = $1)`,
}

// closedStory returns an order's story and the hash of its receipt, or ErrStillOpen.
func (tx *Tx) closedStory(orderID string, seal Seal) (s views.Story, sum []byte, err error) {
	if s, err = tx.views.Story(orderID); err != nil {
		return s, nil, err
	}
	sum, open := sealStory(s, seal)
	if open != "" {
		err = fmt.Errorf("%w: order %s is open (%s): see `comanda order show`", ErrStillOpen, orderID, open)
	}
	return s, sum, err
}

func (tx *Tx) forgetOrder(orderID string, found traces, seal Seal, checkOnly bool) error {
	s, sum, err := tx.closedStory(orderID, seal)
	if err != nil {
		return err
	}
	for _, d := range s.Told {
		if err := errors.Join(tx.forgetDelivery(d.ID, checkOnly), tx.forgetDelivery(d.Batch, checkOnly)); err != nil {
			return err
		}
	}
	if checkOnly {
		return nil
	}
	customer := found.spellings[0]
	if s.Order != nil && slices.Contains(found.spellings, s.Order.CustomerID) {
		customer = s.Order.CustomerID
	}
	names, err := tx.forgetLineNames(s, customer)
	if err != nil {
		return err
	}
	if err := views.ForgetTerms(tx.views, orderID, customer, names...); err != nil {
		return err
	}
	if err := tx.forgetSalesLineNames(s.Sale); err != nil {
		return err
	}
	s.Tickets = slices.DeleteFunc(s.Tickets, func(t outbox.Ticket) bool { return found.keptOfOrders[t.ID] })
	cut, err := tx.planCut(s, prune.ByClockAlone(tx.Now(), 0), false)
	if err == nil {
		err = ApplyCut(tx, orderID, sum, cut)
	}
	if err != nil {
		return err
	}
	for _, t := range s.Tickets {
		if err := tx.forgetTicket(t); err != nil {
			return err
		}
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
	open, err := tx.shop.RefusedBodies(0, shop.RefusedKept)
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
	unsettled, found, err := db.First(tx.sql, sqlUnsettled, []any{id}, db.ScanID)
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
	// The reasons that people gave when they settled refusals and deliveries.
	forgetReasons = `UPDATE operator_log SET ` + prune.BlotOut + `
	WHERE detail <> '' AND subject `
	sqlForgetReason = forgetReasons + `= $1`

	sqlForgetRefused = `UPDATE refused_bodies SET body = ` + noBytes + `, detail = '' WHERE id = CAST($1 AS BIGINT)`
)

func (tx *Tx) forgetRefusals(ids ...string) error {
	subjects := make([]string, len(ids))
	for i, id := range ids {
		subjects[i] = "refused body " + id
	}
	return tx.Together(forEach(tx, subjects, sqlForgetReason), forEach(tx, ids, sqlForgetRefused))
}
