package store

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/shop/shoptest"
)

const (
	mailByKey   = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('O', 'mail', '{}', $1) ON CONFLICT DO NOTHING`
	mailIsDone  = `UPDATE outbox SET status = 'done', processed_at = 1 WHERE idempotency_key = $1`
	ledgerMail  = `INSERT INTO ledger (effect_key, order_id, effect_type, status) VALUES ($1, 'O', 'mail', 'done')`
	keyIsPruned = `INSERT INTO pruned_keys (effect_key, ticket_id, withdrawn, discarded_type) VALUES ($1, 900, 0, 'mail')`
)

// mailStates has the statements that leave an application's ticket with the key $1 in a state.
var mailStates = map[string][]string{
	"pending":              {mailByKey},
	"done":                 {mailByKey, ledgerMail, mailIsDone},
	"done and pruned":      {ledgerMail, keyIsPruned},
	"discarded and pruned": {keyIsPruned},
}

func takeKeys(t *testing.T, db *DB, state string, keys ...string) {
	t.Helper()
	application := raw(t, db.Path())
	for _, key := range keys {
		for _, statement := range mailStates[state] {
			mustExec(t, application, statement, key)
		}
	}
}

func ticketWithKey(t *testing.T, db *DB, key string) outbox.Ticket {
	t.Helper()
	all := view(t, db, func(tx *outbox.Tx) ([]outbox.Ticket, error) { return tx.Tickets(outbox.TicketFilter{Key: key}) })
	if len(all) != 1 {
		t.Fatalf("no ticket has the key %s", key)
	}
	return all[0]
}

func recordAsDraft(t *testing.T, db *DB, d shop.Decision) {
	t.Helper()
	err := db.AcceptOptimistic(t.Context(), []string{d.Order.OrderID}, func(tx *outbox.Tx) error { _, err := shop.In(tx).Record(d); return err })
	if err != nil {
		t.Error(err)
	}
}

func TestRefundWaitsIfAnotherEffectHasItsKey(t *testing.T) {
	for state := range mailStates {
		t.Run(state, func(t *testing.T) {
			db := open(t, migratedPath(t), db.Options{})
			takeKeys(t, db, state, "refund:ORD-1")
			recordAsDraft(t, db, shoptest.Refunded("1"))
			refund := ticketWithKey(t, db, "refund:ORD-1%comanda")
			if refund.Status != outbox.StatusReview || refund.Cause.Code != outbox.CauseKeyTaken {
				t.Errorf("the refund is %+v", refund)
			}
			wantNumber(t, db, 1, `SELECT count(*) FROM outbox WHERE effect_type = 'issue_refund'`)
		})
	}
}

// On PostgreSQL, orders that arrive together share one INSERT.
func TestFallbackKeysAmongOrdersThatArriveTogether(t *testing.T) {
	db := open(t, migratedPath(t), db.Options{})
	takeKeys(t, db, "done and pruned", "refund:ORD-7", "refund:ORD-23")
	var orders sync.WaitGroup
	for i := range 32 {
		orders.Go(func() { recordAsDraft(t, db, shoptest.Refunded(fmt.Sprint(i))) })
	}
	orders.Wait()
	wantNumber(t, db, 30, `SELECT count(*) FROM outbox WHERE status = 'pending'`)
	wantNumber(t, db, 2, `SELECT count(*) FROM outbox WHERE status = 'review'`)
}

func TestRefundOfAnotherProgramStaysTheOrdersRefund(t *testing.T) {
	db := open(t, migratedPath(t), db.Options{})
	update(t, db, func(tx *outbox.Tx) error { _, err := tx.InsertTickets(shoptest.Refunded("1").Tickets...); return err })
	recordAsDraft(t, db, shoptest.Refunded("1"))
	wantNumber(t, db, 1, `SELECT count(*) FROM outbox`)
}

func TestCompensationUnderFallbackKeys(t *testing.T) {
	db := open(t, migratedPath(t), db.Options{})
	takeKeys(t, db, "done", "inventory:O:B", "release:O:C%3A%25", "refund:O")
	s := fillShop(t, db) // the line B is the last
	s.bring(1, "done")
	s.bring(2, "done")
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).MarkLineDeadFor(s.tokens[0], s.ids[0], outbox.Plainly("sold out"))
		return err
	})
	ticketWithKey(t, db, "release:O:B%comanda")
	ticketWithKey(t, db, "release:O:C%3A%25%comanda")
	refund := ticketWithKey(t, db, "refund:O%comanda")
	if refund.Status != outbox.StatusReview {
		t.Errorf("the refund is %s", refund.Status)
	}
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(s.ids[0], operator.TicketAction{Do: outbox.ActDiscard, Who: "ana", Reason: "sold out"})
		return err
	})
	wantNumber(t, db, 1, `SELECT count(*) FROM returns`)
	wantNumber(t, db, 1, `SELECT count(*) FROM returns WHERE effect_key = 'refund:O%comanda'`)
}

func TestReleaseWaitsForALineUnderAFallbackKey(t *testing.T) {
	db := open(t, migratedPath(t), db.Options{})
	takeKeys(t, db, "done", "inventory:O:A", "release:O:A:r")
	s := fillShop(t, db) // the line A is the last
	mustExec(t, raw(t, db.Path()), `UPDATE orders SET line_items = '[{"sku":"A","quantity":2}]'`)
	s.giveBack("r", "10", shop.PartLine{SKU: "A", Quantity: "1"})
	wantNumber(t, db, 0, `SELECT count(*) FROM outbox WHERE effect_type = 'inventory_release'`)
	s.bring(2, "done")
	ticketWithKey(t, db, "release:O:A:r%comanda")
}

func TestRulesUnderFallbackKeys(t *testing.T) {
	for _, state := range []string{"pending", "done and pruned", "discarded and pruned"} {
		t.Run(state, func(t *testing.T) {
			db := open(t, migratedPath(t), db.Options{})
			ruleAll(t, db)
			takeKeys(t, db, state, "note:decided:inventory:O:A", "inventory:O:B", "note:order.accepted:O")
			update(t, db, func(tx *outbox.Tx) error { return recordShop(tx, "O") })
			wantNotes(t, db, "pending", "decided:inventory:O:A%comanda decided:inventory:O:C%3A%25 decided:inventory:O:B%comanda order.accepted:O%comanda")
		})
	}
}

func TestDoctorNamesARefundThatAnEarlierReleaseDropped(t *testing.T) {
	db := open(t, migratedPath(t), db.Options{})
	takeKeys(t, db, "done", "refund:ORD-1", "refund:ORD-2")
	dropped := shoptest.Refunded("1")
	dropped.Tickets = nil
	recordAsDraft(t, db, dropped)
	recordAsDraft(t, db, shoptest.Refunded("2"))
	checks := doctor.CheckTruth(t.Context(), db.Doctor)
	i := slices.IndexFunc(checks, func(c doctor.Check) bool { return c.Code == "dropped_refunds" })
	if i < 0 || checks[i].Answer != "1 row: ORD-1" {
		t.Errorf("the checks are %+v", checks)
	}
}

// The replaced file had the application's ticket, and the backup may lack it.
func TestRefundUnderAFallbackKeyStaysClosedAfterARestore(t *testing.T) {
	for key, taken := range map[string][]string{"refund:ORD-1": nil, "refund:ORD-1%comanda": {"refund:ORD-1"}} {
		db := open(t, migratedPath(t), db.Options{})
		takeKeys(t, db, "pending", taken...)
		recordAsDraft(t, db, shoptest.Refunded("1"))
		amount, _ := money.Parse("2154.00")
		paid := shop.PaidBy("refund:ORD-1%comanda", amount, book.Movement{OwnID: "by hand"})
		closed := shop.ClosedRefund{Remarks: []book.Remark{paid}}
		closed.OrderID, closed.Key = "ORD-1", "refund:ORD-1%comanda"
		update(t, db, func(tx *outbox.Tx) error {
			_, err := shop.KeepClosed(shop.In(tx), []shop.ClosedRefund{closed})
			return err
		})
		if got := ticketWithKey(t, db, key).Status; got != outbox.StatusDone {
			t.Errorf("%s is %s", key, got)
		}
	}
}
