package store

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// counter is a file with the order O of 1000.00, which has the lines A and B and the payment ch_1.
type counter struct {
	*testShop
	acts int
}

func newCounter(t *testing.T, skus ...string) *counter {
	t.Parallel()
	c := &counter{testShop: newTill(t)}
	c.order("O", "ch_1", skus...)
	return c
}

func (c *counter) do(fn func(*outbox.Tx) error) { c.Helper(); update(c, c.db, fn) }

func (c *counter) order(id, payment string, skus ...string) {
	d := decisionOf(pesos(id, "C", "1000.00"), skus...)
	d.Payment = payment
	c.do(func(tx *outbox.Tx) error { _, err := shop.In(tx).Record(d); return err })
}

func (c *counter) part(id, amount string) {
	c.Helper()
	c.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "O", ID: id, Amount: amount})
		return err
	})
}

// gateway reports a refund of the payment whose intent is pi_1.
func (c *counter) gateway(id, amount string, state book.Progress) {
	c.Helper()
	c.do(func(tx *outbox.Tx) error {
		return shop.In(tx).Book("", "stripe", book.Report{Payments: []string{"pi_1", "ch_1"}, Movements: []book.Movement{{GatewayID: id, Amount: amount, Currency: "MXN", State: state}}})
	})
}

func (c *counter) statement() book.Statement {
	return view(c, c.db, func(tx *outbox.Tx) (book.Statement, error) { return shop.In(tx).Statement("O") })
}

// try does an act, and returns the code of its refusal.
func (c *counter) try(a shop.MoneyAction) string {
	c.Helper()
	c.acts++
	if a.ID == "" {
		a.ID = fmt.Sprint("act", c.acts)
	}
	a.OrderID = "O"
	err := c.db.Update(c.Context(), func(tx *outbox.Tx) error { _, err := shop.In(tx).DoMoney(a); return err })
	if refused := new(shop.PartRefusal); errors.As(err, &refused) {
		return refused.Code
	}
	c.check(err)
	return ""
}

func (c *counter) act(a shop.MoneyAction) {
	c.Helper()
	if code := c.try(a); code != "" {
		c.Fatalf("%+v is refused: %s", a, code)
	}
}

// settle ends a ticket as its target would.
func (c *counter) settle(key, how string) {
	c.Helper()
	c.do(func(tx *outbox.Tx) error {
		t, _, err := outbox.TicketByKey(tx, key)
		if err == nil {
			_, err = tx.Remember(t.ID, ledgerTypeOf[t.EffectType], how)
		}
		return err
	})
}

// wants compares the sums, the tickets and the questions, and the index of questions with the statement.
func (c *counter) wants(want string) {
	c.Helper()
	s := c.statement()
	got := fmt.Sprintf("back %s, owed %s, left %s |", s.GivenBack.Short(), s.Owed.Short(), s.Left.Short())
	for _, row := range c.rows(`SELECT idempotency_key, status, coalesce(json_extract(payload, '$.amount'), '') FROM outbox WHERE aggregate_id = 'O' ORDER BY id`) {
		got += strings.TrimSuffix(fmt.Sprintf(" %s %s %v", strings.Replace(row[0].(string), ":O", "", 1), row[1], row[2]), ".00")
		got = strings.TrimSpace(got) + ";"
	}
	for _, q := range s.Questions {
		got += " " + string(q.Topic) + "?"
	}
	if asked := len(c.rows(`SELECT 1 FROM questions WHERE order_id = 'O'`)); got != want || asked != min(1, len(s.Questions)) {
		c.Fatalf("with %d rows of questions\n got %s\nwant %s", asked, got, want)
	}
}

