package relay

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"comanda/relay/internal/relaytest"
	"comanda/schema/book"
	"comanda/store/journal"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

func newComparedShop(t *testing.T) *restoredShop {
	testrun.Slow(t, "restores a backup")
	pgtest.FileOnly(t, "backups")
	return newRestoredShop(t, "refund")
}

func (s *restoredShop) goBackTo(backup string) {
	s.Helper()
	if done := s.replaceBy(backup, func(string) {}); len(done.NotCompared) > 0 {
		s.Fatalf("not compared: %q", done.NotCompared)
	}
}

type openDifference struct {
	ID                   int64
	Kind, Subject, Known string
}

// differences leaves out the lines of the operator log.
func (s *restoredShop) differences() (all []openDifference) {
	s.do(func(tx *outbox.Tx) error {
		rows, err := tx.Differences(0, 1000)
		for _, d := range rows {
			if d.Kind != outbox.OfAct {
				all = append(all, openDifference{d.ID, string(d.Kind), d.Subject, string(d.Known)})
			}
		}
		return err
	})
	return all
}

// differs checks the open differences, each as its kind and subject.
func (s *restoredShop) differs(want ...string) {
	s.Helper()
	var got []string
	for _, d := range s.differences() {
		got = append(got, fmt.Sprint(d.Kind, " ", d.Subject))
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		s.Errorf("the differences are %q, want %q", got, want)
	}
}

// enterAll presses "Enter it again" twice for each movement of a subject, and checks how often that has noted money.
func (s *restoredShop) enterAll(subject string, want int) {
	s.Helper()
	got := 0
	for _, d := range s.differences() {
		if d.Kind != "movement" || d.Subject != subject {
			continue
		}
		for range 2 {
			var entered bool
			s.do(func(tx *outbox.Tx) (err error) {
				entered, err = shop.In(tx).EnterAgain(d.ID, "ana")
				if errors.Is(err, shop.ErrCannotEnter) { // the operator knows that the equal note is this money
					s.asked++
					return tx.DismissDifference(d.ID, "ana", "noted by hand")
				}
				return err
			})
			if entered {
				got++
			}
		}
	}
	if got != want {
		s.Errorf("%d facts of %s were entered, want %d", got, subject, want)
	}
}

func (s *restoredShop) noteCash(order, id, amount string) {
	s.Helper()
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).DoMoney(shop.MoneyAction{OrderID: order, ID: id, Do: book.ActNote, Amount: amount, Way: book.ByCash})
		return err
	})
}

func (s *restoredShop) gatewayReports(order string, m book.Movement) {
	s.Helper()
	s.do(func(tx *outbox.Tx) error {
		return shop.In(tx).Book(order, "gateway", book.Report{Movements: []book.Movement{m}})
	})
}

// lastTicketSays checks the reason of an order's newest ticket, and returns that ticket's number.
func (s *restoredShop) lastTicketSays(order, want string) int64 {
	s.Helper()
	var story views.Story
	s.do(func(tx *outbox.Tx) (err error) { story, err = views.In(tx).Story(order); return err })
	last := story.Tickets[len(story.Tickets)-1]
	if !strings.Contains(last.Detail, want) {
		s.Errorf("the ticket of %s says %q, want %q", order, last.Detail, want)
	}
	return last.ID
}

func (s *restoredShop) release(ticket int64) {
	s.Helper()
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(ticket, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true, Who: "ana"})
		return err
	})
}

func TestRestoreKeepsRefundsFromPayingNotedCashAgain(t *testing.T) {
	s := newComparedShop(t)
	s.accept("sold")
	s.drain()
	for _, order := range []string{"waiting", "released", "untouched"} {
		s.refuse(order)
	}
	backup := s.backUp()
	s.noteCash("waiting", "cash", "730")
	s.noteCash("released", "cash", "10")
	s.noteCash("sold", "cash", "615")
	s.goBackTo(backup)
	s.differs("movement released", "movement sold", "movement waiting")
	s.awaiting("1 refund, 1000.00 MXN in all")
	s.catchUp()
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "sold", ID: "rest", Amount: "1000"})
		return err
	})
	s.drain()
	s.sent("refund:untouched")
	s.lastTicketSays("waiting", "730.00 MXN by cash")
	s.lastTicketSays("sold", "615.00 MXN by cash")

	s.release(s.lastTicketSays("released", "10.00 MXN by cash"))
	s.enterAll("waiting", 1)
	s.enterAll("sold", 1)
	s.drain()
	s.sent("refund:released", "refund:untouched")
	s.has("waiting", "review, back 730.00, cash, instead?")
	s.has("sold", "done, review, back 615.00, cash, instead?")
	s.differs("movement released")
}

