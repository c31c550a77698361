package console

import (
	"errors"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"comanda/handlers/acts"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// follow goes where a redirect leads, with its cookies. Any other answer is returned as it is.
func (p response) follow(change ...func(*http.Request)) response {
	p.Helper()
	if p.status != http.StatusSeeOther {
		return p
	}
	return p.do("GET", p.header.Get("Location"), nil, append(change, func(r *http.Request) {
		for _, c := range (&http.Response{Header: p.header}).Cookies() {
			r.AddCookie(c)
		}
	})...)
}

func (s *testShop) submit(path string, form url.Values) response {
	s.Helper()
	return s.do("POST", path, form).follow()
}

var hiddenInput = regexp.MustCompile(`type="hidden" name="(\w+)" value="([^"]*)"`)

// press sends the page's first form for an address, with its hidden fields and the given names and values.
func (p response) press(action string, typed ...string) response {
	p.Helper()
	_, text, found := strings.Cut(p.body, `method="post" action="`+action+`"`)
	if !found {
		p.Fatalf("no form for %s:\n%s", action, p.body)
	}
	text, _, _ = strings.Cut(text, "</form>")
	form := url.Values{}
	for _, m := range hiddenInput.FindAllStringSubmatch(text, -1) {
		form.Add(m[1], html.UnescapeString(m[2]))
	}
	for i := 0; i < len(typed); i += 2 {
		form.Set(typed[i], typed[i+1])
	}
	return p.submit(html.UnescapeString(action), form)
}

// stick adds a dead ticket to an order.
func (s *testShop) stick(order, effect, payload, why string) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: order, EffectType: effect, Payload: payload, Key: order + payload})
		return err
	})
	s.bury(int64(s.count(`SELECT max(id) FROM outbox`)), why)
}

func (s *testShop) settleFirst(happened string) response {
	s.Helper()
	return s.get("/attention").press("/rail/confirm", "do", "settle").press("/rail/act", "reason", "at the till; by Ana", "reference", "R-1", "happened", happened)
}

func TestFirstSentence(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.bury(s.decide("ORD-1"), "402 Payment Required: balance_insufficient")
	s.bury(s.decide("ORD-2"), "402 Payment Required: balance_insufficient")
	s.stick("ORD-3", outbox.TicketPartRefund, `{"amount":0.10,"currency":"USD"}`, "rejected")
	s.stick("ORD-4", outbox.TicketInventorySync, `{"sku":"A","quantity":1}`, `409 Conflict: {"code":"out_of_stock"}`)
	s.stick("ORD-4", outbox.TicketInventorySync, `{"sku":"B","quantity":2}`, `409 Conflict: {"code":"out_of_stock"}`)
	s.update(func(tx *outbox.Tx) error {
		return shop.In(tx).KeepRefused(shop.Refused{Problem: "invalid-order", OrderID: "ORD-5"})
	})
	const says = "2 customers have not got back MXN 4,308.00 + USD 0.10, 1 order waits for the warehouse and 1 order was refused"
	first := s.get("/").wants(200, `id="headline">Needs your attention: `+says, "<title>(6) ", "data-needs>6<", "Sold MXN")
	first.body, _, _ = strings.Cut(first.body, `id="lesson"`) // which explains tickets
	first.never("ticket")
	s.get("/attention").wants(200, "The warehouse says that it is out of stock", "out_of_stock", "2 × B", "The gateway says that the balance is too low").never("ticket")
	s.lang = "es"
	s.get("/").wants(200, "Requieren su atención: 2 clientes sin su reembolso de MXN 4,308.00")
	s.get("/attention").wants(200, "El almacén dice que no hay existencias")
	s.lang = "en"
	s.submit("/relay", url.Values{"do": {"pause"}}).wants(200, "Everything is paused now.")
	s.get("/").wants(200, `id="headline">Everything is paused: `+says)
	if p := s.do("GET", "/rail", nil, func(r *http.Request) { r.Header.Set("HX-Request", "true") }); p.header.Get("Comanda-Needs") != "7" {
		t.Errorf("a refresh brings the count %q", p.header.Get("Comanda-Needs"))
	}
	s.get("/attention").press("/relay", "do", "resume").wants(200, "Everything is running again.")
	s.do("GET", "/login", nil, func(r *http.Request) { r.Host = "shop.example" }).wants(200, "<title>Log in")
}

func TestWordAfterAnActIsShownOnce(t *testing.T) {
	t.Parallel()
	p := newShop(t).do("POST", "/relay", url.Values{"do": {"pause"}})
	p.get("/relay").never(`id="flash"`)
	p.follow(func(r *http.Request) { r.Header.Set("HX-Request", "true") }) // another tab's refresh
	p.follow().wants(200, `id="flash"`, "Undo")
	p.follow().never(`id="flash"`)
}

