package inbox

import (
	"errors"
	"fmt"
	"testing"

	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// An order of 5.00 has a part that has gone out and, if money is left, one of 1.00 that has not.
func TestPartsAndTheShopsRefunds(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	echo := func(amount string) string {
		return `{"news":{"payment":"p","refund":"re","key":"ours","state":"succeeded","amount":"` + amount + `","currency":"USD"}}`
	}
	const refunded = `{"id":1,"gone":"refunded","payment":"p"}`
	for name, c := range map[string]struct {
		sent   string
		bodies []string
		want   string
	}{
		"our own, as a sum":     {"2", []string{reportOf("2.00")}, "left 2.00, 1 stopped"},
		"our own, as news":      {"2", []string{echo("2")}, "left 2.00, 0 stopped"},
		"ours is all of it":     {"5", []string{echo("5"), refunded}, "left 0.00, 0 stopped"},
		"the shop's, then both": {"2", []string{reportOf("1.00"), reportOf("3.00")}, "left 1.00, 2 stopped"},
		"the same amount":       {"2", []string{refundOfP("x", "succeeded", "2"), echo("2")}, "left 0.00, 1 stopped"},
		"no room for a retry":   {"2", []string{reportOf("4.50")}, "left 0.00, 2 stopped, no retry"},
		"the shop's is all":     {"2", []string{refunded}, "left 0.00, 2 stopped, no retry"},
	} {
		r := newRig(t, shopSource(t))
		r.deliver(reportOf("0"))
		var unsent shop.PartResult
		var first shop.PartResult
		r.update(func(tx *outbox.Tx) (err error) {
			first, err = shop.In(tx).GiveBack(shop.NewPart{OrderID: "shop/1", ID: "a", Amount: c.sent})
			return err
		})
		r.exec(`UPDATE outbox SET wire_key = 'ours' WHERE effect_type = 'part_refund'`)
		r.update(func(tx *outbox.Tx) error {
			_, err := tx.Remember(first.Part.TicketID, outbox.LedgerPartRefund, "remote")
			if err == nil && first.GivenBack.AnyLeft() {
				unsent, err = shop.In(tx).GiveBack(shop.NewPart{OrderID: "shop/1", ID: "b", Amount: "1"})
			}
			return err
		})
		for _, body := range c.bodies {
			r.deliver(body)
		}
		stopped := r.count(`SELECT count(*) FROM outbox WHERE status IN ('dead', 'review')`)
		r.update(func(tx *outbox.Tx) error {
			back, err := shop.In(tx).GivenBackOf("shop/1")
			got := fmt.Sprintf("left %s, %d stopped", back.Left, stopped)
			if _, refused := shop.Operator(tx).MayAct(unsent.Part.TicketID, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true}); stopped > 0 && refused != nil {
				got += ", no retry"
			}
			if got != c.want {
				t.Errorf("%s: %s, want %s", name, got, c.want)
			}
			return err
		})
	}
}

// newPartShop has an order of 5.00, of which a part of 1.50 was paid in one of the ledger's ways.
func newPartShop(t *testing.T, how string) *rig {
	r := newRig(t, shopSource(t))
	r.deliver(reportOf("0"))
	r.update(func(tx *outbox.Tx) error {
		p, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "shop/1", ID: "a", Amount: "1.50"})
		if err == nil {
			_, err = tx.Remember(p.Part.TicketID, outbox.LedgerPartRefund, how)
		}
		return err
	})
	return r
}

func reportOf(back string) string {
	return `{"id":1,"payment":"p","given_back":"` + back + `",` + line + `}`
}

func (r *rig) holdsNewest() (held bool) {
	id := r.count(`SELECT max(id) FROM outbox`)
	r.update(func(tx *outbox.Tx) error {
		ticket, err := tx.Ticket(id)
		why, failed := shop.In(tx).AskGate(ticket)
		held = why.Detail != ""
		return errors.Join(err, failed)
	})
	return held
}

func TestRestIsWeighedAgainstTheShop(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	for body, want := range map[string]string{reportOf("1.50"): "review", reportOf("1.00"): "review", reportOf("3.50"): "review", refundOfP("x", "succeeded", "1"): "review"} {
		r := newPartShop(t, "remote")
		r.exec(`UPDATE orders SET compensating = 1`)
		r.update(func(tx *outbox.Tx) error { _, err := tx.Remember(1, outbox.LedgerInventory, "remote"); return err })
		r.deliver(body)
		if got, held := r.value(`SELECT status FROM outbox WHERE effect_type = 'issue_refund'`), r.holdsNewest(); got != want || held != (want == "review") {
			t.Errorf("%s: the rest is %s, held %t", body, got, held)
		}
	}
}

func TestMoneyInDoubtNeedsAPerson(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	for _, c := range []struct {
		how, body, amount string
		held              bool
	}{
		{"remote", reportOf("1.50"), "3.50", false},
		{"by hand", reportOf("1.50"), "3.50", false},
		{"remote", reportOf("2.50"), "1.00", false},
		{"remote", reportOf("2.50"), "2.50", false}, // the sum covers our part, and puts nothing in doubt
		{"remote", `{"id":1,"gone":"cancelled"}`, "0.01", true},
	} {
		r := newPartShop(t, c.how)
		r.deliver(c.body)
		r.update(func(tx *outbox.Tx) error {
			_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "shop/1", ID: "b", Amount: c.amount})
			return err
		})
		held := r.holdsNewest()
		r.update(func(tx *outbox.Tx) error {
			_, err := shop.Operator(tx).Act(3, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true})
			return err
		})
		if still := r.holdsNewest(); held != c.held || still {
			t.Errorf("%+v: held %t, and after a person's word %t", c, held, still)
		}
	}
}
