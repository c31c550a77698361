package store

import (
	"fmt"
	"strings"
	"testing"

	"comanda/store/db"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// ruleAll gives a note at every moment.
func ruleAll(t *testing.T, db *DB) {
	t.Helper()
	var rules []shop.Rule
	for _, on := range shop.Moments() {
		rules = append(rules, shop.Rule{On: on, Ticket: "note"})
	}
	update(t, db, func(tx *outbox.Tx) error {
		if _, err := shop.In(tx).SetRules(rules, "test"); err != nil {
			return err
		}
		return outbox.MakeOneReal(tx, outbox.TargetAddress{Name: "note", URL: gate}, "test")
	})
}

func wantNotes(t *testing.T, db *DB, status, want string) {
	t.Helper()
	var got string
	update(t, db, func(tx *outbox.Tx) error {
		_, err := findIn(tx, `SELECT coalesce(string_agg(substr(idempotency_key, 6), ' ' ORDER BY id), '') FROM outbox WHERE effect_type = 'note' AND status = $1`, []any{status}, &got)
		return err
	})
	if got != want {
		t.Errorf("the %s notes are %q, want %q", status, got, want)
	}
}

func addRefund(tx *outbox.Tx) error {
	_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "O", EffectType: outbox.TicketIssueRefund, Key: "refund:O", Payload: `{"amount":5.10,"currency":"MXN","refs":{"payment":"p"}}`})
	return err
}

// The rules are set through another connection, after this one has read that there are none.
func TestRulesThroughACompensation(t *testing.T) {
	s := newLineShop(t)
	ruleAll(t, open(t, s.db.Path(), db.Options{Synchronous: "OFF"}))
	s.bring(1, "done")
	s.bring(2, "pending")
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).MarkLineDeadFor(s.tokens[0], s.ids[0], outbox.Plainly("sold out"))
		return err
	})
	s.do(func(tx *outbox.Tx) error { return recordShop(tx, "P") })
	wantNotes(t, s.db, "pending", "done:inventory:O:B failed:inventory:O:A decided:refund:O decided:inventory:P:A decided:inventory:P:B decided:inventory:P:C%3A%25 order.accepted:P")
	const want = `{"cause":"inventory:O:A","customer_id":"C","moment":"inventory.failed","order_id":"O","quantity":2,"reason":"sold out","refs":{},"sku":"A"}`
	if got := ticket(t, s.db, 5).Payload; got != want {
		t.Errorf("the payload is %s, want %s", got, want)
	}
}

func TestRulesSkipThePastAndEndWhenRemoved(t *testing.T) {
	db := openNew(t)
	update(t, db, addRefund)
	ruleAll(t, db)
	update(t, db, addRefund)
	update(t, db, func(tx *outbox.Tx) error {
		if removed, err := shop.In(tx).SetRules(nil, "test"); err != nil || len(removed) != len(shop.Moments()) {
			return fmt.Errorf("removed %v: %w", removed, err)
		}
		return recordShop(tx, "P")
	})
	wantNotes(t, db, "pending", "")
}

func TestRulesFollowNews(t *testing.T) {
	db := openNew(t)
	update(t, db, addRefund)
	ruleAll(t, db)
	update(t, db, func(tx *outbox.Tx) error { _, err := execIn(tx, `UPDATE outbox SET wire_key = 'k'`); return err })
	hear := func(outcomes ...outbox.Evidence) {
		for _, outcome := range outcomes {
			update(t, db, func(tx *outbox.Tx) error {
				_, err := shop.In(tx).Hear(shop.News{Key: "k", Receipt: "re_1", Outcome: outcome})
				return err
			})
		}
	}
	hear(outbox.Accepted)
	wantNotes(t, db, "pending", "")
	hear(outbox.Happened, outbox.Happened)
	wantNotes(t, db, "pending", "done:refund:O")
	const want = `{"amount":5.10,"cause":"refund:O","currency":"MXN","how":"remote","moment":"refund.done","order_id":"O","receipt":"re_1","refs":{"payment":"p"}}`
	if got := ticket(t, db, 2).Payload; got != want {
		t.Errorf("the payload is %s, want %s", got, want)
	}
	hear(outbox.Failed, outbox.Failed)
	wantNotes(t, db, "discarded", "done:refund:O")
	update(t, db, func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(1, operator.TicketAction{Do: outbox.ActResolve, Happened: true, LedgerType: outbox.LedgerRefund, Reference: "cash"})
		return err
	})
	wantNotes(t, db, "pending", "failed:refund:O done.2:refund:O")
	if got := ticket(t, db, 4).Payload; strings.Contains(got, "re_1") {
		t.Errorf("a refund by hand has the id of the one that failed: %s", got)
	}
}

func TestStoppedRefundIsNotAnnounced(t *testing.T) {
	db := openNew(t)
	ruleAll(t, db)
	update(t, db, addRefund)
	update(t, db, func(tx *outbox.Tx) error { _, err := stopUnbegun(tx, 1); return err })
	wantNotes(t, db, "dead", "decided:refund:O")
	wantNotes(t, db, "pending", "")
}

func TestGatewaysFollowTheirFamily(t *testing.T) {
	db := openNew(t)
	after := func(do func(*outbox.Tx) error, want string) {
		t.Helper()
		update(t, db, do)
		stats, err := db.Views.Stats(t.Context(), outbox.LedgerRefund, outbox.LedgerInventory)
		var got []string
		for _, one := range stats.Targets {
			got = append(got, one.Name+" "+one.State(stats.At))
		}
		if want += ", inventory up"; err != nil || strings.Join(got, ", ") != want {
			t.Errorf("%q (%v), want %s", got, err, want)
		}
	}
	markRefund(t, db)
	after(func(tx *outbox.Tx) error { _, err := execIn(tx, `UPDATE targets SET offline_since = 1`); return err }, "refund offline")
	after(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "refund.a", URL: gate}, {Name: "refund", URL: outbox.SeveralGateways}, {Name: "refund.b", URL: gate}}, "test")
		return err
	}, "refund up, refund.a up, refund.b up")
	after(func(tx *outbox.Tx) error { return tx.HoldTarget("refund.a", 3_600_000) }, "refund up, refund.a held, refund.b up")
	after(func(tx *outbox.Tx) error { return tx.PauseTarget("refund.b", "test", "") }, "refund up, refund.a held, refund.b paused")
	after(func(tx *outbox.Tx) error { return tx.PauseTarget("refund", "test", "") }, "refund paused, refund.a paused, refund.b paused")
	after(func(tx *outbox.Tx) error { return tx.ResumeTarget("refund", "test") }, "refund up, refund.a up, refund.b paused")
	after(func(tx *outbox.Tx) error { return tx.MakeLab("test") }, "refund up")
}

func TestRefundThatIsRetriedAtOnceIsNotAnnouncedAsFailed(t *testing.T) {
	for thenRetry, want := range map[bool]string{true: "", false: "failed:refund:O"} {
		db := openNew(t)
		update(t, db, addRefund)
		ruleAll(t, db)
		update(t, db, func(tx *outbox.Tx) error {
			if _, err := execIn(tx, `UPDATE outbox SET status = 'review'`); err != nil {
				return err
			}
			_, err := shop.Operator(tx).Act(1, operator.TicketAction{Do: outbox.ActResolve, Reason: "not there", ThenRetry: thenRetry})
			return err
		})
		wantNotes(t, db, "pending", want)
	}
}