func TestRetryForAnotherReasonReleasesNoDifference(t *testing.T) {
	s := newComparedShop(t)
	s.refuse("O")
	s.g.Set(func(context.Context, outbox.Request) outbox.Reply { return rejected })
	s.drain()
	backup := s.backUp()
	s.noteCash("O", "cash", "730")
	s.goBackTo(backup)
	s.g.Set(func(_ context.Context, l outbox.Request) outbox.Reply { return s.g.Perform(l) })
	s.g.Forget()
	s.catchUp()
	ticket := s.ticketOf("O")
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(ticket, operator.TicketAction{Do: outbox.ActResolve, Reason: "not made", ThenRetry: true})
		return err
	})
	s.drain()
	s.sent()
	s.lastTicketSays("O", "730.00 MXN by cash")
}

func TestRestoreHoldsAnOrderThatIsDecidedOtherwise(t *testing.T) {
	s := newComparedShop(t)
	s.accept("cancelled")
	backup := s.backUp()
	s.accept("accepted")
	s.accept("alike")
	s.refuse("refused")
	s.refuse("refused alike")
	s.money(shop.MoneyAction{OrderID: "cancelled", Do: book.ActCancel, Wait: 1 << 50})
	s.goBackTo(backup)
	s.refuse("accepted")
	s.goBackTo(backup) // the file in between has refused it, and that does not count
	s.differs("decision accepted", "decision alike", "decision cancelled", "decision refused", "decision refused alike", "movement cancelled")
	s.catchUp()

	s.refuse("accepted")
	s.accept("alike")
	s.accept("refused")
	s.refuse("refused alike")
	s.drain()
	s.sent("refund:refused alike")
	s.differs("decision accepted", "decision cancelled", "decision refused", "movement cancelled")
	s.has("alike", "done, back 0.00")
	s.has("refused", "dead, back 0.00, heldother_decision?")
	s.lastTicketSays("refused", "this order was refused")
	s.lastTicketSays("cancelled", "this order was cancelled")

	s.do(func(tx *outbox.Tx) error { // under another id, as in the console
		_, err := shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "cancelled", ID: "again", Do: book.ActCancel, Wait: 1 << 50})
		return err
	})
	s.has("cancelled", "discarded, pending, back 0.00, 2 A")
	s.money(shop.MoneyAction{OrderID: "refused", Do: book.ActNo})
	s.release(s.lastTicketSays("accepted", "this order was accepted"))
	s.drain()
	s.sent("refund:accepted", "refund:refused alike")
	s.has("refused", "done, back 0.00")
	s.differs()
}

