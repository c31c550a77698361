package relay

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"comanda/schema/book"
	"comanda/store/lab/filetest"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// wait has an order of 1,000.00 come from a source, and leaves it undecided in a state.
func (s *restoredShop) wait(order, state string) {
	s.Helper()
	s.do(func(tx *outbox.Tx) error {
		return shop.In(tx).PutSale(shop.Sale{OrderID: order, Source: "shop", CameBy: shop.ByWebhook, State: state, Cause: "unknown",
			Sale: shop.JSON(`{"customer_id":"C","amount":"1000.00","currency":"MXN","line_items":[{"sku":"A","quantity":2}]}`)})
	})
}

func (s *restoredShop) promise(order, id, amount string) {
	s.Helper()
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: order, ID: id, Amount: amount})
		return err
	})
}

func (s *restoredShop) act(ticket int64, a operator.TicketAction) {
	s.Helper()
	a.LedgerType = outbox.LedgerRefund
	s.do(func(tx *outbox.Tx) error { _, err := shop.Operator(tx).Act(ticket, a); return err })
}

func (s *restoredShop) answerHold(order string, answer book.Action) {
	s.Helper()
	s.do(func(tx *outbox.Tx) error {
		its, err := shop.In(tx).Statement(order)
		if err != nil {
			return err
		}
		_, err = shop.In(tx).DoMoney(shop.MoneyAction{OrderID: order, ID: "answer", Question: its.Questions[0].ID, Do: answer})
		return err
	})
}

func (s *restoredShop) cannotBeAsked() {
	s.g.OnLookup = func(context.Context, string) outbox.Finding {
		return outbox.Finding{Lookup: outbox.Unclear, Status: 200}
	}
}

func TestNoAnswerDropsAnOrdersOwnRefund(t *testing.T) {
	s := newComparedShop(t)
	backup := s.backUp()
	answers := map[string]book.Action{"ahead": book.ActNo, "stopped": book.ActGiveUp, "cash": book.ActNo}
	for order := range answers {
		s.refuse(order)
	}
	s.money(shop.MoneyAction{OrderID: "cash", Do: book.ActPaid, Return: "refund:cash", Way: book.ByCash})
	s.drain()
	s.goBackTo(backup)
	for order, answer := range answers {
		s.accept(order)
		s.drain()
		s.answerHold(order, answer)
	}
	s.differs("movement ahead", "movement cash", "movement stopped")
	for order := range answers {
		s.enterAll(order, 1)
		err := s.db.Update(t.Context(), func(tx *outbox.Tx) error {
			_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: order, ID: "again", Amount: "1000", Way: book.ByCash})
			return err
		})
		if refusal, isRefused := errors.AsType[*shop.PartRefusal](err); !isRefused || refusal.Code != "too_much" {
			t.Errorf("%s is paid again with the error %v", order, err)
		}
	}
}

func TestSecondRestoreKeepsAStoppedOrderStopped(t *testing.T) {
	s := newComparedShop(t)
	backup := s.backUp()
	s.refuse("stopped")
	s.refuse("ahead")
	s.goBackTo(backup)
	for order, answer := range map[string]book.Action{"stopped": book.ActGiveUp, "ahead": book.ActNo} {
		s.accept(order)
		s.drain()
		s.answerHold(order, answer)
	}
	s.differs()
	answered := s.backUp()
	s.goBackTo(answered)
	s.differs()
	s.goBackTo(backup)
	s.accept("stopped")
	s.accept("ahead")
	s.drain()
	s.differs("decision stopped")
	s.lastTicketSays("stopped", "this order was refused")
}

// The person has seen the second refund at the gateway, and the restored ticket has the key of the first.
func TestConfirmingARefundClearsNoneUnderAnotherKey(t *testing.T) {
	s := newComparedShop(t)
	s.refuse("O")
	backup := s.backUp()
	s.drain()
	s.gatewayReports("O", book.Movement{Key: "refund:O", GatewayID: "rf_refund:O", Amount: "1000.00", State: book.Failed})
	s.release(s.ticketOf("O"))
	s.drain()
	s.goBackTo(backup)
	s.cannotBeAsked()
	s.drain()
	s.act(s.ticketOf("O"), operator.TicketAction{Do: outbox.ActResolve, Happened: true, Reason: "seen at the gateway"})
	s.differs("movement O", "movement O")
	for _, d := range slices.Backward(s.differences()) { // the failure comes last
		s.do(func(tx *outbox.Tx) error { _, err := shop.In(tx).EnterAgain(d.ID, "ana"); return err })
	}
	s.has("O", "done, back 1000.00")
}

