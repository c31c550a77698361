package vendors

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"comanda/e2e/internal/e2etest"
)

// The code and the settings of the manual's "Take a payment" work as they stand, with a single worker.
func TestTakeAPayment(t *testing.T) {
	s := openDjangoShop(t, 1, `"35d"`, `"1s"`)
	s.restart()
	s.servesBuyersAtOnce(32)
	s.refusesCallbackWithoutToken()
	s.reportsRefunds()
	s.keepsRefundOfCancelledRun()
	s.keepsStockOfUnknownOrder()
	s.awaitFinished()
	s.refusesPaymentOfRerun()
}

// A user's copy has another output, so a completed run tells nothing of its payment.
func TestPaidOrderIsNotUnpaidWithoutItsStatus(t *testing.T) {
	s := openDjangoShop(t, 1, `output = '.steps.outcome'`, `output = '.steps'`)
	s.restart()
	order, id := s.buy()
	s.stripe.act(id, "pay")
	s.comeBack(id)
	s.awaitStatus(order, "unknown")
}

// The undo keeps its hour here, so no timeout calls the operator.
func TestOperatorHearsAtOnceOfACancelledOrderThatWasPaid(t *testing.T) {
	s := openDjangoShop(t, 1, `"stripe-checkout-expire",`, `"stripe-checkout-expire",`)
	s.restart()
	order, id := s.buy()
	s.stripe.act(id, "pay")
	run := s.awaitValue(`SELECT id FROM runs_v WHERE aggregate_id = ?`, order)
	s.command("runs", "cancel", run)
	s.awaitValue(`SELECT id FROM runs_v WHERE aggregate_id = ? AND waits_for = 'blocked'`, order)
	if shown := s.command("runs", "show", run); !strings.Contains(shown, "must first be refunded at Stripe") {
		t.Errorf("the operator is not told what to do:\n%s", shown)
	}
	s.stripe.act(id, "refund")
	s.awaitStatus(order, "unpaid")
	s.awaitValue(`SELECT id FROM runs_v WHERE aggregate_id = ? AND state = 'cancelled' AND waits_for = ''`, order)
}

// Every second buyer pays. All come back twice, and no webhook is sent.
func (s *djangoShop) servesBuyersAtOnce(count int) {
	var buyers sync.WaitGroup
	for n := range count {
		buyers.Go(func() {
			order, session := s.buy()
			if session == "" {
				s.t.Errorf("the order %s has no session", order)
				return
			}
			if n%2 == 0 {
				s.stripe.act(session, "pay")
			}
			s.comeBack(session)
			s.comeBack(session)
		})
	}
	buyers.Wait()
	e2etest.Await(s.t, s.appFile, `SELECT count(*) FROM shop_order WHERE status <> 'open'`, fmt.Sprint(count))
	paid := s.audit()
	if paid != count/2 {
		s.t.Errorf("%d of %d orders are paid, want half", paid, count)
	}
}

func (s *djangoShop) refusesCallbackWithoutToken() {
	status, _ := s.visit("POST", s.site+"/comanda/ended")
	if status != http.StatusUnauthorized {
		s.t.Errorf("a callback without the token gets %d", status)
	}
}

func (s *djangoShop) reportsRefunds() {
	for refundFault, want := range map[string]string{"": "refunded", "bounces": "refund_failed", "rejected": "refund_failed"} {
		order, id := s.buy()
		s.stripe.act(id, "pay")
		s.comeBack(id)
		s.awaitStatus(order, "paid")
		s.stripe.failRefunds(id, refundFault)
		s.refund(order)
		if refundFault == "rejected" { // its run then ends without an output
			s.discard(s.awaitValue(`SELECT id FROM outbox WHERE aggregate_id = ? AND status = 'dead'`, order))
		}
		s.awaitValue(`SELECT id FROM outbox WHERE aggregate_id = ? AND status = 'done' AND payload ->> 'run' LIKE 'repay:%'`, order)
		s.awaitStatus(order, want)
	}
}

// An operator cancels a run of repay before its check, which the pause holds back. The refund has been made all the same.
func (s *djangoShop) keepsRefundOfCancelledRun() {
	order, id := s.buy()
	s.stripe.act(id, "pay")
	s.comeBack(id)
	s.awaitStatus(order, "paid")
	s.command("targets", "pause", "stripe.refunds")
	s.refund(order)
	s.awaitValue(`SELECT id FROM outbox WHERE idempotency_key LIKE ? AND status = 'done'`, "%"+order+":tell:0")
	s.command("runs", "cancel", s.awaitValue(`SELECT id FROM runs_v WHERE idempotency_key = ?`, "repay:"+order))
	s.awaitValue(`SELECT id FROM outbox WHERE aggregate_id = ? AND status = 'done' AND payload ->> 'run' LIKE 'repay:%'`, order)
	s.awaitStatus(order, "refunded")
	s.command("targets", "resume", "stripe.refunds")
}

func (s *djangoShop) refund(order string) {
	s.manage("shell", "-c", fmt.Sprintf("from shop.views import *\norder = Order.objects.get(id=%q)\n%s", order, pageBlocks(s.t, "python")[4]))
}

// An operator cancels a paid order, and discards the undo instead of refunding the payment.
func (s *djangoShop) keepsStockOfUnknownOrder() {
	order, session := s.buy()
	stock := queryFile(s.t, s.appFile, `SELECT stock FROM shop_product`)[0][0]
	s.stripe.act(session, "pay")
	s.command("runs", "cancel", s.awaitValue(`SELECT id FROM runs_v WHERE aggregate_id = ?`, order))
	undo := s.awaitValue(`SELECT id FROM outbox WHERE aggregate_id = ? AND status = 'review'`, order)
	s.command("tickets", "resolve", undo, "--not-happened", "--reason", "not refunded")
	s.discard(undo)
	s.awaitStatus(order, "unknown")
	e2etest.Await(s.t, s.appFile, `SELECT stock FROM shop_product`, fmt.Sprint(stock))
}

// Only the webhook can end this wait, since the order is not open.
func (s *djangoShop) refusesPaymentOfRerun() {
	order, session := s.buy()
	s.comeBack(session)
	s.awaitStatus(order, "unpaid")
	s.command("runs", "rerun", "--no-keep-done", s.awaitValue(`SELECT id FROM runs_v WHERE aggregate_id = ?`, order))
	event, _ := s.stripe.act(s.sessionOf("comanda.rerun:checkout:"+order), "pay")
	s.deliver(event)
	s.awaitValue(`SELECT id FROM outbox WHERE aggregate_id = ? AND status = 'dead' AND detail LIKE '%Refund it at Stripe%'`, order)
	s.awaitStatus(order, "unpaid")
}

func (s *djangoShop) discard(ticket string) {
	s.t.Helper()
	s.command("tickets", "discard", ticket, "--reason", "given up")
}
