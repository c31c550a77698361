package repair_test

import (
	"errors"
	"os"
	"slices"
	"testing"

	"comanda/store"
	"comanda/store/lab/filetest"
	"comanda/store/login"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/restore"
	"comanda/store/shop"
	"comanda/store/shop/shoptest"
)

// catchUp is a start and `comanda restore --caught-up`. It returns how many refunds that has let go.
func (s *shopFile) catchUp() (released int) {
	s.open(func(db *store.DB) {
		h, err := db.NewHolder(s.Context(), 1)
		noError(s, err)
		noError(s, errors.Join(second(db.MoveIn(s.Context(), h, "here", false)), h.Close()))
	})
	s.update(func(tx *outbox.Tx) error {
		waiting, err := restore.In(tx).AwaitingCatchUp()
		released = len(waiting)
		return errors.Join(err, second(restore.In(tx).CatchUp("ana")))
	})
	return released
}

// wantGate checks why the gate holds the refund of an order back; "" lets it go.
func (s *shopFile) wantGate(order string, want outbox.CauseCode) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		why, err := shop.In(tx).AskGate(s.refundOf(tx, order))
		if why.Cause.Code != want {
			s.Errorf("the refund of %s meets %+v, want %q", order, why, want)
		}
		return err
	})
}

func (s *shopFile) refundOf(tx *outbox.Tx, order string) outbox.Ticket {
	found, err := tx.Tickets(outbox.TicketFilter{Key: "refund:" + order, Limit: 1})
	if err != nil || len(found) == 0 {
		s.Errorf("%s has no refund: %v", order, err)
		return outbox.Ticket{}
	}
	return found[0]
}

func TestRefundsWaitAfterRepair(t *testing.T) {
	t.Run("a catch-up ends the wait if no row about money is lost", func(t *testing.T) {
		s := newShop(t)
		s.blank(s.pages("fired", "leaf")[0])
		s.repair()
		s.wantGate("ORD-200", outbox.CauseAwaitsCatchUp)
		if n := s.catchUp(); n != 10 {
			t.Errorf("%d refunds were let go", n)
		}
		s.wantGate("ORD-200", "")
	})
	t.Run("otherwise only a person ends it", func(t *testing.T) {
		s := newShop(t)
		s.blank(s.pages("attempts", "leaf")[0])
		s.repair()
		if n := s.catchUp(); n != 0 {
			t.Errorf("%d refunds were let go", n)
		}
		s.wantGate("ORD-200", outbox.CauseAfterRepair)
		s.update(func(tx *outbox.Tx) error {
			confirmed := operator.TicketAction{Do: outbox.ActRetry, SendAgain: true, Who: "ana"}
			return errors.Join(second(shop.Operator(tx).Act(s.refundOf(tx, "ORD-200").ID, confirmed)), shoptest.Accept(shop.In(tx), "new"))
		})
		s.wantGate("ORD-200", "")
		s.wantGate("ORD-199", outbox.CauseAfterRepair)
		s.wantGate("ORD-new", "")
	})
	t.Run("a lost order arrives again after the catch-up", func(t *testing.T) {
		s := newShop(t)
		onAccount := shoptest.DecisionOf(shop.Order{OrderID: "ORD-late", CustomerID: "luz", Amount: "50.00", Currency: "MXN", Unpaid: true}, "A")
		onAccount.Draws = true
		s.update(func(tx *outbox.Tx) error { return second(shop.In(tx).Record(onAccount)) })
		s.exec(`DELETE FROM outbox WHERE aggregate_id = 'ORD-200'`) // as pruning does with one that was paid in cash
		s.blank(last(s.pages("orders", "leaf")))
		s.repair()
		s.catchUp()
		s.update(func(tx *outbox.Tx) error {
			return errors.Join(shoptest.Accept(shop.In(tx), "200"), second(shop.In(tx).Record(onAccount)))
		})
		s.wantGate("ORD-200", outbox.CauseAfterRepair)
		s.want(`SELECT balance FROM credit_balances`, "850.00")
	})
	t.Run("any witness of a lost order is enough", func(t *testing.T) {
		s := newShop(t)
		s.exec(`DELETE FROM outbox WHERE aggregate_id = 'ORD-200'; DELETE FROM events WHERE order_id = 'ORD-200';
			DROP TRIGGER returns_no_delete; DELETE FROM returns WHERE order_id = 'ORD-200'`)
		onlyIndex := &shopFile{T: t, path: filetest.NewPath(t)}
		noError(t, os.WriteFile(onlyIndex.path, s.bytes(""), 0o600))
		onlyIndex.blank(s.pages("orders", "leaf")...) // more than a report names

		onlyPruned := s
		s.exec(`INSERT INTO pruned_orders (order_id, receipt_sha256, pruned_at, seq) VALUES ('ORD-200', X'', 1, 1)`)
		onlyPruned.blank(append(s.pages("sqlite_autoindex_orders_1", "leaf"), last(s.pages("orders", "leaf")))...)

		for _, s := range []*shopFile{onlyIndex, onlyPruned} {
			s.repair()
			s.catchUp()
			s.update(func(tx *outbox.Tx) error { return shoptest.Accept(shop.In(tx), "200") })
			s.wantGate("ORD-200", outbox.CauseAfterRepair)
		}
	})
	t.Run("after an epoch the operator log is about money", func(t *testing.T) {
		s := newShop(t)
		s.update(func(tx *outbox.Tx) error { return tx.Adopt("there", "ana") })
		s.blank(s.pages("operator_log", "leaf")...)
		if r := s.repair(); !r.Money {
			t.Errorf("%+v", r)
		}
	})
	t.Run("a lost epoch's number is not used again", func(t *testing.T) {
		s := newShop(t)
		s.update(func(tx *outbox.Tx) error { return tx.Adopt("there", "ana") })
		s.exec(`INSERT INTO till_series (epoch, series) VALUES (1, 'BBBBB')`)
		s.blank(s.pages("epochs", "leaf")...)
		s.repair()
		s.want(`SELECT id FROM epochs`, "2")
	})
	t.Run("a lost ticket keeps its key", func(t *testing.T) {
		s := newShop(t)
		s.blank(s.pages("outbox", "leaf")...)
		s.repair()
		s.want(`SELECT id, aggregate_id, effect_type, status, cause, payload FROM outbox WHERE idempotency_key IN ('refund:ORD-190', 'refund:ORD-191') ORDER BY id`,
			`190 ORD-190 issue_refund done  {"amount":2154.00,"currency":"MXN"}`,
			`191 ORD-191 issue_refund review `+string(outbox.CauseRowLost)+` {"amount":2154.00,"currency":"MXN"}`)
		s.want(`SELECT count(*) FROM attempts WHERE outcome = 'done'`, "190")
	})
	t.Run("so does a lost row of the ledger", func(t *testing.T) {
		s := newShop(t)
		s.blank(s.pages("ledger", "leaf")...)
		s.repair()
		s.want(`SELECT count(*) FROM ledger WHERE effect_type = 'refund' AND how = 'remote'`, "190")
	})
	t.Run("the keys keep the shop's name", func(t *testing.T) {
		s := newShop(t)
		name := s.ask(`SELECT name FROM shop`)[0]
		s.blank(s.pages("shop", "leaf")[0])
		if r := s.repair(); r.Shop != name || r.Money {
			t.Errorf("%+v, want the shop %s", r, name)
		}
	})
}