func TestOrdersThatGoAsBeforeAskNothing(t *testing.T) {
	s := newComparedShop(t)
	s.refuse("known")
	s.accept("part")
	backup := s.backUp()
	live := func() {
		s.refuse("lost")
		s.refuse("cash")
		s.wait("waits", shop.SaleHeld)
		s.promise("part", "R", "300")
	}
	live()
	s.money(shop.MoneyAction{OrderID: "cash", Do: book.ActPaid, Return: "refund:cash", Way: book.ByCash})
	s.drain()
	for range 2 {
		s.goBackTo(backup)
		s.differs("decision cash", "decision lost", "decision waits", "movement cash", "movement known", "movement lost", "movement part")
	}
	s.g.Forget()
	live()
	s.drain()
	s.differs()
	s.sent()
	s.awaiting("0 refunds")
	s.has("known", "done, back 1000.00")
	s.has("lost", "done, back 1000.00")
	s.has("cash", "done, back 1000.00, cash")
	s.has("part", "done, done, back 300.00")
}

func TestOwnRefundCountsOnceWithoutALookup(t *testing.T) {
	s := newComparedShop(t)
	s.refuse("retried")
	s.drain()
	s.gatewayReports("retried", book.Movement{Key: "refund:retried", GatewayID: "rf_refund:retried", Amount: "1000.00", State: book.Failed})
	s.refuse("entered")
	s.refuse("resolved")
	backup := s.backUp()
	s.release(s.ticketOf("retried"))
	s.refuse("late")
	s.drain()
	s.goBackTo(backup)
	s.g.Forget()
	s.cannotBeAsked()
	s.catchUp()
	s.refuse("late") // it has no time, so it looks new
	s.drain()
	for _, order := range []string{"resolved", "retried"} {
		s.act(s.ticketOf(order), operator.TicketAction{Do: outbox.ActResolve, Happened: true, Reason: "seen at the gateway"})
	}
	s.differs("movement entered", "movement late")
	s.enterAll("entered", 1)
	s.enterAll("late", 1)
	s.drain()
	s.sent()
	for _, order := range []string{"entered", "resolved", "retried", "late"} {
		s.has(order, "done, back 1000.00")
	}
}

func TestOwnRefundThatHasFailedSinceIsOwedAgain(t *testing.T) {
	s := newComparedShop(t)
	orders := []string{"owed", "cash"}
	for _, order := range orders {
		s.refuse(order)
	}
	s.drain()
	backup := s.backUp()
	s.refuse("late")
	s.drain()
	for _, order := range append(orders, "late") {
		s.gatewayReports(order, book.Movement{Key: "refund:" + order, GatewayID: "rf_refund:" + order, Amount: "1000.00", State: book.Failed})
	}
	s.money(shop.MoneyAction{OrderID: "cash", Do: book.ActPaid, Return: "refund:cash", Way: book.ByCash})
	s.goBackTo(backup)
	s.g.Forget()
	s.catchUp()
	s.refuse("late") // it looks new, and its key is spent
	s.differs("movement cash", "movement cash", "movement late", "movement owed")
	s.enterAll("late", 1)
	s.enterAll("owed", 1)
	s.enterAll("cash", 2)
	s.drain()
	s.sent()
	s.has("owed", "review, back 0.00")
	s.has("late", "review, back 0.00")
	s.has("cash", "done, back 1000.00, cash")
}

func TestFailureThatIsEnteredBeforeItsPromiseSpendsTheKey(t *testing.T) {
	s := newComparedShop(t)
	s.accept("O")
	backup := s.backUp()
	s.promise("O", "R", "300")
	s.drain()
	s.gatewayReports("O", book.Movement{Key: "part_refund:O:R", GatewayID: "rf_part_refund:O:R", Amount: "300.00", State: book.Failed})
	s.goBackTo(backup)
	s.g.Forget()
	s.cannotBeAsked()
	s.catchUp()
	s.enterAll("O", 2)
	s.drain()
	s.sent()
	s.release(s.ticketOf("O"))
	s.drain()
	s.sent("part_refund:O:R'")
}

func TestPromisedRefundIsEnteredAsOwed(t *testing.T) {
	s := newComparedShop(t)
	orders := []string{"entered", "repeated", "other id", "no room"}
	for _, order := range orders {
		s.accept(order)
	}
	s.drain()
	backup := s.backUp()
	s.accept("late")
	for _, order := range append(orders, "late") {
		s.promise(order, "R", "300")
	}
	s.goBackTo(backup)
	s.catchUp()
	s.accept("late") // it looks new, so only the entry holds its refund
	s.promise("repeated", "R", "300")
	s.promise("other id", "S", "300")
	s.promise("no room", "S", "800")
	s.differs("movement entered", "movement late", "movement no room", "movement other id")
	for order, entered := range map[string]int{"entered": 1, "late": 1, "other id": 0, "no room": 0} {
		s.enterAll(order, entered)
	}
	s.drain()
	s.sent()
	s.has("entered", "done, review, back 0.00, heldpromised?")
	s.has("late", "done, review, back 0.00, heldpromised?")
	s.money(shop.MoneyAction{OrderID: "late", Do: book.ActNo})
	s.drain()
	s.sent("part_refund:late:R")
}