func TestSettledRefundIsNeverSent(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s := newShop(t)
	s.bury(s.decide("ORD-1"), "rejected: card closed")
	ask := s.get("/attention").press("/rail/confirm", "do", "settle").wants(200, "1 refund: MXN 2,154.00", "Has the customer got the money?", "CUS-7MXN 2,154.00")
	ask.press("/rail/act", "reason", "r").wants(422, "Say what happened.")
	ask.press("/rail/act", "happened", "yes").wants(422, "Give a reason")
	for happened, rows := range map[string]int{"no": 0, "yes": 1} {
		done := s.settleFirst(happened).wants(200, "1 refund, MXN 2,154.00", "Nothing needs attention.")
		if n := int(s.count(`SELECT count(*) FROM ledger WHERE how = 'by hand'`)); n != rows {
			t.Errorf("%q left %d ledger rows", happened, n)
		}
		s.get("/").wants(200, "Returned MXN "+[]string{"0.00", "2,154.00"}[rows])
		s.get("/orders/ORD-1/receipt").wants(200).never("contradiction")
		s.get("/rail/confirm?do=retry&id=1").wants(200).never("/rail/act")
		done.press("/rail/undo").wants(200, "Undone", `<small><span lang="en">rejected: card closed</span></small>`)
		done.press("/rail/undo").wants(200, "Too late")
		if s.count(`SELECT count(*) FROM ledger`) != 0 {
			t.Error("the undone refund is still claimed")
		}
	}
	ask.press("/rail/act", "reason", "an old form", "happened", "yes").wants(200, "Nothing was changed.")
}

func TestDoubtIsNotSettled(t *testing.T) {
	t.Parallel()
	s := pendingRefund(t)
	s.claim(1, func(tx *outbox.Tx, token string) (bool, error) {
		return tx.ParkFor(token, 1, outbox.Plainly("too long"))
	})
	s.get("/").wants(200, "MXN 2,154.00 of it may have been paid")
	s.get("/rail/confirm?do=settle&id=1").wants(200, "do=resolve").never("/rail/act")
	ask := s.get("/attention").press("/rail/confirm", "do", "resolve")
	for _, happened := range []string{"yes", "no"} {
		ask.press("/rail/act", "do", "settle", "reason", "r", "happened", happened).wants(200, "Nothing was changed.", "It may have happened")
	}
}

func TestOneFormResolvesAndSends(t *testing.T) {
	t.Parallel()
	s := pendingRefund(t)
	form := s.get("/rail/confirm?do=resolve&id=1").wants(200, "Send it now")
	form.press("/rail/act", "reason", "r", "happened", "retry").wants(200, "queued to be sent")
	form.press("/rail/act", "reason", "r", "happened", "retry").wants(200, "Nothing was changed.")
	s.get("/attention").wants(200, "Nothing needs attention.")
}

func TestLateNewsOfARefundPaidByHand(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	for outcome, want := range map[outbox.Evidence]string{outbox.Failed: "Nothing needs attention.", outbox.Happened: "may have been paid twice"} {
		s := pendingRefund(t)
		s.get("/rail/confirm?do=resolve&id=1").press("/rail/act", "reason", "r", "happened", "no").never("/rail/undo")
		s.settleFirst("yes").wants(200, "Nothing needs attention.")
		s.update(func(tx *outbox.Tx) error {
			_, err := shop.In(tx).Hear(shop.News{Key: "k-1", Outcome: outcome})
			return err
		})
		s.get("/attention").wants(200, want).never(`value="retry"`)
	}
}

func TestUndoEndsWhenTheOrderMovesOn(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.bury(s.decide("ORD-1"), "rejected")
	done := s.settleFirst("no")
	s.stick("ORD-1", outbox.TicketPartRefund, `{"amount":2154.00,"currency":"MXN"}`, "rejected")
	done.press("/rail/undo").wants(200, "Too late")
}

func TestRetryIsUndoneUntilItLeaves(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s := newShop(t)
	s.bury(s.decide("ORD-1"), "rejected")
	paused := s.submit("/relay", url.Values{"do": {"pause"}})
	retry := func() response { return s.get("/rail/confirm?do=retry&id=1").press("/rail/act", "reason", "r") }
	retry().press("/rail/undo").wants(200, "Undone", "chip dead")
	done := retry()
	paused.press("/relay")
	s.claim(1, func(tx *outbox.Tx, token string) (bool, error) { return tx.Requeue(token, 1, outbox.Requeue{}) })
	done.press("/rail/undo").wants(200, "Too late")
}

