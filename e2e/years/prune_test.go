package years

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"comanda/handlers/shop/inbox/shoptest"
	"comanda/handlers/shop/receipt"
	"comanda/handlers/shop/triage"
	"comanda/schema"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
)

const (
	wholeOrders   = `SELECT order_id FROM events WHERE length(body) > 0 ORDER BY 1`
	ticketsOrders = `SELECT DISTINCT aggregate_id FROM outbox ORDER BY 1`
)

func TestPrunedOrderKeepsItsAnswerAndVerdict(t *testing.T) {
	s := newOldShop(t)
	s.order("back", "rich")
	lines := s.claim(outbox.LocalEffects())
	s.settle(lines.Token, lines.Tickets[0])
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).MarkLineDeadFor(lines.Token, lines.Tickets[1].ID, outbox.Plainly("no"))
		return err
	})
	orders := [][2]string{{"back", "rich"}, {"goods", "rich"}, {"refund", "poor"}, {"control", "poor"}}
	answers, receipts := map[string]triage.Answer{}, map[string]receipt.Receipt{}
	for _, o := range orders {
		s.order(o[0], o[1])
		s.carry()
		answers[o[0]], receipts[o[0]] = s.order(o[0], o[1]), s.receipt(o[0])
	}
	s.order("open", "rich")
	for _, stage := range []struct {
		days                     int
		whole, attempts, tickets string
	}{
		{29, "back control goods open refund", "re-back re-refund re-control", "back control goods open refund"},
		{2, "open", "re-control", "back control goods open refund"},
		{368, "open", "re-control", "back control goods open refund"},
		{2, "open", "re-control", "back control open"},
	} {
		s.pass(stage.days)
		s.prune()
		s.wants(wholeOrders, stage.whole)
		s.wants(`SELECT receipt FROM attempts WHERE kind = 'send' ORDER BY id`, stage.attempts)
		s.wants(ticketsOrders, stage.tickets)
		s.sound()
		for _, o := range orders {
			if a := s.order(o[0], o[1]); !reflect.DeepEqual(a, answers[o[0]]) {
				t.Errorf("%+v, was %+v", a, answers[o[0]])
			}
			if r, was := s.receipt(o[0]), receipts[o[0]]; r.Verdict != was.Verdict || !strings.Contains(r.SHA256+r.Text, was.SHA256) {
				t.Errorf("%s\nwas\n%s", r.Text, was.Text)
			}
		}
	}
	s.wants(`SELECT wire_key, receipt, refund FROM pruned_tickets WHERE order_id = 'refund'`, `k-refund re-refund {"amount":21.50,"currency":"USD"}`)
	s.update(func(tx *outbox.Tx) error {
		past, _ := tx.Past(outbox.Ticket{Key: "refund:refund"}, outbox.LedgerRefund, oldGateway)
		if control, _ := tx.ControlTicket(outbox.Ticket{}, outbox.LedgerRefund, oldGateway, 0); control == 0 || !past.InLedger {
			t.Errorf("control ticket %d, %+v", control, past)
		}
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "goods", EffectType: outbox.TicketInventorySync, Key: "inventory:goods:A"})
		return err
	})
	s.carry()
	s.wants(`SELECT count(*) FROM external_effects_log WHERE effect_key = 'inventory:goods:A'`, "1")
}

func TestPrunedFileComesBackFromADump(t *testing.T) {
	pgtest.FileOnly(t, "sqlite3's dump")
	testrun.Long(t, "another program")
	s := newOldShop(t)
	for _, o := range [][2]string{{"goods", "rich"}, {"refund", "poor"}, {"control", "poor"}} {
		s.order(o[0], o[1])
	}
	s.carry()
	s.pass(401)
	s.prune()
	was, path := s.receipt("refund").Text, filepath.Join(t.TempDir(), "back.db")
	s.must(s.db.Close())
	out, err := exec.Command("sh", "-c", `sqlite3 "$0" .dump | sqlite3 "$1"`, s.db.Path(), path).CombinedOutput()
	if err != nil {
		t.Fatalf("this test needs sqlite3: %v: %s", err, out)
	}
	db, err := store.Open(t.Context(), path, db.Options{Readers: 1, Synchronous: "OFF"})
	s.must(err)
	s.db = db
	_, err = db.Backups.CheckFile(t.Context(), true)
	s.must(errors.Join(err, db.Damage()))
	s.sound()
	if s.order("goods", "rich").Status != triage.StatusDuplicate || s.receipt("refund").Text != was {
		t.Error("the answer or the receipt has changed")
	}
}

