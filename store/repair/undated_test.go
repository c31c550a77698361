package repair_test

import (
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"comanda/schema"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/lab/storetest"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/restore"
	"comanda/store/shop"
	"comanda/store/shop/shoptest"
)

// wantOfNew takes an order without a time, and checks the cause for which its refund is held.
func (s *shopFile) wantOfNew(id string, want outbox.CauseCode) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error { return shoptest.Accept(shop.In(tx), id) })
	s.wantGate("ORD-"+id, want)
}

func TestUndatedRefundsAfterRepair(t *testing.T) {
	t.Run("a file that is cut short", func(t *testing.T) {
		s := newShop(t)
		s.exec(`DELETE FROM outbox WHERE id >= 199`) // or its indexes name them
		end := s.pages("orders", "leaf")[1] * schema.PageSize
		s.blank(s.pages("sqlite_autoindex_orders_1", "leaf")...)
		noError(t, os.Truncate(s.path, end))
		if r := s.repair(); !r.Unnamed {
			t.Error("the report says that every lost order is named")
		}
		s.catchUp()
		s.wantOfNew("200", outbox.CauseUndated)
		if n := s.catchUp(); n != 0 {
			t.Errorf("%d refunds were let go", n)
		}
		s.update(func(tx *outbox.Tx) error {
			return second(shop.Operator(tx).Act(s.refundOf(tx, "ORD-200").ID, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true, Who: "ana"}))
		})
		s.wantGate("ORD-200", "")

		paidAt := time.Now().Add(time.Hour).UnixMilli()
		s.update(func(tx *outbox.Tx) error {
			return shop.In(tx).PutSale(shop.Sale{OrderID: "ORD-dated", Source: "shop", CameBy: shop.ByWebhook, State: shop.SaleDecided, PaidAt: &paidAt})
		})
		s.wantOfNew("dated", "")

		s.blank(s.pages("operator_log", "leaf")...)
		s.repair()
		s.catchUp()
		s.wantOfNew("199", outbox.CauseUndated)
	})
	t.Run("lost commits", func(t *testing.T) {
		s := newShop(t)
		noError(t, os.WriteFile(s.path+".relay-dead", []byte("s000000000099999\n"), 0o600))
		s.repair()
		s.catchUp()
		s.wantOfNew("new", outbox.CauseUndated)

		const day = 24 * 60 * 60 * 1000
		s.exec(fmt.Sprint(`UPDATE epochs SET caught_up_at = caught_up_at - `, int64(89*day)))
		s.wantOfNew("89 days later", outbox.CauseUndated)
		s.exec(fmt.Sprint(`UPDATE epochs SET caught_up_at = caught_up_at - `, int64(2*day)))
		s.wantOfNew("91 days later", "")
	})
	for witness, others := range map[string]string{"an index": "events", "the events": "sqlite_autoindex_orders_1"} {
		t.Run("every lost order is named by "+witness, func(t *testing.T) {
			s := newShop(t)
			s.blank(last(s.pages("orders", "leaf")), last(s.pages(others, "leaf")))
			if r := s.repair(); r.Unnamed {
				t.Errorf("%+v", r)
			}
			s.catchUp()
			s.wantOfNew("new", "")
		})
	}
}

func TestRefundsOfADamagedInterimShop(t *testing.T) {
	const sent = `INSERT INTO ledger (effect_key, order_id, effect_type, status, how, seq) SELECT idempotency_key, aggregate_id, 'refund', 'done', 'remote', seq FROM outbox;
	UPDATE outbox SET status = 'done', processed_at = 1`
	gone := func(s *shopFile) { noError(s, os.Remove(s.path)) }
	for name, c := range map[string]struct {
		harm           func(*shopFile)
		isToldAtStart  bool
		ofSent, ofNext outbox.CauseCode
	}{
		"it is whole":           {func(*shopFile) {}, false, "", ""},
		"its ledger is blank":   {func(s *shopFile) { s.blank(s.root("ledger")) }, false, outbox.CauseOfInterim, outbox.CauseUndated},
		"its ledger is emptied": {func(s *shopFile) { s.empty("ledger") }, false, outbox.CauseOfInterim, ""},
		"it is gone":            {gone, false, outbox.CauseUndated, outbox.CauseUndated},
		"a start learns of it":  {gone, true, outbox.CauseUndated, outbox.CauseUndated},
	} {
		t.Run(name, func(t *testing.T) {
			older := newShop(t)
			s := &shopFile{T: t, path: storetest.File(t, "comanda.db")}
			s.exec(`UPDATE shop SET name = 'interim'; UPDATE schema_steps SET applied_at = applied_at + 1`)
			lost := backup.LineageAt(t.Context(), older.path)
			s.update(func(tx *outbox.Tx) error {
				return errors.Join(restore.In(tx).InheritLineage(lost, "ana"), shoptest.Accept(shop.In(tx), "sent"))
			})
			s.exec(sent)
			interim := backup.LineageAt(t.Context(), s.path)
			c.harm(s)

			request := backup.RestoreRequest{From: older.path, To: s.path, Machine: "here", Who: "ana"}
			if !c.isToldAtStart {
				request.Lost = &interim
			}
			_, err := store.Restore(t.Context(), request, quick)
			noError(t, err)
			s.update(func(tx *outbox.Tx) error { return restore.In(tx).InheritLineage(interim, "start") })
			s.catchUp()
			if c.ofSent != "" {
				s.wantOfNew("sent", c.ofSent)
			}
			s.wantOfNew("next", c.ofNext)
		})
	}
}