func TestRefundWithoutAnOutcomeIsLookedUpOrListed(t *testing.T) {
	s := newComparedShop(t)
	s.accept("part")
	s.drain()
	backup := s.backUp()
	s.refuse("accepted")
	s.refuse("late")
	s.promise("part", "R", "300")
	s.cannotBeAsked()
	s.g.Set(func(_ context.Context, l outbox.Request) outbox.Reply { s.g.Perform(l); return vague })
	s.drain()
	s.goBackTo(backup)
	s.g.Set(nil)
	s.g.OnLookup = nil
	s.g.Forget()
	s.catchUp()
	s.accept("accepted")
	s.refuse("late")
	s.drain()
	s.money(shop.MoneyAction{OrderID: "accepted", Do: book.ActNo})
	s.enterAll("part", 1)
	s.drain()
	s.differs("movement accepted")
	s.sent()
	s.has("late", "done, back 1000.00")
	s.has("part", "done, done, back 300.00")
}

func TestOrderThatWaitedIsListed(t *testing.T) {
	s := newComparedShop(t)
	s.wait("both", shop.SaleHeld)
	s.wait("closed", shop.SaleHeld)
	backup := s.backUp()
	s.wait("closed", shop.SaleClosed)
	for _, order := range []string{"again", "refused", "absent"} {
		s.wait(order, shop.SaleHeld)
	}
	s.goBackTo(backup)
	s.differs("decision absent", "decision again", "decision closed", "decision refused")
	s.catchUp()
	s.wait("again", shop.SaleHeld)
	s.wait("closed", shop.SaleClosed)
	s.refuse("refused")
	s.drain()
	s.differs("decision absent", "decision refused")
	s.sent()
	s.lastTicketSays("refused", "this order was waiting for a person")
}

func TestDifferenceHasTheVoucherUntilItsCustomerIsForgotten(t *testing.T) {
	s := newComparedShop(t)
	s.accept("noted")
	s.drain()
	backup := s.backUp()
	s.refuse("settled")
	s.g.Set(always(rejected))
	s.drain()
	s.act(s.ticketOf("settled"), operator.TicketAction{Do: outbox.ActSettle, Happened: true, Way: book.ByCash, Reason: "paid", Reference: "voucher 81"})
	s.do(func(tx *outbox.Tx) error { // at one time
		for _, n := range []string{"82", "83"} {
			note := shop.MoneyAction{OrderID: "noted", ID: "id" + n, Do: book.ActNote, Amount: n, Way: book.ByCash, Reference: "voucher " + n}
			if _, err := shop.In(tx).DoMoney(note); err != nil {
				return err
			}
		}
		return nil
	})
	s.goBackTo(backup)
	vouchers := func() (all []string) {
		for _, d := range s.differences() {
			known, _ := shop.KnownOf[shop.KnownMovement](outbox.Difference{Known: []byte(d.Known)})
			if known.Voucher != "" {
				all = append(all, known.Amount+" "+known.Voucher)
			}
		}
		return all
	}
	if got, want := strings.Join(vouchers(), ", "), "82.00 voucher 82, 83.00 voucher 83, 1000.00 voucher 81"; got != want {
		t.Errorf("the vouchers are %q, want %q", got, want)
	}
	seal := func(views.Story) ([]byte, string) { return make([]byte, 32), "" }
	if _, err := s.db.Retention.Forget(s.Context(), "C", "ana", seal); err != nil {
		t.Fatal(err)
	}
	if left := vouchers(); len(left) > 0 {
		t.Errorf("forgetting has left %q", left)
	}
}

func TestDamagedReturnsHideNoRefundThatWasPaid(t *testing.T) {
	s := newComparedShop(t)
	backup := s.backUp()
	s.refuse("paid")
	s.drain()
	s.replaceBy(backup, func(path string) {
		var page, size int
		c := filetest.Client(t, path)
		err := c.QueryRow(`SELECT pageno, pgsize FROM dbstat WHERE name = 'returns'`).Scan(&page, &size)
		if err := errors.Join(err, c.Close()); err != nil {
			t.Fatal(err)
		}
		file, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		clear(file[(page-1)*size : page*size])
		if err := os.WriteFile(path, file, 0o600); err != nil {
			t.Fatal(err)
		}
	})
	s.differs("decision paid", "movement paid", "unread promised refunds")
}