func TestOutsideRefundInPlaceOfOurs(t *testing.T) {
	c := newCounter(t, "A")
	c.settle("inventory:O:A", "remote")
	c.part("a", "500")
	c.gateway("re_1", "300", book.Done)
	c.gateway("re_1", "300.00", book.Done)
	c.wants("back 300, owed 500, left 200 | inventory:A done; part_refund:a review 500; instead?")
	if err := c.db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(2, operator.TicketAction{Do: outbox.ActRetry})
		return err
	}); err == nil || !strings.Contains(err.Error(), "re_1") {
		t.Errorf("a retry without confirmation: %v", err)
	}
	if code := c.try(shop.MoneyAction{Do: book.ActRest, Return: "a"}); code != "has_ticket" {
		t.Errorf("the rest before an answer: %q", code)
	}
	c.act(shop.MoneyAction{Do: book.ActYes})
	c.wants("back 300, owed 200, left 500 | inventory:A done; part_refund:a discarded 500; rest?")
	c.act(shop.MoneyAction{Do: book.ActRest, Return: "a", ID: "r"})
	c.settle("part_refund:O:r", "remote")
	c.wants("back 500, owed 0, left 500 | inventory:A done; part_refund:a discarded 500; part_refund:r done 200;")
	c.gateway("re_1", "300", book.Failed)
	c.wants("back 200, owed 300, left 500 | inventory:A done; part_refund:a discarded 500; part_refund:r done 200; rest?")
	c.act(shop.MoneyAction{Do: book.ActPaid, Return: "a", Way: book.ByCash})
	c.wants("back 500, owed 0, left 500 | inventory:A done; part_refund:a discarded 500; part_refund:r done 200;")
	if day := c.totals(0, 2*tillOpens).ByCurrency[0]; day.Returned.Amount != "500.00" || day.Waiting.N+day.Failed.N != 0 {
		t.Errorf("the day: %+v", day)
	}
}

func TestRetryAfterResolveAnswersNoQuestion(t *testing.T) {
	c := newCounter(t, "A")
	c.part("a", "500")
	c.gateway("re_1", "300", book.Done)
	c.do(func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(2, operator.TicketAction{Do: outbox.ActResolve, ThenRetry: true})
		return err
	})
	c.wants("back 300, owed 500, left 200 | inventory:A pending; part_refund:a review 500; instead?")
	c.gateway("re_1", "300", book.Failed)
	c.wants("back 0, owed 500, left 500 | inventory:A pending; part_refund:a pending 500; failed?")
}

func TestSecondManualRefundIsAskedAboutBeforeTheRest(t *testing.T) {
	for answer, want := range map[book.Action]string{
		book.ActYes: "back 500, owed 0, left 500 | inventory:A pending; part_refund:a discarded 500;",
		book.ActNo:  "back 500, owed 200, left 300 | inventory:A pending; part_refund:a discarded 500; rest?",
	} {
		t.Run(string(answer), func(t *testing.T) {
			c := newCounter(t, "A")
			c.part("a", "500")
			c.gateway("re_1", "300", book.Done)
			c.act(shop.MoneyAction{Do: book.ActYes})
			c.gateway("re_2", "200", book.Done)
			c.wants("back 500, owed 200, left 300 | inventory:A pending; part_refund:a discarded 500; instead?")
			c.act(shop.MoneyAction{Do: answer})
			c.wants(want)
		})
	}
}

func TestRepeatOfAFailedManualRefundIsAskedAbout(t *testing.T) {
	c := newCounter(t, "A")
	c.part("a", "500")
	c.gateway("re_1", "300", book.Done)
	c.act(shop.MoneyAction{Do: book.ActYes})
	c.gateway("re_1", "300", book.Failed)
	c.gateway("re_2", "300", book.Done)
	c.wants("back 300, owed 500, left 200 | inventory:A pending; part_refund:a discarded 500; instead? rest?")
}

func TestNoSendsOnlyWhatIsCovered(t *testing.T) {
	c := newCounter(t)
	c.gateway("re_1", "400", book.Done)
	c.wants("back 400, owed 1000, left 0 | refund review 1000; instead?")
	if err := c.db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(1, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true})
		return err
	}); !errors.As(err, new(*outbox.Conflict)) {
		t.Errorf("a confirmed retry of more than was paid: %v", err)
	}
	c.act(shop.MoneyAction{Do: book.ActNo})
	c.wants("back 400, owed 1000, left 0 | refund review 1000; uncovered?")
	c.act(shop.MoneyAction{Do: book.ActRest, Question: c.statement().Questions[0].ID, ID: "r"})
	c.wants("back 400, owed 600, left 0 | refund discarded 1000; part_refund:r pending 600;")
}