func TestPrunedRefundCanStillFail(t *testing.T) {
	for _, days := range []int{31, 401} {
		s := newOldShop(t)
		for _, id := range []string{"a", "b", "c", "control"} {
			s.order(id, "poor")
		}
		s.carry()
		s.pass(days)
		s.prune()
		hear := func(n shop.News) {
			s.update(func(tx *outbox.Tx) error {
				ours, err := shop.In(tx).Hear(n)
				if !ours {
					t.Errorf("%+v is taken for the shop's own refund", n)
				}
				return err
			})
		}
		hear(shop.News{Key: "k-a", Outcome: outbox.Failed})
		hear(shop.News{Receipt: "re-b", Outcome: outbox.Failed})
		hear(shop.News{Receipt: "re-c", Outcome: outbox.Happened})
		s.wants(`SELECT status FROM outbox ORDER BY id`, "review review done done")
		s.sound()
		s.update(func(tx *outbox.Tx) error {
			if o, _ := tx.Outgoing(1, outbox.LedgerRefund); o.Refs()["payment"] != "pay-a" {
				t.Errorf("its payment is lost: %+v", o)
			}
			_, retried := shop.Operator(tx).Act(1, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true})
			_, resolved := shop.Operator(tx).Act(2, operator.TicketAction{Do: outbox.ActResolve, Happened: true, LedgerType: outbox.LedgerRefund})
			return errors.Join(retried, resolved)
		})
		s.wants(`SELECT wire_key FROM retired_keys`, "k-a")
		s.pass(days)
		s.prune()
		hear(shop.News{Receipt: "re-b", Outcome: outbox.Failed}) // a repeat must not have it paid by hand twice
		for order, want := range map[string]string{"a": receipt.InProgress, "b": receipt.RefundedByHand, "c": receipt.RefundedConfirmed} {
			if r := s.receipt(order); r.Verdict.Code != want {
				t.Errorf("after %d days, want %s:\n%s", days, want, r.Text)
			}
		}
	}
}

func TestClockThatJumpsPrunesNothingYoung(t *testing.T) {
	s := newOldShop(t)
	s.order("old", "rich")
	s.carry()
	s.order("slow", "rich")
	s.pass(31)
	box := s.deliver(shoptest.Config(), `{"skip":"unpaid"}`)
	today := s.clock.Swap(0)
	s.order("1970", "rich")
	s.clock.Store(today)
	s.carry()
	for range 2 {
		s.clock.Add(3650 * oneDay.Milliseconds())
		s.prune()
		_, err := box.Forget(t.Context())
		s.must(err)
		s.wants(wholeOrders, "1970 slow")
		s.wants(ticketsOrders, "1970 old slow")
		s.wants(`SELECT count(*) FROM delivery_bodies`, "1")
	}
	s.order("future", "rich")
	s.carry()
	s.clock.Store(today)
	s.prune()
	s.pass(31)
	s.prune()
	s.wants(wholeOrders, "")
}

func TestPruningShrinksTheFile(t *testing.T) {
	testrun.Slow(t, "many orders")
	pgtest.FileOnly(t, "its size")
	s := newOldShop(t)
	for i := range 200 {
		s.order(fmt.Sprint(i), "poor")
	}
	s.carry()
	s.prune()
	before := len(s.onDisk())
	s.pass(31)
	s.prune()
	if after := s.onDisk(); before-len(after) < 200*600 {
		t.Errorf("%d bytes, then %d with %d streets", before, len(after), strings.Count(after, "street of"))
	}
}

func TestFileInUseIsNotPrunedUnasked(t *testing.T) {
	pgtest.FileOnly(t, "an older schema")
	s := &oldShop{t: t}
	path := filepath.Join(t.TempDir(), "old.db")
	steps, err := schema.Steps()
	s.must(err)
	at := slices.IndexFunc(steps, func(step schema.Step) bool { return strings.Contains(step.SQL, "CREATE TABLE retention") })
	s.db, err = store.Open(t.Context(), path, db.Options{Readers: 1, Synchronous: "OFF", Steps: func() ([]schema.Step, error) { return steps[:at], nil }})
	s.must(err)
	s.update((*outbox.Tx).Touch)
	s.must(s.db.Close())
	s.db, err = store.Open(t.Context(), path, db.Options{Readers: 1, Synchronous: "OFF", Now: s.now})
	s.must(err)
	defer s.db.Close()
	s.limit("rich", "100.00")
	s.order("old", "rich")
	s.carry()
	s.pass(40)
	s.prune()
	s.wants(wholeOrders, "old")
}

