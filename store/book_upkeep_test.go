package store

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"comanda/schema/book"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/prune"
	"comanda/store/retain"
	"comanda/store/shop"
	"comanda/store/views"
)

func TestStoryTellsTheBook(t *testing.T) {
	t.Parallel()
	s := newTill(t)
	s.deliver("A", "100.00")
	s.vendorSays("A", book.Report{Movements: []book.Movement{{Kind: book.Refunded, Teller: book.Shop, State: book.Reported, Amount: "30", OwnID: "{Sum}"}}})
	s.vendorSays("A", gatewayRefund("re_1", "30", book.Pending))
	s.vendorSays("A", gatewayRefund("re_1", "30", book.Done))
	s.personDoes("A", shop.MoneyAction{Do: book.ActNote, Amount: "5", Way: book.ByCash})
	story := func() views.Story {
		return view(t, s.db, func(tx *outbox.Tx) (views.Story, error) { return views.In(tx).Story("A") })
	}
	s.personDoes("A", shop.MoneyAction{Do: book.ActStrike, Refund: story().Money.Refunds[1].ID})
	s.vendorSays("A", book.Report{Ends: book.Cancelled})
	var got []string
	for _, m := range story().Timeline {
		if m.Kind == "movement" || m.Kind == "joined" || m.Kind == "remark" {
			got = append(got, m.Text)
		}
	}
	if diff := cmp.Diff([]string{
		"the shop reports a refund of 30 MXN as made: {Sum}",
		"the gateway reports a refund of 30 MXN as pending: re_1",
		"two records of 30.00 MXN count as one refund, joined by amount: re_1",
		"the gateway reports a refund of 30 MXN as done: re_1",
		"a person notes a refund of 5.00 MXN in cash as done",
		"the record of 5.00 MXN was struck: that money did not move",
		"the shop cancelled the order",
	}, got); diff != "" {
		t.Error(diff)
	}
}

func (s *testShop) pruneAll() prune.PruneReport {
	s.now.Add(500 * 24 * time.Hour.Milliseconds())
	r, err := s.db.Retention.Prune(s.Context(), retain.Pruning{Seal: sealFinished, TrustClock: true})
	s.check(err)
	return r
}

func TestOpenQuestionStopsPruningAndForgetting(t *testing.T) {
	t.Parallel()
	s := newTill(t)
	s.deliver("A", "100.00")
	s.vendorSays("A", gatewayRefund("re_1", "30", book.Done))
	s.vendorSays("A", gatewayRefund("re_1", "30", book.Failed))
	_, err := s.db.Retention.Forget(t.Context(), "C", "test", sealFinished)
	if r := s.pruneAll(); r.Open != 1 || r.Orders != 0 || !errors.Is(err, retain.ErrStillOpen) {
		t.Errorf("%v; %v", r, err)
	}
	s.personDoes("A", shop.MoneyAction{Do: book.ActSeen})
	if r := s.pruneAll(); r.Tickets != 1 || len(s.rows(`SELECT known_at FROM movements_v`)) != 2 {
		t.Errorf("%v leaves %v", r, s.rows(`SELECT * FROM movements_v`))
	}
}

func TestPruningKeepsARefundThatAnotherProgramEnded(t *testing.T) {
	t.Parallel()
	s := newTill(t)
	s.sell(pesos("A", "C", "10.00"))
	other := raw(t, s.db.Path())
	mustExec(t, other, `INSERT INTO ledger (effect_key, order_id, effect_type, status, created_at) VALUES ('refund:A', 'A', 'refund', 'done', 1)`)
	mustExec(t, other, `UPDATE outbox SET status = 'done', processed_at = 1`)
	r := s.pruneAll()
	st := view(t, s.db, func(tx *outbox.Tx) (book.Statement, error) { return shop.In(tx).Statement("A") })
	if r.Tickets != 1 || st.GivenBack.String() != "10.00" || len(s.rows(`SELECT created_at FROM returns_v`)) != 1 {
		t.Errorf("%v leaves %s given back", r, st.GivenBack)
	}
}

func TestForgetBlotsTypedReferences(t *testing.T) {
	t.Parallel()
	s := newTill(t)
	s.deliver("A", "100.00")
	s.vendorSays("A", gatewayRefund("re_1", "30", book.Done))
	s.personDoes("A", shop.MoneyAction{Do: book.ActNote, Amount: "30", Reference: "re_1"})
	s.personDoes("A", shop.MoneyAction{Do: book.ActNote, Amount: "5", Reference: "lupe.perez_5550100"})
	_, err := s.db.Retention.Forget(t.Context(), "C", "test", sealFinished)
	s.check(err)
	st := view(t, s.db, func(tx *outbox.Tx) (book.Statement, error) { return shop.In(tx).Statement("A") })
	rows := fmt.Sprint(s.rows(`SELECT gateway_id FROM movements UNION ALL SELECT detail FROM operator_log`))
	if strings.Contains(rows, "lupe") || strings.Count(rows, "re_1") != 2 || st.GivenBack.String() != "35.00" {
		t.Errorf("%s given back; %s", st.GivenBack, rows)
	}
}

func TestDerivedRowsKnowTheBook(t *testing.T) {
	pgtest.FileOnly(t, "a dump of SQLite")
	t.Parallel()
	s := newTill(t)
	s.deliver("A", "100.00")
	s.vendorSays("A", gatewayRefund("re_1", "130", book.Done))
	other := raw(t, s.db.Path())
	mustExec(t, other, fmt.Sprintf(sqlForgeMovement, 1000, "A", "gateway", "", "re_2", ""))
	mustExec(t, other, `DELETE FROM questions`)
	update(t, s.db, func(tx *outbox.Tx) error {
		_, err := execIn(tx, `DELETE FROM sequence`)
		return errors.Join(err, views.DeriveRows(views.In(tx)))
	})
	wantNumber(t, s.db, 1, `SELECT count(*) FROM questions WHERE topic = 'overpaid' AND seq > 1000`)
}