func TestDifferenceIsSettled(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s := newShop(t)
	s.decide("ORD-1")
	again := func(event, differs string) {
		s.update(func(tx *outbox.Tx) error {
			body := `{"event_id":"E","order_id":"ORD-1","customer_id":"CUS-7","amount":2514,"currency":"MXN","line_items":[{"sku":"A","quantity":2}]}`
			_, err := shop.In(tx).Record(shop.Decision{Event: shop.Event{EventID: event, OrderID: "ORD-1", Body: shop.Text(body), Digest: make([]byte, 32), Outcome: "already_decided", Differs: shop.JSON(differs)}})
			return err
		})
	}
	again("E1", `["amount"]`)
	s.get("/attention").wants(200, "MXN 2,154.00MXN 2,514.00", "2 × A", "<title>(1) ")
	ask := s.get("/attention/confirm?kind=differ")
	again("E2", `["amount"]`) // the confirmation has not shown it
	ask.press("/attention/settle").wants(422, "Give a reason.").never(`value="E2"`)
	done := ask.press("/attention/settle", "reason", "a slip").wants(200, "Marked as settled: 1", "1 order came again")
	ask.press("/attention/settle", "reason", "a slip").wants(200, "settled already")
	done.press("/attention/undo").wants(200, "2 orders came again")
	again("E3", `[]`)
	s.get("/attention").wants(200, "Nothing needs attention.")
	s.get("/relay").wants(200, "a slip")
}

func TestEveryOtherItemIsFinished(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.deliver(`{}`, shop.DeliveryAside, "no total", "")
	s.update(func(tx *outbox.Tx) error { return shop.In(tx).KeepRefused(shop.Refused{Problem: "bad-json"}) })
	s.hold("shop/1", "same payment", "pay_1")
	for _, kind := range []string{"aside", "refused"} {
		ask := s.get("/attention/confirm?id=1&kind=" + kind)
		ask.press("/attention/settle", "reason", "r").press("/attention/undo").wants(200, "Undone", `id="`+kind+`"`)
		ask.press("/attention/settle", "reason", "r").never(`id="` + kind + `"`)
	}
	const ask = "/waiting/confirm?do=nothing&all=same+payment&back=/attention"
	s.get(ask).press("/waiting/act", "reason", "r").press("/waiting/undo").wants(200, "Undone", "<title>(1) ")
	if s.count(`SELECT count(*) FROM deliveries WHERE state = 'held'`) != 1 {
		t.Error("the reopened order's delivery stays closed")
	}
	done := s.get(ask).press("/waiting/act", "reason", "r").wants(200, "Nothing needs attention.")
	s.get(ask).wants(200).never("/waiting/act") // Back
	s.deliver(`{"cancelled":true}`, shop.DeliveryGone, "refunded", "shop/1")
	done.press("/waiting/undo").wants(200, "Too late", "Nothing needs attention.")
}

// queue adds n pending refunds of 1.01 MXN.
func (s *testShop) queue(prefix string, n int) {
	s.update(func(tx *outbox.Tx) (failed error) {
		for i := range n {
			id := fmt.Sprint(prefix, i)
			_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: id, EffectType: outbox.TicketIssueRefund, Payload: shop.RefundPayload("1.01", "MXN"), Key: id})
			failed = errors.Join(failed, err)
		}
		return failed
	})
}

func TestAllThatMatchAreThoseShown(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.stick("ORD-1", outbox.TicketInventorySync, `{}`, "rejected")
	s.queue("A", 60)
	ask := s.get("/rail?type=issue_refund").wants(200, "All 60 open").press("/rail/confirm", "all", "1", "do", "discard").wants(200, "60 refunds: MXN 60.60")
	s.queue("B", 1)
	ask.press("/rail/act", "reason", "r", "all", "1").wants(200, "Closed without sending: 60 refunds").press("/rail/undo").wants(200, "60 items")
	if n := s.count(`SELECT count(*) FROM outbox WHERE status = 'pending'`); n != 1 {
		t.Errorf("%d are pending, want only the one that came later", n)
	}
}

func TestBacklogIsTakenInParts(t *testing.T) {
	testrun.Long(t, "a backlog")
	t.Parallel()
	s := newShop(t)
	s.queue("A", views.MostOpen+1)
	s.get("/").wants(200, "at least 1,000 customers wait for MXN 1,010.00")
	s.get("/rail/confirm?all=1&do=retry").press("/rail/act", "reason", "r").wants(200, "1,000 refunds", fmt.Sprint("before=", views.MostOpen+2-acts.MostAtOnce))
	s.get("/rail/confirm?all=1&do=retry&before=2").wants(200, "1 refund:").never(`name="next"`)
}

func TestUndonePartCountsAgain(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).Record(shop.Decision{Event: shop.Event{EventID: "E", OrderID: "O", Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
			Order: &shop.Order{OrderID: "O", EventID: "E", CustomerID: "C", Amount: "9.00", Currency: "MXN", CreditOK: true, Decision: "inventory", LineItems: shop.JSON("[]")}})
		if err == nil {
			_, err = shop.In(tx).GiveBack(shop.NewPart{OrderID: "O", ID: "p", Amount: "9.00"})
		}
		return err
	})
	s.bury(1, "rejected")
	s.settleFirst("no").press("/rail/undo").wants(200, "Undone")
	s.update(func(tx *outbox.Tx) error {
		g, err := shop.In(tx).GivenBackOf("O")
		if g.AnyLeft() {
			t.Errorf("%s could be given back beside a refund that can be retried", g.Left)
		}
		return err
	})
}
