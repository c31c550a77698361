package store

import (
	"errors"
	"fmt"
	"math/big"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
)

// soldShop has the order O of 2154.00, whose line A has gone out.
func soldShop(t *testing.T) *lineShop {
	s := newLineShop(t)
	mustExec(t, raw(t, s.db.Path()), `UPDATE orders SET line_items = '[{"sku":"A","quantity":2},{"sku":"B","quantity":2}]'`)
	s.bring(0, "done")
	return s
}

func (s *lineShop) giveBack(id, amount string, lines ...shop.PartLine) (t outbox.Ticket) {
	s.t.Helper()
	s.do(func(tx *outbox.Tx) error {
		r, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "O", ID: id, Amount: amount, Lines: lines, Restock: true})
		if err == nil {
			t, _, err = outbox.TicketByKey(tx, r.Part.Key)
		}
		return err
	})
	return t
}

func (s *lineShop) undoPart(id string) error {
	return s.db.Update(s.t.Context(), func(tx *outbox.Tx) error { _, err := shop.In(tx).UndoPart("O", id, "test"); return err })
}

func (s *lineShop) hold(t outbox.Ticket) string {
	return view(s.t, s.db, func(tx *outbox.Tx) (outbox.Reason, error) { return shop.In(tx).AskGate(t) }).Detail
}

// Two writers get each of twelve requests for 500.00 of 2154.00.
func TestPartsAtOnce(t *testing.T) {
	s := soldShop(t)
	writers := []*DB{s.db, open(t, s.db.Path(), db.Options{Synchronous: "OFF"})}
	var all sync.WaitGroup
	for i := range 24 {
		all.Go(func() {
			err := writers[i%2].Update(t.Context(), func(tx *outbox.Tx) error {
				_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "O", ID: fmt.Sprint(i / 2), Amount: "500"})
				return err
			})
			if r := new(shop.PartRefusal); err != nil && (!errors.As(err, &r) || r.Left != "154.00") {
				t.Error(err)
			}
		})
	}
	all.Wait()
	wantNumber(t, s.db, 4, `SELECT count(*) FROM outbox WHERE payload = '{"amount":500.00,"currency":"MXN"}'`)
}

func TestPartOfAnUnpaidOrder(t *testing.T) {
	s := soldShop(t)
	mustExec(t, raw(t, s.db.Path()), `UPDATE orders SET unpaid = 1`)
	s.do(func(tx *outbox.Tx) error {
		return shop.ChangeShare(shop.In(tx), shop.Order{OrderID: "O", CustomerID: "C", Currency: "MXN"}, shop.EntryOrder, "order:O", "2154.00")
	})
	const owed = `SELECT sum(CAST(CAST(amount AS NUMERIC) AS BIGINT)) FROM credit_entries`
	s.giveBack("1", "154")
	s.giveBack("1", "154")
	wantNumber(t, s.db, 2000, owed)
	wantNumber(t, s.db, 0, `SELECT count(*) FROM outbox WHERE effect_type = 'part_refund'`)
	if err := errors.Join(s.undoPart("1"), s.undoPart("1")); err != nil {
		t.Fatal(err)
	}
	wantNumber(t, s.db, 2154, owed)
}

