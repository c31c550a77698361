package store

import (
	"fmt"
	"strings"
	"testing"

	"comanda/schema/book"
	"comanda/store/doctor"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// deliver sells an order whose one line goes out.
func (s *testShop) deliver(id, amount string) {
	s.sell(pesos(id, "C", amount), "A")
	s.carryHere()
}

func (s *testShop) carryHere() {
	c := claim(s, s.db, outbox.ClaimRequest{Limit: 1, Scope: outbox.LocalEffects()})
	update(s, s.db, func(tx *outbox.Tx) error {
		_, err := tx.SettleLocal(c.Token, c.Tickets, ledgerTypeOf[c.Tickets[0].EffectType])
		return err
	})
}

func (s *testShop) vendorSays(orderID string, r book.Report) {
	update(s, s.db, func(tx *outbox.Tx) error { return shop.In(tx).Book(orderID, "vendor", r) })
}

func (s *testShop) personDoes(orderID string, a shop.MoneyAction) {
	a.OrderID, a.ID, a.Who = orderID, fmt.Sprint(a.Do, a.Amount), "test"
	update(s, s.db, func(tx *outbox.Tx) error { _, err := shop.In(tx).DoMoney(a); return err })
}

func gatewayRefund(id, amount string, state book.Progress) book.Report {
	return book.Report{Movements: []book.Movement{{Kind: book.Refunded, Teller: book.Gateway, State: state, Amount: amount, GatewayID: id}}}
}

// wantBookFaults compares the doctor's wrong checks, each as "name: answer".
func (s *testShop) wantBookFaults(want string) {
	s.Helper()
	var got []string
	for _, c := range doctor.CheckTruth(s.Context(), s.db.Doctor) {
		if c.Level != doctor.LevelOK {
			got = append(got, strings.TrimPrefix(c.Name, "invariant: ")+": "+c.Answer)
		}
	}
	if strings.Join(got, "\n") != want {
		s.Errorf("got %q, want %q", got, want)
	}
}

// The overpaid order has the last of more movements than one read takes.
func TestDoctorFindsOverpaymentUntilItIsSeenTo(t *testing.T) {
	t.Parallel()
	s := newTill(t)
	s.deliver("A", "500.00")
	s.deliver("B", "100.00")
	s.deliver("plain", "1.00")
	s.vendorSays("B", gatewayRefund("re_b", "100", book.Done))
	var many book.Report
	for n := range 250 {
		many.Movements = append(many.Movements, gatewayRefund(fmt.Sprint("re_", n), "2", book.Done).Movements...)
	}
	s.vendorSays("A", many)
	s.wantBookFaults("")
	s.personDoes("B", shop.MoneyAction{Do: book.ActNote, Amount: "0.01", Way: book.ByCash})
	s.wantBookFaults("no more is given back than was paid: 1 row: B by 0.01 MXN")
	s.personDoes("B", shop.MoneyAction{Do: book.ActSeen})
	s.wantBookFaults("")
	if got := s.db.Doctor.CheckBook(t.Context())[0].Answer; got != "no row, apart from 1 row that a person has seen to" {
		t.Error(got)
	}
	s.personDoes("B", shop.MoneyAction{Do: book.ActNote, Amount: "5", Way: book.ByCash})
	s.wantBookFaults("no more is given back than was paid: 1 row: B by 5.01 MXN")
}

const sqlForgeMovement = `INSERT INTO movements (seq, order_id, payment, kind, teller, source, way, state, amount, currency, wire_key, gateway_id, own_id, pays, line_items, sent_seq, keyless, carried, at, known_at)
	VALUES (%d, '%s', '', 'refund', '%s', '', 'gateway', 'done', '1', '', '%s', '%s', '', '', '%s', 0, 0, 0, 0, 1)`

func TestDoctorFindsANameInTwoOrders(t *testing.T) {
	t.Parallel()
	s := newTill(t)
	other := raw(t, s.db.Path())
	for i, id := range []string{"A", "B", "C"} {
		s.deliver(id, "100.00")
		mustExec(t, other, fmt.Sprintf(sqlForgeMovement, 1000+i, id, "comanda", "key"+id, "re_mock", ""))
	}
	s.vendorSays("A", gatewayRefund("re_1", "10", book.Done))
	s.wantBookFaults("")
	mustExec(t, other, fmt.Sprintf(sqlForgeMovement, 2000, "B", "gateway", "", "re_1", ""))
	mustExec(t, other, fmt.Sprintf(sqlForgeMovement, 2001, "C", "gateway", "", "re_2", "no JSON"))
	s.wantBookFaults("no name has two movements: 2 rows: re_1 in A and B; re_1 in B and A\nthe book's amounts can be read: 1 row: C")
}

func TestDoctorFindsADoneRefundWithoutItsMovement(t *testing.T) {
	t.Parallel()
	s := newTill(t)
	other := raw(t, s.db.Path())
	s.sell(pesos("A", "C", "10.00"))
	s.carryHere()
	s.sell(pesos("B", "C", "10.00"))
	mustExec(t, other, `INSERT INTO ledger (effect_key, order_id, effect_type, status, created_at) VALUES ('refund:B', 'B', 'refund', 'done', 1)`)
	mustExec(t, other, `UPDATE outbox SET status = 'done', processed_at = 1 WHERE aggregate_id = 'B'`)
	s.wantBookFaults("")
	mustExec(t, other, `UPDATE movements SET pays = '' WHERE order_id = 'A'`)
	s.wantBookFaults("a done refund has its movement: 1 row: 1 refund:A")
}

func TestViewsOfTheBookUseIndexes(t *testing.T) {
	pgtest.FileOnly(t, "SQLite's plans")
	db := openNew(t)
	for _, query := range []string{sqlText("doctor.sqlMovementSlice"), sqlText("doctor.sqlOrdersGivenBack"), sqlText("doctor.sqlOthersWithName"),
		sqlText("views.sqlOrdersWithRefunds"), sqlText("views.sqlOrderByReceipt")} {
		if got := plan(t, db, query); strings.Contains(got, "SCAN m") || strings.Contains(got, "SCAN later") || strings.Contains(got, "AUTOMATIC") {
			t.Errorf("%.60s: %s", query, got)
		}
	}
}
