package store

import (
	"encoding/json"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/schema/book"
	"comanda/store/centre"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

var norte, sur = [32]byte{1}, [32]byte{2}

func newCentre(t *testing.T) *testShop {
	c := newTill(t)
	for name, token := range map[string][32]byte{"norte": norte, "sur": sur} {
		update(t, c.db, func(tx *outbox.Tx) error { _, err := centre.In(tx).AddBox(name, token, "test"); return err })
	}
	return c
}

func (s *testShop) record(token [32]byte, r centre.BoxReport) (a centre.ReportAnswer) {
	s.check(r.Check())
	update(s, s.db, func(tx *outbox.Tx) (err error) { a, err = centre.In(tx).RecordReport(token, r); return err })
	return a
}

func (s *testShop) chain() (c centre.Chain, orders []centre.BoxOrder) {
	s.check(s.db.View(s.Context(), func(tx *outbox.Tx) (err error) {
		if c, err = centre.In(tx).Chain(0, 2*tillOpens); err == nil {
			orders, err = centre.In(tx).BoxOrders(centre.BoxFilter{Limit: 1000})
		}
		return err
	}))
	return c, orders
}

func (s *testShop) giveCentre() {
	update(s, s.db, func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.Centre, URL: "https://centre.example"}}, "test")
		return err
	})
}

const quietMS = centre.QuietReportMS

// reportTo does a lane's work until no report is due. Each goes twice, as if its first answer were lost.
func (s *testShop) reportTo(headOffice *testShop) (sent []centre.BoxReport) {
	for s.index(); len(sent) < 20; {
		step, err := s.db.Centre.Forward(s.Context())
		s.check(err)
		if !step.UnderWay {
			return sent
		}
		row := s.rows(`SELECT id, payload, (SELECT open_key FROM forwarding) FROM outbox WHERE effect_type = 'centre' AND status = 'pending'`)[0]
		r := centre.BoxReport{Key: row[2].(string)}
		s.check(json.Unmarshal([]byte(row[1].(string)), &r))
		headOffice.record(norte, r)
		receipt := headOffice.record(norte, r).Receipt()
		update(s, s.db, func(tx *outbox.Tx) error {
			_, err := execIn(tx, `INSERT INTO attempts (ticket_id, claim_token, kind, begun_at, ended_at, outcome, receipt, seq) VALUES ($1, 't', 'send', 1, 1, 'done', $2, 1)`, row[0], receipt)
			if err == nil {
				_, err = tx.Remember(row[0].(int64), outbox.Centre, "remote")
			}
			return err
		})
		sent = append(sent, r)
	}
	s.Fatal("the reports do not end")
	return nil
}

func (s *testShop) wantAt(headOffice *testShop) {
	s.Helper()
	own, states, want := s.totals(0, 2*tillOpens), map[string]int64{}, []centre.BoxTotal{}
	for _, box := range []string{"", "norte"} {
		for _, t := range own.ByCurrency {
			want = append(want, centre.BoxTotal{Box: box, Currency: t.Currency, Sold: t.Sold, Returned: t.Returned, Waiting: t.Waiting, Failed: t.Failed, Net: t.Net, Cancelled: t.Cancelled})
		}
	}
	chain, orders := headOffice.chain()
	for _, o := range orders {
		states[o.State]++
	}
	if diff := cmp.Diff(want, chain.Totals) + cmp.Diff(own.States, states); diff != "" {
		s.Fatalf("(-box +centre):\n%s", diff)
	}
}

