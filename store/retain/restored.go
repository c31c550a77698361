package retain

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
	"comanda/store/views"
)

// A restore erases the rows of the backup that are erased in the file that it replaces. A row that has not ended in the backup
// stays whole, since comanda still needs it. It is listed as a difference, which names no customer.

// erasuresPart is the subject of the difference about a replaced file that could not be read.
const erasuresPart = "forgotten customers"

// KeepErasures is backup.Above.KeepErasures.
func KeepErasures(ctx context.Context, restored *outbox.DB, replaced string) (result backup.Erasures, err error) {
	d := On(restored)
	err = d.Update(ctx, func(tx *Tx) error {
		there, unread, err := tx.readReplaced(ctx, replaced)
		if err != nil {
			return err
		}
		r := restoredErasure{tx: tx, there: there}
		if there != nil {
			if err := outbox.Overwriting(tx.outboxTx, r.erase); err != nil {
				return fmt.Errorf("erase the forgotten customers again: %w", err)
			}
		}
		result = backup.Erasures{Rows: r.rows}
		if unread != nil {
			result.NotCompared = []string{fmt.Sprintf("%s (%v)", erasuresPart, unread)}
			r.addDifference(outbox.OfUnread, erasuresPart, "", outbox.KnownUnread{Error: unread.Error()})
		}
		return outbox.AddDifferences(tx.outboxTx, r.differences)
	})
	if err != nil {
		return result, err
	}
	awaitsAcceptance := d.Damage() != nil // a backup with a loss takes no long job
	if result.Rows == 0 || awaitsAcceptance {
		return result, nil
	}
	return result, Wipe(ctx, d)
}

// restoredErasure is one run of KeepErasures.
type restoredErasure struct {
	tx    *Tx
	there *replacedErasures
	here  erasedRows // the backup has these erased already

	accounts    map[string]bool // the forgotten customers; false for one with an order that stays
	rows        int
	differences []outbox.Difference
}

func (r *restoredErasure) erase() (err error) {
	r.here, err = readErasedRows(r.tx.sql.Each)
	if err != nil {
		return err
	}
	r.accounts = map[string]bool{}
	steps := []func() error{r.findAccounts, r.eraseOrders, r.eraseTickets, r.eraseDeliveries, r.eraseRefusals, r.eraseTxResults,
		r.eraseAccounts, r.dropDifferences}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	if r.rows == 0 {
		return nil
	}
	// By this line, the next restore knows to look for erased rows.
	return outbox.LogAs(r.tx.outboxTx, outbox.RestoreWho, outbox.LogCustomerForgotten, "", "")
}

func (r *restoredErasure) addDifference(kind outbox.DifferenceKind, subject, item string, known any) {
	text, _ := json.Marshal(known) // texts always can be
	r.differences = append(r.differences, outbox.Difference{Kind: kind, Subject: subject, Item: item, Known: text})
}

// count takes the result of erasing a row, and lists the row if it is still open.
func (r *restoredErasure) count(row, id string, err error) error {
	if errors.Is(err, ErrStillOpen) {
		r.addDifference(outbox.OfErased, "", row+" "+id, outbox.KnownErased{Row: row, ID: id})
		return nil
	}
	r.rows++
	return err
}

// eachFound calls found with the result of a query, for each row of the replaced file that the query finds in the backup.
func (r *restoredErasure) eachFound(query string, ids []rowID, found func(id int64, text string) error) error {
	for _, id := range ids {
		text, isHere, err := db.First(r.tx.sql, query, []any{id.number, id.at}, db.ScanText)
		if err != nil {
			return err
		}
		if !isHere {
			continue
		}
		if err := found(id.number, text); err != nil {
			return err
		}
	}
	return nil
}

const (
	sqlCustomerOfLine = `SELECT subject FROM operator_log WHERE id = $1 AND at = $2 AND act = '` + string(outbox.LogCreditSet) + `'
		AND subject <> '` + shop.Forgotten + `'`
	sqlCustomerOfEntry = `SELECT customer_id FROM credit_entries WHERE seq = $1 AND at = $2 AND customer_id <> '` + shop.Forgotten + `'`
)