func TestRepairKeepsGuardsClosed(t *testing.T) {
	const refundsArePaused = `(SELECT mode = 'real' AND paused = 'operator' FROM targets WHERE name = 'refund')`
	const needsLogin = `EXISTS (SELECT 1 FROM accounts WHERE role = 'operate') AND EXISTS (SELECT 1 FROM operator_log WHERE subject = 'local login' AND detail = 'required')`
	for _, c := range []struct {
		tables         []string
		closed, stands string
	}{
		{[]string{"accounts"}, "users", needsLogin},
		{[]string{"accounts", "operator_log"}, "users", needsLogin},
		{[]string{"targets"}, "targets", refundsArePaused},
		{[]string{"targets", "operator_log"}, "relay", refundsArePaused + ` AND (SELECT paused FROM relay_state)`},
		{[]string{"relay_state"}, "relay", `(SELECT paused FROM relay_state)`},
		{[]string{"credit_limits"}, "credit", refundsArePaused + ` AND (SELECT limit_amount = '1000.00' FROM credit_limits)`},
		{[]string{"customers"}, "credit", refundsArePaused + ` AND (SELECT mode = 'account' FROM customers)`},
		{[]string{"credit_book"}, "", `(SELECT mode = 'account' FROM credit_book)`},
		{[]string{"limited_refunds"}, "", `(SELECT counted_at = 1 FROM limited_refunds WHERE ticket_id = 1)`},
		{[]string{"operator_log"}, "set_up", `EXISTS (SELECT 1 FROM operator_log WHERE act = 'set_up.begun')`},
		{[]string{"retention"}, "pruning", `(SELECT nightly = 0 FROM retention)`},
		{[]string{"home"}, "machine", `(SELECT machine = 'held' FROM home)`},
	} {
		t.Run(c.tables[0], func(t *testing.T) {
			s := newShop(t)
			if c.tables[0] == "relay_state" {
				s.update(func(tx *outbox.Tx) error { return tx.Pause(true, "ana") })
			}
			var pages []int64
			for _, table := range c.tables {
				pages = append(pages, s.pages(table, "leaf")...)
			}
			s.blank(pages...)
			if r := s.repair(); r.Whole || (c.closed != "" && !slices.Contains(r.Closed, c.closed)) {
				t.Errorf("%+v", r)
			}
			s.want(`SELECT `+c.stands, "1")
		})
	}
	t.Run("the last limited token", func(t *testing.T) {
		s := newShop(t)
		limited := login.Token{Name: "app", Role: login.RoleLimited, Limits: &login.Limits{Signals: []string{"payment"}}}
		s.update(func(tx *outbox.Tx) error { return second(login.In(tx).RemoveAccount("beto", "ana")) })
		s.update(func(tx *outbox.Tx) error { return second(login.In(tx).PutToken(limited, [32]byte{2}, "ana")) })
		s.blank(s.pages("tokens", "leaf")...)
		s.repair()
		s.want(`SELECT detail FROM operator_log WHERE subject = 'local login'`, login.LocalLoginRequired)
	})
	t.Run("a revocation that the disk has dropped", func(t *testing.T) {
		s := newShop(t)
		root := s.pages("tokens", "leaf")[0]
		stale := s.page(root)
		s.update(func(tx *outbox.Tx) error { return second(login.In(tx).RevokeToken("kiosk", "ana")) })
		s.write(root, stale)
		s.repair()
		s.want(`SELECT count(*) FROM tokens`, "0")
	})
}