func TestMoneyThatArrivesAgainIsEnteredOnce(t *testing.T) {
	s := newComparedShop(t)
	orders := []string{"same id", "new id", "two equal", "dashboard", "part", "failed", "struck"}
	for _, order := range orders {
		s.accept(order)
	}
	s.drain()
	outside := func(id string, state book.Progress) book.Movement {
		return book.Movement{GatewayID: id, Amount: "200", State: state}
	}
	s.gatewayReports("failed", outside("re_2", book.Done))
	s.refuse("succeeds")
	s.refuse("paid in cash")
	backup := s.backUp()
	s.money(shop.MoneyAction{OrderID: "paid in cash", Do: book.ActPaid, Return: "refund:paid in cash", Way: book.ByCash})
	for _, order := range orders[:3] {
		s.noteCash(order, "first", "100")
	}
	s.noteCash("two equal", "second", "100")
	s.noteCash("struck", "slip", "100")
	s.do(func(tx *outbox.Tx) error {
		m, err := shop.In(tx).Statement("struck")
		if err == nil {
			_, err = shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "struck", ID: "strike", Do: book.ActStrike, Refund: m.Refunds[0].ID})
		}
		return err
	})
	s.gatewayReports("dashboard", outside("re_1", book.Done))
	s.gatewayReports("failed", outside("re_2", book.Failed))
	s.part("part", "R", "")
	s.drain()
	s.gatewayReports("succeeds", book.Movement{Kind: book.Sum, Teller: book.Shop, Amount: "1000.00"}) // the shop's echo of our refund
	s.goBackTo(backup)
	s.g.Forget()
	s.differs("movement dashboard", "movement failed", "movement new id", "movement part", "movement same id", "movement succeeds", "movement two equal", "movement two equal")

	s.noteCash("same id", "first", "100")
	s.noteCash("new id", "again", "100")
	s.noteCash("two equal", "again", "100")
	s.gatewayReports("dashboard", outside("re_1", book.Done))
	s.differs("movement failed", "movement new id", "movement part", "movement succeeds", "movement two equal", "movement two equal")
	for order, entered := range map[string]int{"new id": 0, "two equal": 1, "part": 1, "failed": 1} {
		s.enterAll(order, entered)
	}
	if s.asked != 2 {
		t.Errorf("the operator was asked about %d equal notes, want 2", s.asked)
	}
	s.noteCash("two equal", "first", "100") // under its old id it is the note that was entered
	s.drain()
	s.differs()
	s.sent()
	s.has("new id", "done, back 100.00, cash")
	s.has("two equal", "done, back 200.00, cash, cash")
	s.has("part", "done, back 300.00")
	s.has("failed", "done, back 0.00, failed?")
}

func TestRestoreComparesAccountsAndLimits(t *testing.T) {
	s := newComparedShop(t)
	note := func(customer, id, kind, amount string) {
		s.do(func(tx *outbox.Tx) error {
			_, _, err := shop.In(tx).NoteEntry(id, shop.Entry{Kind: kind, CustomerID: customer, Amount: amount, Currency: "MXN", Who: "ana"})
			return err
		})
	}
	takeBack := func(customer, id string) {
		s.do(func(tx *outbox.Tx) error {
			_, _, err := journal.In(tx).TakeBackPayment(customer, id, "", "ana")
			return err
		})
	}
	limit := func(customer, amount string) {
		s.do(func(tx *outbox.Tx) error {
			return shop.In(tx).SetCredit(shop.Credit{CustomerID: customer, Currency: "MXN", Limit: amount}, "ana")
		})
	}
	limit("kept", "10.00")
	limit("raised", "10.00")
	note("debtor", "old", shop.EntryPayment, "5.00")
	s.refuse("debtor") // an order may have a customer's id
	backup := s.backUp()
	limit("raised", "20.00")
	limit("leaves", "20.00")
	note("leaves", "gift", shop.EntryCharge, "1.00")
	note("debtor", "loan", shop.EntryCharge, "500.00")
	note("debtor", "monday", shop.EntryPayment, "100.00")
	note("debtor", "tuesday", shop.EntryPayment, "70.00")
	note("debtor", "friday", shop.EntryPayment, "30.00")
	note("debtor", "slip", shop.EntryPayment, "9.00")
	takeBack("debtor", "slip")
	takeBack("debtor", "old")
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).Record(shop.Decision{Event: shop.Event{EventID: "lost", OrderID: "lost", Body: shop.Text(`{}`), Digest: make([]byte, 32), Outcome: "decided"},
			Order: &shop.Order{OrderID: "lost", EventID: "lost", CustomerID: "leaves", Amount: "1.00", Currency: "MXN", Decision: outbox.LedgerRefund, LineItems: shop.JSON(`[]`)}})
		return err
	})
	s.goBackTo(backup)
	s.awaiting("1 refund, 1000.00 MXN in all")

	report, err := s.db.Retention.Forget(s.Context(), "leaves", "ana", nil)
	if err != nil {
		t.Fatal(err)
	}
	lost := s.differences()[0]
	if report.Differences != 4 || strings.Contains(lost.Known, "leaves") {
		t.Errorf("forgetting has left %s, and reports %+v", lost.Known, report)
	}
	limit("raised", "20.00")
	note("debtor", "monday", shop.EntryPayment, "100.00")
	note("debtor", "tuesday again", shop.EntryPayment, "70.00")
	s.differs("decision lost", "movement debtor", "movement debtor", "movement debtor", "movement debtor")
	s.enterAll("debtor", 3)
	s.do(func(tx *outbox.Tx) error {
		balance, err := shop.In(tx).Balance("debtor", "MXN")
		if balance != "300.00" {
			t.Errorf("the debt is %s, want 300.00", balance)
		}
		return err
	})
}