// findAccounts reads the customers out of the backup's rows. eraseOrders adds those of the orders.
func (r *restoredErasure) findAccounts() error {
	add := func(_ int64, customer string) error {
		r.accounts[customer] = true
		return nil
	}
	if err := r.eachFound(sqlCustomerOfLine, r.there.logLines, add); err != nil {
		return err
	}
	return r.eachFound(sqlCustomerOfEntry, r.there.entries, add)
}

func (r *restoredErasure) eraseOrders() error {
	for _, id := range slices.Sorted(maps.Keys(r.there.orders)) {
		there := r.there.orders[id]
		if here, isErased := r.here.orders[id]; isErased && (here.lostCustomer || !there.lostCustomer) {
			continue
		}
		story, err := r.tx.views.Story(id)
		if errors.Is(err, outbox.ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		if story.Order == nil && story.Sale == nil {
			continue
		}

		customer := shop.Forgotten // which matches no order that keeps its customer
		if story.Order != nil && there.lostCustomer {
			customer = story.Order.CustomerID
		}
		err = r.eraseOrder(id, story, customer, there.receipt)
		mayGo, isKnown := r.accounts[customer]
		if customer != shop.Forgotten {
			r.accounts[customer] = err == nil && (mayGo || !isKnown)
		}
		if err := r.count("order", id, err); err != nil {
			return err
		}
	}
	return nil
}

const sqlIsOnOpenAccount = `SELECT 1 FROM credit_entries AS e JOIN credit_balances AS b ON b.customer_id = e.customer_id
	WHERE e.order_id = $1 AND e.order_id <> '' LIMIT 1`

// eraseOrder takes the order's tickets off the list, since they go or stay with it.
func (r *restoredErasure) eraseOrder(id string, story views.Story, customer string, receipt []byte) error {
	found := traces{spellings: []string{customer}, keptOfOrders: map[int64]bool{}}
	for _, t := range story.Tickets {
		_, isErased := r.there.tickets[t.Key]
		found.keptOfOrders[t.ID] = !isErased && outbox.IsOwnEffect(t.EffectType)
		delete(r.there.tickets, t.Key)
	}
	isOwed, err := r.tx.sql.Find(sqlIsOnOpenAccount, []any{id}, new(int))
	if err != nil {
		return err
	}
	seal := func(s views.Story) ([]byte, string) {
		isHeld := s.Sale != nil && s.Sale.State == shop.SaleHeld
		if isOwed || isHeld || slices.ContainsFunc(s.Tickets, isOpen) {
			return nil, "it has not ended in the backup"
		}
		return receipt, ""
	}
	if err := r.tx.forgetOrder(id, found, seal, true); err != nil {
		return err
	}
	return r.tx.forgetOrder(id, found, seal, false)
}

// isOpen reports whether a ticket may still go out. A rejected step or line of an order ends with its run or its order.
func isOpen(t outbox.Ticket) bool {
	if t.Status == outbox.StatusDead {
		return !outbox.IsStepKey(t.Key) && t.EffectType != outbox.TicketInventorySync
	}
	return t.Status != outbox.StatusDone && t.Status != outbox.StatusDiscarded
}

func (r *restoredErasure) eraseTickets() error {
	for _, key := range slices.Sorted(maps.Keys(r.there.tickets)) {
		if _, isErased := r.here.tickets[key]; isErased {
			continue
		}
		t, isHere, err := outbox.TicketByKey(r.tx.outboxTx, key)
		if err != nil {
			return err
		}
		if !isHere {
			continue
		}
		err = r.tx.eraseEndedTicket(t, r.there.tickets[key])
		if errors.Is(err, ErrStillOpen) && outbox.IsStepKey(key) { // its run is listed
			continue
		}
		if err := r.count("ticket", key, err); err != nil {
			return err
		}
	}
	return nil
}

// Ticket $1 of run $2 is needed by that run, by its tree, by a rerun that has kept its result, or by its order.
const sqlIsNeeded = `SELECT 1 FROM runs WHERE id IN ($2, (SELECT root_id FROM runs WHERE id = $2)) AND (ended_at IS NULL OR due = 1 OR waits_for <> '')
	UNION ALL SELECT 1 FROM run_steps AS s JOIN runs AS rerun ON rerun.id = s.run_id WHERE s.kept_ticket = $1 AND rerun.ended_at IS NULL
	UNION ALL SELECT 1 FROM outbox WHERE aggregate_id = (SELECT order_id FROM orders WHERE order_id = $3) AND ` + outbox.IsUnfinished + ` LIMIT 1`

func (tx *Tx) eraseEndedTicket(t outbox.Ticket, receipt []byte) error {
	flow, _, err := runs.DataFlowOf(runs.In(tx.outboxTx), t.ID)
	if err != nil {
		return err
	}
	isNeeded, err := tx.sql.Find(sqlIsNeeded, []any{t.ID, flow.Run, t.AggregateID}, new(int))
	if err != nil {
		return err
	}
	if isNeeded || isOpen(t) {
		return ErrStillOpen
	}
	if err := ApplyCut(tx, t.AggregateID, receipt, Cut{letters: []int64{t.ID}}); err != nil {
		return err
	}
	return tx.forgetTicket(t)
}

const (
	sqlDeliveryWithBody = `SELECT source FROM deliveries WHERE id = $1 AND received_at = $2 AND has_body = 1`
	sqlRefusalWithBody  = `SELECT problem FROM refused_bodies WHERE id = $1 AND received_at = $2 AND length(body) > 0`
)

func (r *restoredErasure) eraseDeliveries() error {
	return r.eachFound(sqlDeliveryWithBody, r.there.deliveries, func(id int64, _ string) error {
		return r.count("delivery", strconv.FormatInt(id, 10), r.tx.forgetDelivery(id, false))
	})
}

func (r *restoredErasure) eraseRefusals() error {
	return r.eachFound(sqlRefusalWithBody, r.there.refusals, func(id int64, _ string) error {
		number := strconv.FormatInt(id, 10)
		err := r.tx.checkRefusals(traces{refused: []string{number}})
		if err == nil {
			err = r.tx.forgetRefusals(number)
		}
		return r.count("refusal", number, err)
	})
}

// The result of a ticket that the backup has goes or stays with that ticket.
const sqlHasLooseTxResult = `SELECT 1 FROM comanda_tx_results AS r WHERE idempotency_key = $1 AND (result <> 'null' OR rejection <> '` + erasedRejection + `')
	AND NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = r.idempotency_key)`

func (r *restoredErasure) eraseTxResults() error {
	hasTable, err := r.tx.hasTxResults()
	if err != nil {
		return err
	}
	if !hasTable {
		return nil
	}
	var keys []string
	for _, key := range r.there.txResults {
		isWhole, err := r.tx.sql.Find(sqlHasLooseTxResult, []any{key}, new(int))
		if err != nil {
			return err
		}
		if isWhole {
			keys = append(keys, key)
		}
	}
	r.rows += len(keys)
	return r.tx.forgetTxResults(keys...)
}

// eraseAccounts keeps an account with a balance, and one that an open order may still draw on.
func (r *restoredErasure) eraseAccounts() error {
	for _, customer := range slices.Sorted(maps.Keys(r.accounts)) {
		isErased, err := r.eraseAccount(customer)
		if err != nil {
			if err := r.count("account", "", err); err != nil {
				return err
			}
		} else if isErased {
			r.rows++
		}
	}
	return nil
}

// eraseAccount reports whether there was anything to erase. It may return ErrStillOpen.
func (r *restoredErasure) eraseAccount(customer string) (bool, error) {
	if err := r.tx.checkBalance(customer); err != nil {
		return false, err
	}
	if !r.accounts[customer] { // its order is listed
		return false, nil
	}
	if err := r.tx.forgetDifferences(traces{spellings: []string{customer}}); err != nil {
		return false, err
	}
	var erased ForgetReport
	err := ForgetCredit(r.tx, customer, &erased)
	return erased != ForgetReport{}, err
}

// $1 lists the beginnings of the replaced file's epochs. A difference's id is a sequence number.
const sqlDropAccountDifferences = `DELETE FROM comanda_differences WHERE ` + accountOfDifference + ` IS NOT NULL
	AND (SELECT began_at FROM epochs WHERE seq < comanda_differences.id ORDER BY seq DESC LIMIT 1) IN (SELECT CAST(value AS BIGINT) FROM json_each($1, '$'))`

// dropDifferences deletes the backup's own differences about accounts, if the replaced file has had them too. Nothing shows
// which of them it has forgotten. The comparison inherits those that it has left open.
func (r *restoredErasure) dropDifferences() error {
	n, err := r.tx.sql.Exec(sqlDropAccountDifferences, db.IDList(r.there.epochs))
	r.rows += int(min(n, 1))
	return err
}