// A note without an id is joined with the older of two equal refunds, which was made for the other part.
func TestNoteThatFitsTwoRefunds(t *testing.T) {
	c := newCounter(t, "A")
	c.part("a", "100")
	c.part("b", "100")
	c.act(shop.MoneyAction{Do: book.ActPaid, Return: "b", Way: book.ByGateway})
	c.gateway("re_for_a", "100", book.Done)
	c.gateway("re_for_b", "100", book.Done)
	c.wants("back 200, owed 100, left 700 | inventory:A pending; part_refund:a review 100; part_refund:b done 100; instead?")
	if q := c.statement().Questions[0]; !strings.Contains(q.Text, "re_for_a") {
		t.Fatalf("the question is %q", q.Text)
	}
	c.act(shop.MoneyAction{Do: book.ActYes})
	c.wants("back 200, owed 0, left 800 | inventory:A pending; part_refund:a done 100; part_refund:b done 100;")
}

// The question shows the first two refunds. The third comes after the answer, and was made in place of ours.
func TestNoIsAboutWhatWasShown(t *testing.T) {
	for name, no := range map[string]func(*counter){
		"an answer": func(c *counter) { c.act(shop.MoneyAction{Do: book.ActNo, Question: c.statement().Questions[0].ID}) },
		"a confirmed retry": func(c *counter) {
			c.do(func(tx *outbox.Tx) error {
				_, err := shop.Operator(tx).Act(2, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true})
				return err
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCounter(t, "A")
			c.part("a", "300")
			c.gateway("re_1", "100", book.Done)
			c.gateway("re_2", "300", book.Done)
			no(c)
			c.wants("back 400, owed 300, left 300 | inventory:A pending; part_refund:a pending 300;")
			c.gateway("re_3", "300", book.Done)
			c.wants("back 700, owed 300, left 0 | inventory:A pending; part_refund:a review 300; instead?")
			c.act(shop.MoneyAction{Do: book.ActYes})
			c.wants("back 700, owed 0, left 300 | inventory:A pending; part_refund:a done 300;")
		})
	}
}

func TestResumeEndsTheWaitForAList(t *testing.T) {
	c := newCounter(t, "A")
	c.part("listed", "100")
	c.part("fresh", "100")
	c.do(func(tx *outbox.Tx) error {
		_, err := execIn(tx, `UPDATE outbox SET due_at = $1, detail = CASE id WHEN 2 THEN 'waits for the list' ELSE '' END,
			cause = CASE id WHEN 2 THEN 'other' ELSE '' END`, tx.Now()+60_000)
		return cmp.Or(err, tx.ResumeTarget(outbox.LedgerRefund, "ana"))
	})
	if due := fmt.Sprint(c.rows(`SELECT id FROM outbox WHERE due_at = 0`)); due != "[[2]]" {
		t.Errorf("due now: %s", due)
	}
}

// The gate and the book must agree, or the ticket is claimed and given back for ever.
func TestStockGoesBackAfterACancellation(t *testing.T) {
	c := newCounter(t, "A")
	c.settle("inventory:O:A", "remote")
	c.do(func(tx *outbox.Tx) error { return shop.In(tx).Remark("O", book.Remark{Says: book.Cancelled}) })
	c.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "O", ID: "a", Amount: "100", Way: book.ByCash, Lines: []shop.PartLine{{SKU: "A", Quantity: "1"}}, Restock: true})
		return err
	})
	claimed := claim(t, c.db, outbox.ClaimRequest{}).Tickets
	if len(claimed) != 1 {
		t.Fatalf("claimed %+v", claimed)
	}
	if why := view(c, c.db, func(tx *outbox.Tx) (outbox.Reason, error) { return shop.In(tx).AskGate(claimed[0]) }).Detail; why != "" {
		t.Errorf("%s is refused: %s", claimed[0].Key, why)
	}
}

func TestParkedRefundComesBack(t *testing.T) {
	c := newCounter(t, "A")
	c.part("a", "300")
	c.gateway("re_1", "100", book.Done)
	c.act(shop.MoneyAction{Do: book.ActNo, Return: "a"})
	c.wants("back 100, owed 300, left 600 | inventory:A pending; part_refund:a pending 300;")
	c.gateway("re_2", "100", book.Pending)
	c.wants("back 100, owed 300, left 500 | inventory:A pending; part_refund:a review 300; instead?")
	c.gateway("re_2", "100", book.Failed)
	c.wants("back 100, owed 300, left 600 | inventory:A pending; part_refund:a pending 300; failed?")
}