// Whatever happens at a box, and whichever old report comes again, the centre's totals and states are the box's.
func TestCentreAgreesWithBox(t *testing.T) {
	testrun.Slow(t, "many rows")
	t.Parallel()
	box, headOffice, r := newTill(t), newCentre(t), rand.New(rand.NewPCG(1, 27))
	for step := range 20 {
		box.happen(r, -1-step)
	}
	if box.reportTo(headOffice) != nil || len(box.rows(`SELECT 1 FROM forward_due UNION ALL SELECT 1 FROM forwarding`)) > 0 {
		t.Fatal("a box without a centre has written for one")
	}
	box.giveCentre()
	var sent []centre.BoxReport
	for step := range testrun.Size(50, 400) {
		box.now.Add(r.Int64N(shop.QuarterMS))
		box.happen(r, step)
		sent = append(sent, box.reportTo(headOffice)...)
		headOffice.record(norte, sent[r.IntN(len(sent))])
		box.wantAt(headOffice)
	}
	empty := newCentre(t) // as after the loss of its database
	box.now.Add(quietMS)
	box.reportTo(empty)
	box.wantAt(empty)
	if kept := box.rows(`SELECT 1 FROM outbox WHERE effect_type = 'centre' UNION ALL SELECT 1 FROM ledger WHERE effect_type = 'centre'`); len(kept) != 2 {
		t.Errorf("the reports have left %d rows", len(kept))
	}
	if wrong := slices.Concat(box.rows(sqlText("doctor.sqlNoCountWrong")), headOffice.rows(sqlText("doctor.sqlNoBoxTotalWrong"))); len(wrong) > 0 {
		t.Error(wrong)
	}
}

func TestDiscardedReportLosesNothing(t *testing.T) {
	t.Parallel()
	box, centre := newTill(t), newCentre(t)
	box.giveCentre()
	box.sell(pesos("A", "C", "10.00"))
	box.index()
	_, err := box.db.Centre.Forward(t.Context())
	box.check(err)
	openKey := box.rows(`SELECT open_key FROM forwarding`)[0][0].(string)
	update(t, box.db, func(tx *outbox.Tx) error {
		if waiting, err := views.In(tx).WaitingTickets(); len(waiting) != 1 {
			t.Errorf("only the refund keeps a customer waiting, not %v (%v)", waiting, err)
		}
		ticket, _, _ := outbox.TicketByKey(tx, openKey)
		_, err := shop.Operator(tx).Act(ticket.ID, operator.TicketAction{Do: outbox.ActDiscard, Who: "test", Reason: "a slip"})
		return err
	})
	box.reportTo(centre)
	box.wantAt(centre)
}

func TestCentreKeepsRefundsOfRestoredBox(t *testing.T) {
	t.Parallel()
	headOffice := newCentre(t)
	for i, step := range []struct {
		restored, failedAt int64
		outcome, returned  string
	}{
		{0, 0, views.MoneyReturned, "4.00"},
		{0, 0, views.MoneyFailed, "0.00"}, // a settlement by hand was undone
		{0, 5, views.MoneyReturned, "4.00"},
		{3, 0, "", "4.00"},
		{3, 5, views.MoneyFailed, "4.00"}, // old news
		{3, 9, views.MoneyFailed, "0.00"},
	} {
		o := centre.ReportedOrder{OrderID: "A", Amount: "10.00", Currency: "MXN", State: views.OrderDelivered}
		if step.outcome != "" {
			o.Refunds = []centre.ReportedRefund{{Key: "part", Amount: "4.00", Currency: "MXN", Outcome: step.outcome, FailedAt: step.failedAt}}
		}
		headOffice.record(norte, centre.BoxReport{Key: "k", Number: int64(i + 1), Restored: step.restored, Orders: []centre.ReportedOrder{o}})
		if chain, _ := headOffice.chain(); chain.Totals[0].Returned.Amount != step.returned {
			t.Errorf("after %+v: %+v", step, chain.Totals[0])
		}
	}
}

func TestCentreCountsOutsideRefundsAndCancellations(t *testing.T) {
	t.Parallel()
	box, centre := newTill(t), newCentre(t)
	box.giveCentre()
	for id, amount := range map[string]string{"A": "80.00", "B": "500.00", "C": "9000.00"} {
		box.deliver(id, amount)
	}
	box.reportTo(centre)
	box.vendorSays("B", gatewayRefund("re_1", "500", book.Done))
	box.vendorSays("C", gatewayRefund("re_2", "1000", book.Done))
	box.vendorSays("C", book.Report{Ends: book.Cancelled})
	for _, r := range box.reportTo(centre) {
		if text, _ := json.Marshal(r); strings.Contains(string(text), `"outcome":"cancelled"`) {
			t.Errorf("an older centre would refuse %s", text)
		}
	}
	box.wantAt(centre)
	chain, _ := centre.chain()
	if got := chain.Totals[0]; got.Net != "80.00" || got.Returned != (views.Tally{N: 2, Amount: "1500.00"}) || got.Cancelled != (views.Tally{N: 1, Amount: "8000.00"}) || len(centre.rows(sqlText("doctor.sqlNoBoxTotalWrong"))) > 0 {
		t.Errorf("%+v, %v", got, centre.rows(sqlText("doctor.sqlNoBoxTotalWrong")))
	}
	box.vendorSays("B", gatewayRefund("re_1", "500", book.Failed))
	box.reportTo(centre)
	box.wantAt(centre)
}