// The replaced file has had the shop record the cash, and a second record would count it twice there.
func TestEnteringCashAgainSendsNoRecordToTheShop(t *testing.T) {
	s := newComparedShop(t)
	s.accept("shop/1")
	s.do(func(tx *outbox.Tx) error {
		sale := shop.Sale{OrderID: "shop/1", Source: "shop", CameBy: shop.ByWebhook, State: shop.SaleDecided, Sale: shop.JSON(`{"refs":{"gateway":"stripe"}}`)}
		return errors.Join(shop.In(tx).PutSale(sale), shop.In(tx).SetShopBooks([]shop.ShopBooks{{Source: "shop", Recorder: relaytest.GatewayAddress}}))
	})
	s.drain()
	backup := s.backUp()
	s.noteCash("shop/1", "cash", "100")
	s.has("shop/1", "done, pending, back 100.00, cash")
	s.goBackTo(backup)
	s.enterAll("shop/1", 1)
	s.has("shop/1", "done, back 100.00, cash, record?")
}

func TestNoteThatWasMadeAgainByHandIsNotEnteredTwice(t *testing.T) {
	s := newComparedShop(t)
	s.accept("order")
	backup := s.backUp()
	s.noteCash("order", "first", "300")
	s.goBackTo(backup)
	s.noteCash("order", "again", "300")
	s.goBackTo(backup)
	s.enterAll("order", 1)
	if s.asked != 1 {
		t.Errorf("the operator was asked %d times, want once", s.asked)
	}
}

func TestReusedIDOfAnotherAmountLeavesTheDifference(t *testing.T) {
	s := newComparedShop(t)
	s.accept("order")
	backup := s.backUp()
	s.noteCash("order", "7", "730")
	s.goBackTo(backup)
	s.noteCash("order", "7", "50")
	s.differs("movement order")
	s.enterAll("order", 1)
	s.drain()
	s.has("order", "done, back 780.00, cash, cash")
}

func TestNothingIsPaidByHandBesideLostMoney(t *testing.T) {
	s := newComparedShop(t)
	s.accept("order")
	s.refuse("refused")
	backup := s.backUp()
	s.noteCash("order", "cash", "730")
	s.noteCash("refused", "cash", "730")
	s.goBackTo(backup)
	payments := map[string]func(*outbox.Tx) error{
		"a new return": func(tx *outbox.Tx) error {
			_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "order", ID: "again", Amount: "270", Way: book.ByCash})
			return err
		},
		"a return that waits": func(tx *outbox.Tx) error {
			_, err := shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "refused", ID: "again", Do: book.ActPaid, Return: "refund:refused", Amount: "270", Way: book.ByTransfer})
			return err
		},
	}
	for name, pay := range payments {
		refusal, isRefused := errors.AsType[*shop.PartRefusal](s.db.Update(t.Context(), pay))
		if !isRefused || refusal.Code != "lost_money" || !strings.Contains(refusal.Why, "730") {
			t.Errorf("%s: %v, want a refusal that names 730", name, refusal)
		}
	}
	s.enterAll("order", 1)
	s.do(payments["a new return"])
}