// The gate itself refuses a ticket that was claimed before the news came, and StopFor parks it with its question.
func TestGateStopsAClaimedTicket(t *testing.T) {
	c := newCounter(t, "A")
	c.part("a", "300")
	claimed := claim(c, c.db, outbox.ClaimRequest{Limit: 2})
	c.gateway("re_1", "1000", book.Done)
	for _, ticket := range claimed.Tickets {
		c.do(func(tx *outbox.Tx) error {
			why, err := shop.In(tx).AskGate(ticket)
			if why.Detail == "" {
				return fmt.Errorf("%s may leave: %v", ticket.Key, err)
			}
			_, err = shop.In(tx).StopFor(claimed.Token, ticket, why)
			return err
		})
	}
	c.wants("back 1000, owed 300, left 0 | inventory:A dead; part_refund:a review 300; instead? stopped?")
}

func TestNewsBeforeItsOrder(t *testing.T) {
	t.Parallel()
	c := &counter{testShop: newTill(t)}
	c.gateway("re_1", "400", book.Done)
	c.order("O", "ch_1")
	c.wants("back 400, owed 1000, left 0 | refund review 1000; uncovered?")
	if day := c.totals(0, 2*tillOpens).ByCurrency[0]; day.Returned.Amount != "400.00" {
		t.Errorf("the day: %+v", day)
	}
}

// Two orders turn out to have one payment when a gateway gives both its names.
func TestPaymentUnderTwoNames(t *testing.T) {
	t.Parallel()
	c := &counter{testShop: newTill(t)}
	c.order("first", "pi_1", "A")
	c.order("O", "ch_1", "A")
	c.gateway("re_1", "1", book.Done)
	c.wants("back 1, owed 0, left 999 | inventory:A dead; held?")
	c.act(shop.MoneyAction{Do: book.ActNo})
	c.wants("back 1, owed 0, left 999 | inventory:A pending;")
	if day := c.totals(0, 2*tillOpens).ByCurrency[0]; day.Returned.Amount != "1.00" {
		t.Errorf("the day: %+v", day)
	}
}

func TestCancelling(t *testing.T) {
	c := newCounter(t, "A", "B", "C")
	c.settle("inventory:O:A", "remote")
	c.act(shop.MoneyAction{Do: book.ActCancel, ID: "b", Amount: "100", Lines: []shop.PartLine{{SKU: "B"}}})
	c.wants("back 0, owed 100, left 900 | inventory:A done; inventory:B discarded; inventory:C pending; part_refund:b pending 100;")
	c.act(shop.MoneyAction{Do: book.ActCancel, ID: "all"})
	c.wants("back 0, owed 1000, left 0 | inventory:A done; inventory:B discarded; inventory:C discarded; part_refund:b pending 100; part_refund:all pending 900; release:A:all pending;")
	if code := c.try(shop.MoneyAction{Do: book.ActCancel}); code != "nothing" {
		t.Errorf("a second cancellation: %q", code)
	}
}

func TestSimulatedReturnIsPaidForReal(t *testing.T) {
	c := newCounter(t)
	c.settle("refund:O", "local")
	if code := c.try(shop.MoneyAction{Do: book.ActReal}); code != "no_gateway" || !c.statement().Returns[0].Simulated {
		t.Errorf("without a gateway: %q", code)
	}
	c.do(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: "https://g.example"}}, "test")
		return err
	})
	c.act(shop.MoneyAction{Do: book.ActReal, ID: "r"})
	c.wants("back 0, owed 1000, left 0 | refund done 1000; part_refund:r pending 1000;")
	c.settle("part_refund:O:r", "remote")
	c.wants("back 1000, owed 0, left 0 | refund done 1000; part_refund:r done 1000;")
	if code, day := c.try(shop.MoneyAction{Do: book.ActReal}), c.totals(0, 2*tillOpens).ByCurrency[0]; code != "not_simulated" || day.Returned.Amount != "1000.00" {
		t.Errorf("a second time: %q; the day: %+v", code, day)
	}
}