func TestPartsAtTheGateway(t *testing.T) {
	s := soldShop(t)
	a, b := s.giveBack("a", "100"), s.giveBack("b", "100")
	other := raw(t, s.db.Path())
	mustExec(t, other, `UPDATE outbox SET wire_key = idempotency_key WHERE effect_type = 'part_refund'`)
	mustExec(t, other, `INSERT INTO attempts (ticket_id, claim_token, begun_at, kind, target, address) VALUES ($1, 't', 1, 'send', 'refund', 'https://g')`, a.ID)
	if s.undoPart("a") == nil {
		t.Error("a part with an unknown send was undone")
	}
	s.do(func(tx *outbox.Tx) error {
		for i, ticket := range []outbox.Ticket{a, b} {
			limits := []shop.Limit{{Text: "150 MXN/h", Most: big.NewRat(150, 1), Currency: "MXN", Within: time.Hour}}
			if over, err := shop.In(tx).ExceededLimits([]outbox.Ticket{ticket}, limits); (over[ticket.ID] != nil) != (i == 1) {
				t.Errorf("part %d and the limit: %v, %v", i, over, err)
			}
		}
		_, err := shop.In(tx).Hear(shop.News{Key: a.Key, Receipt: "re_a", Outcome: outbox.Happened})
		if taken, err := shop.In(tx).OfAnotherRefund(b, "re_a"); !taken {
			t.Errorf("b may take the receipt of a; %v", err)
		}
		return err
	})
	wantNumber(t, s.db, 1, `SELECT count(*) FROM ledger WHERE effect_type = 'part_refund'`)
	s.do(func(tx *outbox.Tx) error { // pruned, and failed after all
		if err := retain.ApplyCut(retain.In(tx), "O", []byte{1}, retain.Cut{AttemptsOf: []int64{a.ID}, WholeTickets: []int64{a.ID}}); err != nil {
			return err
		}
		_, err := shop.In(tx).Hear(shop.News{Receipt: "re_a", Outcome: outbox.Failed})
		return err
	})
	wantNumber(t, s.db, a.ID, `SELECT id FROM outbox WHERE effect_type = 'part_refund' AND status = 'review'`)
	if s.hold(b) != "" || s.hold(outbox.Ticket{AggregateID: "O", EffectType: outbox.TicketPartRefund, Key: "inserted"}) == "" {
		t.Error("only a ticket without a part is to be held")
	}
}

func TestPartAfterARestore(t *testing.T) {
	s := soldShop(t)
	before := s.giveBack("before", "1")
	s.do(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: "https://g.example"}}, "test")
		if err == nil {
			_, err = outbox.BeginEpoch(tx, outbox.ByRestore, 0, "test")
		}
		return err
	})
	after := s.giveBack("after", "1")
	if s.undoPart("before") == nil || s.undoPart("after") == nil {
		t.Error("a part that the original may have sent was undone")
	}
	s.do(func(tx *outbox.Tx) error { return tx.PresumeSent(after.ID, true) })
	if s.hold(before) != shop.AwaitsCatchUp || !strings.Contains(s.hold(after), "forgotten other parts") {
		t.Errorf("held: %q and %q", s.hold(before), s.hold(after))
	}
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(after.ID, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true})
		return err
	})
	s.do(func(tx *outbox.Tx) error { return tx.PresumeSent(after.ID, true) })
	if why := s.hold(after); why != "" {
		t.Errorf("held after a person's word: %s", why)
	}
}

func TestPartsHaveRulesOfTheirOwn(t *testing.T) {
	s := soldShop(t)
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).SetRules([]shop.Rule{{On: "refund.decided", Ticket: "cancel"}, {On: "part_refund.decided", Ticket: "note"}}, "test")
		return err
	})
	s.giveBack("1", "1", shop.PartLine{SKU: "A", Quantity: "1"})
	if err := s.undoPart("1"); err != nil {
		t.Fatal(err)
	}
	wantNumber(t, s.db, 3, `SELECT count(*) FROM outbox WHERE status = 'discarded'`)
	wantNumber(t, s.db, 0, `SELECT count(*) FROM outbox WHERE effect_type = 'cancel'`)
}

func TestPartThenTakenBack(t *testing.T) {
	s := soldShop(t)
	s.giveBack("1", "154", shop.PartLine{SKU: "A", Quantity: "1"}, shop.PartLine{SKU: "B", Quantity: "1"})
	s.bring(2, "done")
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).MarkLineDeadFor(s.tokens[1], s.ids[1], outbox.Plainly("out"))
		return err
	})
	const released = `SELECT coalesce(sum(CAST(json_extract(payload, '$.quantity') AS BIGINT)), 0) FROM outbox WHERE idempotency_key LIKE `
	wantNumber(t, s.db, 2, released+`'release:O:A%'`)
	wantNumber(t, s.db, 0, released+`'release:O:B%'`) // it never went out
	if st := view(t, s.db, func(tx *outbox.Tx) (book.Statement, error) { return shop.In(tx).Statement("O") }); !st.GivenBack.Add(st.Owed).Equal(st.Paid) {
		t.Errorf("%s given back and %s owed, of %s", st.GivenBack, st.Owed, st.Paid)
	}
}

