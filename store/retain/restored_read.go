package retain

import (
	"cmp"
	"context"
	"database/sql"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// A file keeps no list of its forgotten customers. What was erased shows in the rows themselves, and a row that a file merely
// lacks proves nothing: the replaced file may be the older one.

// rowSource runs a query on one of the two files.
type rowSource func(query string, args []any, row func(scan func(...any) error) error) error

func rowsOf(ctx context.Context, conn *sql.Conn) rowSource {
	return func(query string, args []any, row func(scan func(...any) error) error) error {
		return db.EachRow(ctx, conn, query, args, row)
	}
}

// rowID tells a row from another one that has got its number since the two files parted.
type rowID struct{ number, at int64 }

func (each rowSource) ids(query string) (all []rowID, err error) {
	err = each(query, nil, func(scan func(...any) error) error {
		var id rowID
		if err := scan(&id.number, &id.at); err != nil {
			return err
		}
		all = append(all, id)
		return nil
	})
	return all, err
}

func (each rowSource) texts(query string) (all []string, err error) {
	err = each(query, nil, func(scan func(...any) error) error {
		var text string
		if err := scan(&text); err != nil {
			return err
		}
		all = append(all, text)
		return nil
	})
	return all, err
}

type erasedOrder struct {
	receipt      []byte // see Seal
	lostCustomer bool   // an order that was found by an e-mail address may keep its customer
}

// erasedRows are the erased orders and tickets of a file.
type erasedRows struct {
	orders  map[string]erasedOrder
	tickets map[string][]byte // by key: the receipt with which its aggregate is sealed
}

const (
	docIsForgotten = `CASE WHEN json_valid(doc) THEN json_extract(doc, '$.customer_id') = '` + shop.Forgotten + `' ELSE FALSE END`

	// An order that has no sale and keeps its customer shows only in its event and its tickets.
	sqlErasedOrders = `SELECT p.order_id, p.receipt_sha256, coalesce(o.customer_id = '` + shop.Forgotten + `', FALSE)
	FROM pruned_orders AS p LEFT JOIN orders AS o ON o.order_id = p.order_id LEFT JOIN sales AS s ON s.order_id = p.order_id
	WHERE o.customer_id = '` + shop.Forgotten + `' OR (SELECT ` + docIsForgotten + ` FROM (SELECT s.sale AS doc) AS one)
	OR s.order_id IS NULL AND EXISTS (SELECT 1 FROM events WHERE event_id = o.event_id AND length(body) = 0)
		AND EXISTS (SELECT 1 FROM (SELECT payload AS doc FROM outbox WHERE aggregate_id = p.order_id) AS tickets WHERE ` + docIsForgotten + `)`

	// A run is erased whole, so its input speaks for its steps. runs.erased alone may stem from pruning.
	sqlSealedTickets = `SELECT t.idempotency_key, sealed.receipt_sha256, coalesce(input.payload, t.payload), r.id IS NOT NULL OR ` + shop.IsSealedByForget + `
	FROM pruned_orders AS sealed CROSS JOIN outbox AS t
	LEFT JOIN runs AS r ON r.id = coalesce((SELECT id FROM runs WHERE id = t.id), (SELECT run_id FROM run_steps WHERE ticket_id = t.id))
	LEFT JOIN outbox AS input ON input.id = r.id WHERE t.aggregate_id = sealed.order_id AND (r.id IS NULL OR r.erased = 1)`

	// The tickets of a forgotten aggregate that were pruned since.
	sqlPrunedOfSealed = `SELECT l.effect_key, p.receipt_sha256, '', TRUE FROM pruned_keys AS k CROSS JOIN ledger AS l CROSS JOIN pruned_orders AS p
	WHERE l.effect_key = k.effect_key AND p.order_id = l.order_id AND l.seq < p.seq AND NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = k.effect_key)
	AND NOT EXISTS (SELECT 1 FROM orders WHERE order_id = l.order_id AND customer_id <> '` + shop.Forgotten + `')`
)

// readErasedRows returns what it could read, also beside an error.
func readErasedRows(each rowSource) (erasedRows, error) {
	e := erasedRows{orders: map[string]erasedOrder{}, tickets: map[string][]byte{}}
	ordersErr := each(sqlErasedOrders, nil, func(scan func(...any) error) error {
		var id string
		var o erasedOrder
		if err := scan(&id, &o.receipt, &o.lostCustomer); err != nil {
			return err
		}
		e.orders[id] = o
		return nil
	})
	ticket := func(scan func(...any) error) error {
		var key, payload string
		var receipt []byte
		var isSealed bool
		if err := scan(&key, &receipt, &payload, &isSealed); err != nil {
			return err
		}
		if shop.IsErasedPayload(payload, isSealed) {
			e.tickets[key] = receipt
		}
		return nil
	}
	return e, cmp.Or(ordersErr, each(sqlSealedTickets, nil, ticket), each(sqlPrunedOfSealed, nil, ticket))
}

// replacedErasures is all that a replaced file shows of its forgotten customers.
type replacedErasures struct {
	erasedRows
	deliveries, refusals []rowID
	logLines, entries    []rowID  // of their accounts
	txResults            []string // their keys
	epochs               []int64  // when each began; nil if its differences can't be read
}

const (
	sqlLastErasure    = `SELECT id, at FROM operator_log WHERE subject = '' AND act = '` + string(outbox.LogCustomerForgotten) + `' ORDER BY id DESC LIMIT 1`
	sqlHasErasure     = `SELECT 1 FROM operator_log WHERE id = $1 AND at = $2 AND act = '` + string(outbox.LogCustomerForgotten) + `'`
	sqlBegunErasures  = `SELECT digest FROM forgettings`
	sqlBlottedLines   = `SELECT id, at FROM operator_log WHERE subject = '` + shop.Forgotten + `' AND act = '` + string(outbox.LogCreditSet) + `'`
	sqlBlankEntries   = `SELECT seq, at FROM credit_entries WHERE customer_id = '` + shop.Forgotten + `'`
	sqlEmptyRefusals  = `SELECT id, received_at FROM refused_bodies WHERE length(body) = 0`
	sqlEpochs         = `SELECT id, began_at FROM epochs`
	sqlAllDifferences = `SELECT known FROM comanda_differences`
	// A body that has only expired looks the same, and would expire in the restored file too.
	sqlEmptyDeliveries = `SELECT id, received_at FROM deliveries AS d WHERE has_body = 0 AND ` + looseDelivery
	sqlErasedTxResults = `SELECT idempotency_key FROM comanda_tx_results WHERE result = 'null' OR rejection = '` + erasedRejection + `'`
)

// mayHaveErased is false if the replaced file has certainly forgotten nobody since the backup.
func (tx *Tx) mayHaveErased(replaced rowSource) (bool, error) {
	last, logErr := replaced.ids(sqlLastErasure)
	begun, begunErr := replaced.texts(sqlBegunErasures)
	isUnread := logErr != nil || begunErr != nil
	if isUnread || len(begun) > 0 {
		return true, nil
	}
	if len(last) == 0 {
		return false, nil
	}
	isInBackup, err := tx.sql.Find(sqlHasErasure, []any{last[0].number, last[0].at}, new(int))
	return !isInBackup, err
}

// read goes on after a table that is damaged, and returns the first error.
func (e *replacedErasures) read(each rowSource) (unread error) {
	e.erasedRows, unread = readErasedRows(each)
	ids := func(query string) []rowID {
		all, err := each.ids(query)
		unread = cmp.Or(unread, err)
		return all
	}
	texts := func(query string) []string {
		all, err := each.texts(query)
		unread = cmp.Or(unread, err)
		return all
	}
	e.deliveries, e.refusals = ids(sqlEmptyDeliveries), ids(sqlEmptyRefusals)
	e.logLines, e.entries = ids(sqlBlottedLines), ids(sqlBlankEntries)
	if len(texts(sqlHasTxResults)) > 0 {
		e.txResults = texts(sqlErasedTxResults)
	}
	if _, err := each.texts(sqlAllDifferences); err == nil { // the comparison reports that error
		for _, epoch := range ids(sqlEpochs) {
			e.epochs = append(e.epochs, epoch.at)
		}
	}
	return unread
}

// readReplaced returns nil if the file at path has forgotten nobody since the backup. unread is why a part of it was left out.
func (tx *Tx) readReplaced(ctx context.Context, path string) (e *replacedErasures, unread, err error) {
	unread = db.InspectRemains(ctx, path, func(conn *sql.Conn) error {
		var mayHave bool
		mayHave, err = tx.mayHaveErased(rowsOf(ctx, conn))
		if !mayHave {
			return nil
		}
		e = &replacedErasures{}
		return e.read(rowsOf(ctx, conn))
	})
	return e, unread, cmp.Or(err, ctx.Err())
}