// An outside refund pays a part that an order's rest was reckoned without, so the order still lacks that money.
func TestTakenBackOrderIsOwedAll(t *testing.T) {
	c := newCounter(t, "A")
	c.part("a", "300")
	claimed := claim(c, c.db, outbox.ClaimRequest{Limit: 1})
	c.gateway("re_1", "300", book.Done)
	c.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).MarkLineDeadFor(claimed.Token, 1, outbox.Plainly("sold out"))
		return err
	})
	c.act(shop.MoneyAction{Do: book.ActYes})
	c.wants("back 300, owed 400, left 300 | inventory:A dead; part_refund:a done 300; refund pending 400; rest?")
	c.act(shop.MoneyAction{Do: book.ActRest, ID: "r"})
	c.wants("back 300, owed 700, left 0 | inventory:A dead; part_refund:a done 300; refund pending 400; part_refund:r pending 300;")
}

func TestActCountsOnce(t *testing.T) {
	c := newCounter(t, "A")
	c.part("a", "300")
	other := open(t, c.db.Path(), db.Options{Synchronous: "OFF"})
	var all sync.WaitGroup
	for i := range 8 { // two people, who each press four times
		all.Go(func() {
			err := []*DB{c.db, other}[i%2].Update(t.Context(), func(tx *outbox.Tx) error {
				_, err := shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "O", ID: fmt.Sprint(i % 2), Do: book.ActPaid, Return: "a", Way: book.ByCash})
				return err
			})
			if r := new(shop.PartRefusal); err != nil && (!errors.As(err, &r) || r.Code != "nothing") {
				t.Error(err)
			}
		})
	}
	all.Wait()
	c.act(shop.MoneyAction{Do: book.ActNote, ID: "n", Amount: "50", Way: book.ByCash})
	c.act(shop.MoneyAction{Do: book.ActNote, ID: "n", Amount: "50.00", Way: book.ByCash})
	c.wants("back 350, owed 0, left 650 | inventory:A pending; part_refund:a done 300;")
}

func TestBadActsChangeNothing(t *testing.T) {
	c := newCounter(t, "A")
	c.part("a", "300")
	c.act(shop.MoneyAction{Do: book.ActNote, ID: "n", Amount: "50"})
	c.gateway("re_1", "70", book.Done)
	proven := c.statement().Refunds[1].ID
	for _, bad := range []struct {
		act  shop.MoneyAction
		code string
	}{
		{shop.MoneyAction{Do: "pay"}, "act"},
		{shop.MoneyAction{Do: book.ActNote, ID: "n", Amount: "51"}, "id_taken"},
		{shop.MoneyAction{Do: book.ActNote, ID: "a", Amount: "1"}, "id_taken"},
		{shop.MoneyAction{Do: book.ActNote, Amount: "0"}, "amount"},
		{shop.MoneyAction{Do: book.ActNote, Amount: "1,5"}, "amount"},
		{shop.MoneyAction{Do: book.ActNote, Amount: "1.001"}, "amount"},
		{shop.MoneyAction{Do: book.ActNote, Amount: "1000.01"}, "too_much"},
		{shop.MoneyAction{Do: book.ActNote, Amount: "1", Way: book.Simulated}, "way"},
		{shop.MoneyAction{Do: book.ActPaid, Return: "b"}, "no_return"},
		{shop.MoneyAction{Do: book.ActPaid, Return: "a", Amount: "300.01"}, "too_much"},
		{shop.MoneyAction{Do: book.ActYes, Question: "instead:1:1"}, "lapsed"},
		{shop.MoneyAction{Do: book.ActSeen, Question: c.statement().Questions[0].ID}, "answer"},
		{shop.MoneyAction{Do: book.ActStrike, Refund: proven}, "proven"},
		{shop.MoneyAction{Do: book.ActStrike, Refund: -1}, "no_refund"},
		{shop.MoneyAction{Do: book.ActCancel, Amount: "1", Lines: []shop.PartLine{{SKU: "Z"}}}, "article"},
	} {
		if code := c.try(bad.act); code != bad.code {
			t.Errorf("%+v: %q, want %q", bad.act, code, bad.code)
		}
	}
	c.wants("back 120, owed 300, left 580 | inventory:A pending; part_refund:a review 300; instead?")
}

// Goods that are given back before they left are put back once they have, with restock or without.
func TestGoodsGivenBackBeforeTheyLeft(t *testing.T) {
	c := newCounter(t, "A")
	c.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "O", ID: "a", Amount: "900", Lines: []shop.PartLine{{SKU: "A", Quantity: "1"}}, Way: book.ByCash})
		return err
	})
	c.settle("inventory:O:A", "remote")
	c.wants("back 900, owed 0, left 100 | inventory:A done; part_refund:a done 900; release:A:a pending;")
}