func TestPartPlans(t *testing.T) {
	pgtest.FileOnly(t, "SQLite's plans")
	other := raw(t, migratedPath(t))
	for _, query := range []string{sqlText("shop.sqlAwaitingStock"), sqlText("shop.sqlOtherRefundsReceipt"), sqlText("shop.sqlDelayPart"),
		sqlText("shop.sqlNewsTickets"), sqlText("shop.sqlPartAfterGap"), sqlText("shop.sqlBookOrders"), sqlText("shop.sqlBookReturns"),
		sqlText("shop.sqlBookRemarks"), sqlText("shop.sqlBookMovements"), sqlText("shop.sqlOrdersRefundTickets"), sqlText("shop.sqlRefundTickets"),
		sqlText("shop.sqlStockWaitsFor"), sqlText("shop.sqlFollowsShop"), sqlText("shop.sqlMovedNames"), sqlText("shop.sqlShopHasSpoken"), sqlText("shop.sqlFollowedSince"),
		sqlText("shop.sqlHasBook"), sqlText("shop.sqlWaitingGoods"), sqlText("shop.sqlOrdersPaidBy"), sqlText("shop.sqlPlaceOfRefund"), sqlText("shop.sqlAdopt"),
		sqlText("shop.sqlShopsRemarks"), sqlText("shop.sqlOrdersPaidByAny"), sqlText("shop.sqlNewsHints"), sqlText("shop.sqlOrigins"),
		sqlText("shop.sqlHandovers"), sqlText("shop.sqlGarbled"), sqlText("shop.sqlToWeigh")} {
		rows, err := other.Query(`EXPLAIN QUERY PLAN `+query, "[]", 2, 3, 4)
		if err != nil {
			t.Fatal(err)
		}
		for rows.Next() {
			var step string
			err := rows.Scan(new(int), new(int), new(int), &step)
			small := strings.HasPrefix(step, "SCAN json_each") || strings.HasPrefix(step+" ", "SCAN e ") ||
				strings.HasPrefix(step, "SCAN k VIRTUAL") || step == "SCAN CONSTANT ROW" || step == "SCAN p"
			if err != nil || (strings.HasPrefix(step, "SCAN") && !small) || strings.Contains(step, "effect_type=") {
				t.Errorf("%s: %s, %v", query, step, err)
			}
		}
	}
}

func TestPartStaysOnceAnnounced(t *testing.T) {
	s := soldShop(t)
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).SetRules([]shop.Rule{{On: "part_refund.decided", Ticket: "note"}}, "test")
		return err
	})
	part := s.giveBack("1", "1")
	s.do(func(tx *outbox.Tx) error { _, err := tx.Remember(part.ID+1, "note", "remote"); return err })
	if s.undoPart("1") == nil {
		t.Error("a part was undone after its announcement had left")
	}
}

func TestPartGivenUpIsNotGivenBack(t *testing.T) {
	s := soldShop(t)
	s.bring(2, "done")
	part := s.giveBack("1", "154")
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).MarkLineDeadFor(s.tokens[1], s.ids[1], outbox.Plainly("out"))
		return err
	})
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(part.ID, operator.TicketAction{Do: outbox.ActDiscard, Reason: "no"})
		return err
	})
	g := view(t, s.db, func(tx *outbox.Tx) (shop.GivenBack, error) { return shop.In(tx).GivenBackOf("O") })
	if g.Total != "2000.00" || g.GivenUp != "154.00" || g.AnyLeft() {
		t.Errorf("%+v", g)
	}
}