// A restored box has lost two parts of 4.00, and then hears of one of them from its gateway.
func TestCentreCountsALostRefundOnce(t *testing.T) {
	t.Parallel()
	headOffice := newCentre(t)
	for i, keys := range [][]string{{"part:1", "part:2"}, {}, {views.OutsideKey + "re_1"}, {views.OutsideKey + "re_1"}} {
		o := centre.ReportedOrder{OrderID: "A", Amount: "10.00", Currency: "MXN", State: views.OrderPartRefunded}
		for _, key := range keys {
			o.Refunds = append(o.Refunds, centre.ReportedRefund{Key: key, Amount: "4.00", Currency: "MXN", Outcome: views.MoneyReturned, Outside: i > 0})
		}
		headOffice.record(norte, centre.BoxReport{Key: "k", Number: int64(i + 1), Restored: int64(min(i, 1)), Orders: []centre.ReportedOrder{o}})
		if chain, _ := headOffice.chain(); chain.Totals[0].Returned.Amount != "8.00" {
			t.Errorf("after %v: %+v", keys, chain.Totals[0])
		}
	}
}

// Before its restore a box took its own refund, whose answer was lost, for an outside one.
func TestCentreCountsAnOutsideRefundThatWasOurs(t *testing.T) {
	t.Parallel()
	headOffice := newCentre(t)
	for i, key := range []string{views.OutsideKey + "77", "", "refund:A"} {
		o := centre.ReportedOrder{OrderID: "A", Amount: "10.00", Currency: "MXN", State: views.OrderRefunded}
		if key != "" {
			o.Refunds = []centre.ReportedRefund{{Key: key, Amount: "10.00", Currency: "MXN", Outcome: views.MoneyReturned, Outside: i == 0}}
		}
		headOffice.record(norte, centre.BoxReport{Key: "k", Number: int64(i + 1), Restored: int64(min(i, 1)), Orders: []centre.ReportedOrder{o}})
		if chain, _ := headOffice.chain(); chain.Totals[0].Returned.Amount != "10.00" {
			t.Errorf("after %q: %+v", key, chain.Totals[0])
		}
	}
}

func TestTokenServesOneFile(t *testing.T) {
	t.Parallel()
	headOffice := newCentre(t)
	headOffice.record(norte, centre.BoxReport{Key: "a", Number: 1, Shop: "one"})
	other := centre.BoxReport{Key: "b", Number: 2, Shop: "two"}
	refused := func(want error) {
		if err := headOffice.db.Update(t.Context(), func(tx *outbox.Tx) error { _, err := centre.In(tx).RecordReport(norte, other); return err }); !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
	refused(centre.ErrOtherFile)
	update(t, headOffice.db, func(tx *outbox.Tx) error { _, err := centre.In(tx).RevokeBox("norte", "test"); return err })
	refused(centre.ErrNoBox)
	update(t, headOffice.db, func(tx *outbox.Tx) error {
		_, err := centre.In(tx).AddBox("norte", [32]byte{3}, "test")
		return err
	})
	headOffice.record([32]byte{3}, other)
}

func TestBoxNameIsNoPrefixOfOwnOrders(t *testing.T) {
	s := newTill(t)
	s.sell(pesos("web:1", "C", "1.00"))
	add := func(name string) error {
		return s.db.Update(t.Context(), func(tx *outbox.Tx) error { _, err := centre.In(tx).AddBox(name, [32]byte{}, "test"); return err })
	}
	wantError(t, add("web"), "another name")
	noError(t, add("we"))
}