func TestDepositAndDebt(t *testing.T) {
	t.Parallel()
	c := &counter{testShop: newTill(t)}
	sell := func(id, deposit string) shop.Order {
		o := pesos(id, "C", "1000.00")
		o.Unpaid, o.Deposit = true, deposit
		d := decisionOf(o, "A")
		d.Draws = true
		c.do(func(tx *outbox.Tx) error { _, err := shop.In(tx).Record(d); return err })
		return o
	}
	owes := func(want string) {
		t.Helper()
		if got := view(t, c.db, func(tx *outbox.Tx) (string, error) { return shop.In(tx).Balance("C", "MXN") }); got != want {
			t.Fatalf("the customer owes %s, want %s", got, want)
		}
	}
	sell("O", "200.00")
	owes("800.00")
	c.part("a", "900") // 800 off the debt, and 100 of the deposit
	owes("0")
	c.wants("back 0, owed 100, left 100 | inventory:A pending; part_refund:a pending 100;")

	older, newer := sell("older", ""), sell("newer", "")
	c.do(func(tx *outbox.Tx) error {
		_, _, err := shop.In(tx).NoteEntry("1", shop.Entry{Kind: shop.EntryPayment, CustomerID: "C", Amount: "400.00", Currency: "MXN"})
		return err
	})
	c.do(func(tx *outbox.Tx) error { _, err := shop.In(tx).OrderPaid(newer, "shop"); return err })
	owes("600.00")
	c.do(func(tx *outbox.Tx) error { _, err := shop.In(tx).OrderPaid(older, "shop"); return err })
	owes("0")
	if asked := c.rows(`SELECT order_id FROM questions WHERE topic = 'account'`); len(asked) != 1 || asked[0][0] != "newer" {
		t.Errorf("the payment of 400 may have been for either order, and a person is asked of %v", asked)
	}
}

// All the money went back at the dashboard, and the goods come back later.
func TestPartThatWasPaidAtTheGateway(t *testing.T) {
	c := newCounter(t, "A")
	c.settle("inventory:O:A", "remote")
	c.gateway("re_1", "1000", book.Done)
	c.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "O", ID: "a", Amount: "1000", Lines: []shop.PartLine{{SKU: "A", Quantity: "1"}}, Restock: true, Way: book.ByGateway})
		return err
	})
	c.wants("back 1000, owed 0, left 0 | inventory:A done; part_refund:a done 1000; release:A:a pending;")
}

func TestUnreadableSumAfterAReadableOne(t *testing.T) {
	c := newCounter(t, "A")
	for _, amount := range []string{"100.00", "", ""} {
		c.do(func(tx *outbox.Tx) error {
			return shop.In(tx).Book("O", "shop", book.Report{Movements: []book.Movement{{Kind: book.Sum, Teller: book.Shop, Amount: amount, Currency: "MXN"}}})
		})
	}
	c.wants("back 100, owed 0, left 900 | inventory:A pending; flawed?")
}

// A payment that names no order covers a refund in the list of orders as on the order's page.
func TestListKnowsPaymentsOnAccount(t *testing.T) {
	t.Parallel()
	c := &counter{testShop: newTill(t)}
	o := pesos("O", "C", "1000.00")
	o.Unpaid = true
	d := decisionOf(o, "A")
	d.Draws = true
	c.do(func(tx *outbox.Tx) error { _, err := shop.In(tx).Record(d); return err })
	c.settle("inventory:O:A", "remote")
	c.do(func(tx *outbox.Tx) error {
		_, _, err := shop.In(tx).NoteEntry("1", shop.Entry{Kind: shop.EntryPayment, CustomerID: "C", Amount: "1000.00", Currency: "MXN"})
		return err
	})
	c.act(shop.MoneyAction{Do: book.ActNote, Amount: "300", Way: book.ByCash})
	c.wants("back 300, owed 0, left 700 | inventory:A done;")
	if s := view(t, c.db, func(tx *outbox.Tx) (views.OrderSummary, error) {
		s, _, err := views.In(tx).Summary("O")
		return s, err
	}); s.State != views.OrderPartRefunded {
		t.Errorf("the list says %q", s.State)
	}
}