func TestStrikeAfterTheBackupIsEnteredAgain(t *testing.T) {
	s := newComparedShop(t)
	strike := func(order string) {
		s.do(func(tx *outbox.Tx) error {
			its, err := shop.In(tx).Statement(order)
			if err != nil {
				return err
			}
			_, err = shop.In(tx).DoMoney(shop.MoneyAction{OrderID: order, ID: "strike", Do: book.ActStrike, Refund: its.Refunds[0].ID})
			return err
		})
	}
	for _, order := range []string{"before", "after", "both after"} {
		s.accept(order)
	}
	s.noteCash("before", "cash", "300")
	s.noteCash("after", "cash", "300")
	strike("before")
	backup := s.backUp()
	s.noteCash("both after", "cash", "300")
	strike("after")
	strike("both after")
	s.goBackTo(backup)
	s.differs("movement after")
	s.enterAll("after", 1)
	s.differs()
	s.do(func(tx *outbox.Tx) error {
		its, err := shop.In(tx).Statement("after")
		if !its.GivenBack.IsZero() {
			t.Errorf("%s counts as given back, want nothing", its.GivenBack)
		}
		return err
	})
}

func (s *restoredShop) tryPart(id, amount string) error {
	return s.db.Update(s.Context(), func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "order", ID: id, Amount: amount})
		return err
	})
}

// lostPart leaves a file that has forgotten the refund 8 of 730.00, which the gateway has paid.
func lostPart(t *testing.T) *restoredShop {
	s := newComparedShop(t)
	s.accept("order")
	s.drain()
	backup := s.backUp()
	if err := s.tryPart("8", "730"); err != nil {
		t.Fatal(err)
	}
	s.drain()
	s.goBackTo(backup)
	s.g.Forget()
	s.catchUp()
	return s
}

func TestIDOfALostRefundIsRefusedForAnotherAmount(t *testing.T) {
	s := lostPart(t)
	cancellation := s.db.Update(s.Context(), func(tx *outbox.Tx) error {
		_, err := shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "order", ID: "8", Do: book.ActCancel})
		return err
	})
	for _, err := range []error{cancellation, s.tryPart("8", "50")} {
		if err == nil || !strings.Contains(err.Error(), "730.00 MXN") {
			t.Errorf("the id is taken again with the error %v", err)
		}
	}
	s.drain()
	s.differs("movement order")

	if err := s.tryPart("8", "730"); err != nil { // the same refund is found, and not sent
		t.Fatal(err)
	}
	s.drain()
	s.sent()
	s.differs()
	s.has("order", "done, done, back 730.00")
}

func TestLookupOfALostRefundFinishesNoOtherAmount(t *testing.T) {
	s := lostPart(t)
	s.enterAll("order", 1)
	if err := s.tryPart("8", "50"); err != nil {
		t.Fatal(err)
	}
	s.drain()
	s.sent()
	s.has("order", "done, review, back 730.00")
	ticket := s.lastTicketSays("order", "730.00 MXN")

	act := func(a operator.TicketAction) error {
		return s.db.Update(s.Context(), func(tx *outbox.Tx) error { _, err := shop.Operator(tx).Act(ticket, a); return err })
	}
	if err := act(operator.TicketAction{Do: outbox.ActResolve, Reason: "another refund"}); err != nil {
		t.Fatal(err)
	}
	if err := act(operator.TicketAction{Do: outbox.ActRetry, SendAgain: true}); err == nil || !strings.Contains(err.Error(), "another id") {
		t.Errorf("a confirmed retry under the spent key has the error %v", err)
	}
	if err := errors.Join(act(operator.TicketAction{Do: outbox.ActDiscard, Reason: "another refund"}), s.tryPart("9", "50")); err != nil {
		t.Fatal(err)
	}
	s.drain()
	s.release(s.lastTicketSays("order", "other parts"))
	s.drain()
	s.has("order", "done, discarded, done, back 780.00")
}

func TestLookupFinishesNoHeldRefundOfAnotherAmount(t *testing.T) {
	s := newComparedShop(t)
	s.accept("order")
	s.drain()
	empty := s.backUp()
	if err := s.tryPart("8", "50"); err != nil {
		t.Fatal(err)
	}
	unsent := s.backUp()
	s.goBackTo(empty)
	s.catchUp()
	if err := s.tryPart("8", "730"); err != nil {
		t.Fatal(err)
	}
	s.drain()
	s.release(s.lastTicketSays("order", ""))
	s.drain()
	s.has("order", "done, done, back 730.00")
	s.goBackTo(unsent)
	s.differs("movement order")
	s.drain()
	s.has("order", "done, review, back 0.00")
	s.lastTicketSays("order", "a refund of 730.00 MXN had this key")
	s.differs("movement order")
}