func TestForgottenCustomerIsGoneFromTheDisk(t *testing.T) {
	s := newOldShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).SetRules([]shop.Rule{{On: "refund.done", Ticket: "mail"}}, "test")
		return errors.Join(err, shop.In(tx).KeepRefused(shop.Refused{Problem: "invalid-order", Body: []byte(`{"customer_id":"Zoraida",`)}))
	})
	s.limit("Zoraida", "1.00")
	for i := range 30 {
		s.order(fmt.Sprint(i), []string{"Zoraida", "rich", "poor"}[i%3])
	}
	s.send(oldOrder("late", "1", "Zoraida"))
	s.deliver(onCredit("refund"), `[{"id":"1","customer":"Zoraida","payment":"p1"},{"id":"2","customer":"other"}]`, `{"skip":"unpaid","customer":"Zoraida"}`)
	s.deliver(onCredit("review"), `{"id":"3","customer":"Zoraida"}`)
	forget := func(customer string, want error) {
		t.Helper()
		if _, err := s.db.Retention.Forget(t.Context(), customer, "test", receipt.Seal); !errors.Is(err, want) {
			t.Fatalf("%s: %v, want %v", customer, err, want)
		}
	}
	s.update(func(tx *outbox.Tx) error { _, err := shop.In(tx).DismissRefused(1, "test", ""); return err })
	forget("Zoraida", retain.ErrStillOpen)
	s.carry()
	forget("shop/Zoraida", retain.ErrStillOpen) // the money of the held order
	s.wants(`SELECT count(*) FROM pruned_orders`, "0")
	_, err := triage.Choice{Orders: []string{"shop/3"}, Do: "nothing", Who: "test", Reason: "Zoraida rang"}.Carry(t.Context(), s.db)
	s.must(err)
	s.deliver(onCredit("refund"), `{"news":{"refund":"re-shop/1","payment":"p1","state":"succeeded","says":"to Zoraida"}}`)
	answer, verdict, another := s.order("0", "Zoraida"), s.receipt("0").Verdict, s.receipt("2").SHA256
	forget("Zoraida", nil)
	forget("shop/Zoraida", nil)
	if disk := s.onDisk(); strings.Contains(disk, "Zoraida") {
		at := strings.Index(disk, "Zoraida")
		t.Errorf("left: %q", disk[at-100:at+50])
	}
	s.sound()
	s.wants(`SELECT payload FROM outbox WHERE idempotency_key = 'refund:shop/1'`, `{"amount":5.00,"currency":"USD","refs":{"payment":"p1"}}`)
	if !reflect.DeepEqual(s.order("0", "Zoraida"), answer) || s.receipt("0").Verdict != verdict || s.receipt("2").SHA256 != another {
		t.Error("an answer, a verdict or another customer's receipt has changed")
	}
	if a := s.send(oldOrder("again", "0", "Zoraida")); len(a.Differs) > 0 {
		t.Errorf("%+v", a)
	}
}

func TestRefundBeforeASendInDoubtKeepsItsAttempt(t *testing.T) {
	s := newOldShop(t)
	for _, order := range []string{"first", "before"} {
		s.order(order, "poor")
		s.carry()
	}
	s.order("in doubt", "poor")
	lost := s.claim(outbox.RealTarget(outbox.LedgerRefund, oldGateway))
	s.update(func(tx *outbox.Tx) error {
		_, err := tx.BeginAttempt(outbox.Begin{Ticket: lost.Tickets[0].ID, Token: lost.Token, Kind: "send", Target: outbox.LedgerRefund,
			Address: oldGateway, Request: outbox.Request{Key: "k"}})
		return err
	})
	for _, order := range []string{"after", "last"} {
		s.order(order, "poor")
		s.carry()
	}
	s.pass(31)
	s.prune()
	s.wants(`SELECT receipt FROM attempts WHERE outcome = 'done' ORDER BY id`, "re-before re-last")
}