func TestWhatCanNotHavePaidAReturn(t *testing.T) {
	c := newCounter(t, "A")
	c.order("other", "ch_2", "A")
	c.do(func(tx *outbox.Tx) error {
		return shop.In(tx).Book("other", "stripe", book.Report{Movements: []book.Movement{{GatewayID: "re_other", Amount: "300", State: book.Done}}})
	})
	c.gateway("re_failed", "300", book.Failed)
	c.gateway("re_small", "100", book.Done)
	c.part("a", "300")
	for _, id := range []string{"re_other", "re_failed", "re_small"} {
		if code := c.try(shop.MoneyAction{Do: book.ActPaid, Return: "a", Reference: id}); code != "reference" {
			t.Errorf("%s: %q", id, code)
		}
	}
	err := c.db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "O", ID: "a", Amount: "300", Way: book.ByCash})
		return err
	})
	if r := new(shop.PartRefusal); !errors.As(err, &r) || r.Code != "id_taken" {
		t.Errorf("a waiting part is repeated as paid in cash: %v", err)
	}
}

// A worker that only reads the gateway's list has sent nothing, and loses its claim to a person's payment.
func TestPaidWhileItsTicketIsClaimed(t *testing.T) {
	c := newCounter(t)
	claimed := claim(c, c.db, outbox.ClaimRequest{Limit: 1})
	c.do(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: "https://g.example"}}, "test")
		return err
	})
	c.act(shop.MoneyAction{Do: book.ActPaid, Return: "refund:O", Way: book.ByCash, Amount: "400"})
	c.wants("back 400, owed 600, left 0 | refund discarded 1000; rest?")
	c.do(func(tx *outbox.Tx) error {
		begun, err := tx.BeginAttempt(outbox.Begin{Ticket: 1, Token: claimed.Token, Kind: "send", Target: outbox.LedgerRefund, Address: "https://g.example", Request: outbox.Request{Key: "k"}})
		if !begun.Lost {
			t.Errorf("the worker may send: %+v", begun)
		}
		return err
	})
}

func TestOtherProgramsTicketsMeetTheGate(t *testing.T) {
	c := newCounter(t, "A")
	c.order("other", "ch_2", "A")
	for payload, want := range map[string]string{
		`{"amount":1,"currency":"MXN","refs":{"payment":"ch_1"}}`: "",
		`{"amount":2,"currency":"MXN","refs":{"payment":"ch_2"}}`: "that of the order other",
		`{"amount":1.005,"currency":"MXN"}`:                       "not a number",
		`{"amount":1,"currency":"USD"}`:                           "not a number",
		`{"amount":1001,"currency":"MXN"}`:                        "can still be given back",
	} {
		c.do(func(tx *outbox.Tx) error {
			ticket, _, err := shop.Operator(tx).AddTicket(outbox.NewTicket{AggregateID: "O", EffectType: outbox.TicketPartRefund, Payload: payload, Key: fmt.Sprintf("%x", payload)}, "test")
			if why, _ := shop.In(tx).AskGate(ticket); !strings.Contains(why.Detail, want) || (why.Detail == "") != (want == "") {
				t.Errorf("%s: %q", payload, why.Detail)
			}
			return err
		})
	}
}

func TestQuestionsAboutMoneyHaveTheirOwnAlert(t *testing.T) {
	c := newCounter(t, "A")
	c.part("a", "300")
	c.gateway("re_1", "300", book.Done)
	wantCauses(t, c.db, "with a question", "review", "questions about money")
	c.order("P", "ch_2", "A")
	c.do(func(tx *outbox.Tx) error { return shop.In(tx).Book("P", "shop", book.Report{Ends: book.Cancelled}) })
	wantCauses(t, c.db, "with a cancellation too", "dead letters", "review", "cancelled after a decision", "questions about money")
	c.act(shop.MoneyAction{Do: book.ActYes})
	wantCauses(t, c.db, "after the answer", "dead letters", "cancelled after a decision")
}

// A restore puts every open ticket in doubt. The original can't have sent it before a sum that the backup already had.
func TestSumFromBeforeARestoreIsNoEcho(t *testing.T) {
	c := newCounter(t, "A")
	c.do(func(tx *outbox.Tx) error {
		return shop.In(tx).Book("O", "kiosk", book.Report{Movements: []book.Movement{{Kind: book.Sum, Teller: book.Shop, State: book.Reported, Amount: "500", Currency: "MXN"}}})
	})
	c.part("a", "400")
	c.do(func(tx *outbox.Tx) error {
		if _, err := outbox.BeginEpoch(tx, outbox.ByRestore, 0, "ana"); err != nil {
			return err
		}
		return outbox.PresumeSend(tx, 2)
	})
	c.settle("part_refund:O:a", "remote")
	c.wants("back 900, owed 0, left 100 | inventory:A pending; part_refund:a done 400;")
}

// begin writes down a send of a claimed ticket, whose outcome is unknown from then on.
func (c *counter) begin(token string, ticket int64) (attempt int64) {
	c.do(func(tx *outbox.Tx) error {
		begun, err := tx.BeginAttempt(outbox.Begin{Ticket: ticket, Token: token, Kind: "send", Target: outbox.LedgerRefund, Address: "https://a.example", Request: outbox.Request{Key: fmt.Sprint("k", ticket), Body: []byte("{}")}})
		attempt = begun.ID
		return err
	})
	return attempt
}

func (c *counter) claimReal() outbox.Claim {
	mustExec(c.TB, raw(c.TB, c.db.Path()), `INSERT INTO targets (name, mode, url) VALUES ('refund', 'real', 'https://a.example')`)
	return claim(c, c.db, outbox.ClaimRequest{Limit: 1, Scope: outbox.RealTarget(outbox.LedgerRefund, "https://a.example"), TargetOf: map[string]string{outbox.TicketPartRefund: outbox.LedgerRefund}})
}

// Once a look-up has cleared the doubt, a refund is as old as its own send, and older cash is not its echo.
func TestCashAfterARestoreIsNoEchoOfALaterSend(t *testing.T) {
	c := newCounter(t, "A")
	c.do(func(tx *outbox.Tx) error { _, err := outbox.BeginEpoch(tx, outbox.ByRestore, 0, "ana"); return err })
	c.do(func(tx *outbox.Tx) error {
		return shop.In(tx).Book("O", "woo", book.Report{Movements: []book.Movement{{Teller: book.Shop, State: book.Reported, OwnID: "51", Amount: "300", Currency: "MXN"}}})
	})
	c.part("a", "300")
	claimed := c.claimReal()
	c.do(func(tx *outbox.Tx) error { return cmp.Or(outbox.PresumeSend(tx, 2), tx.CloseUnknown(2)) })
	c.begin(claimed.Token, 2)
	c.settle("part_refund:O:a", "remote")
	c.wants("back 600, owed 0, left 400 | inventory:A pending; part_refund:a done 300;")
}

// The payment covers one of two refunds. The second is not given up while the first is in doubt, and goes if that is rejected.
func TestRefundWaitsForAnothersAnswer(t *testing.T) {
	c := newCounter(t, "A")
	c.part("a", "600")
	c.part("b", "400")
	c.gateway("re_1", "300", book.Done)
	c.act(shop.MoneyAction{Do: book.ActNo, Question: c.statement().Questions[0].ID})
	c.act(shop.MoneyAction{Do: book.ActNo, Question: c.statement().Questions[0].ID})
	claimed := c.claimReal()
	attempt := c.begin(claimed.Token, 2)
	c.gateway("re_2", "10", book.Failed)
	c.act(shop.MoneyAction{Do: book.ActSeen})
	c.wants("back 300, owed 1000, left 0 | inventory:A pending; part_refund:a processing 600; part_refund:b review 400;")
	err := c.db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(3, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true})
		return err
	})
	if err == nil || !strings.Contains(err.Error(), "see to that one first") {
		t.Errorf("a confirmed retry: %v", err)
	}
	c.do(func(tx *outbox.Tx) error {
		if err := tx.EndAttempt(outbox.Ended{ID: attempt, Outcome: string(outbox.Rejected), Final: true}); err != nil {
			return err
		}
		_, err := tx.MarkDead(claimed.Token, 2, "declined")
		return err
	})
	c.wants("back 300, owed 1000, left 0 | inventory:A pending; part_refund:a dead 600; part_refund:b pending 400;")
}
