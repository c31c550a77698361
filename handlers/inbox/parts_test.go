package inbox

import (
	"fmt"
	"testing"

	"comanda/store"
)

// An order of 5.00 has a part that has gone out and, if money is left, one of 1.00 that has not.
func TestPartsAndTheShopsRefunds(t *testing.T) {
	total := func(back string) string { return `{"id":1,"payment":"p","given_back":"` + back + `",` + line + `}` }
	echo := func(amount string) string {
		return `{"news":{"payment":"p","refund":"re","key":"ours","state":"succeeded","amount":"` + amount + `","currency":"USD"}}`
	}
	const refunded = `{"id":1,"gone":"refunded"}`
	for name, c := range map[string]struct {
		sent   string
		bodies []string
		want   string
	}{
		"our own, as a sum":     {"2", []string{total("2.00")}, "left 2.00, 0 stopped"},
		"our own, as news":      {"2", []string{echo("2")}, "left 2.00, 0 stopped"},
		"ours is all of it":     {"5", []string{echo("5"), refunded}, "left 0.00, 0 stopped"},
		"the shop's, then both": {"2", []string{total("1.00"), total("3.00")}, "left 1.00, 1 stopped"},
		"the same amount":       {"2", []string{refundOfP("x", "succeeded", "2"), echo("2")}, "left 0.00, 1 stopped"},
		"no room for a retry":   {"2", []string{total("4.50")}, "left 0.00, 1 stopped, no retry"},
		"the shop's is all":     {"2", []string{refunded}, "left 0.00, 2 stopped, no retry"},
	} {
		r := newShop(t, shopSource(t))
		r.deliver(total("0"))
		var unsent store.PartResult
		r.update(func(tx *store.Tx) error {
			first, err := tx.GiveBack(store.NewPart{OrderID: "shop/1", ID: "a", Amount: c.sent})
			if err == nil {
				_, err = tx.Remember(first.Part.TicketID, store.LedgerPartRefund, "remote")
			}
			if err == nil && first.GivenBack.AnyLeft() {
				unsent, err = tx.GiveBack(store.NewPart{OrderID: "shop/1", ID: "b", Amount: "1"})
			}
			return err
		})
		r.exec(`UPDATE outbox SET wire_key = 'ours' WHERE status = 'done'`)
		for _, body := range c.bodies {
			r.deliver(body)
		}
		stopped := r.count(`SELECT count(*) FROM outbox WHERE status IN ('dead', 'review')`)
		r.update(func(tx *store.Tx) error {
			back, err := tx.GivenBackOf("shop/1")
			got := fmt.Sprintf("left %s, %d stopped", back.Left, stopped)
			if _, refused := tx.MayAct(unsent.Part.TicketID, store.TicketAct{Do: store.ActRetry, SendAgain: true}); stopped > 0 && refused != nil {
				got += ", no retry"
			}
			if got != c.want {
				t.Errorf("%s: %s, want %s", name, got, c.want)
			}
			return err
		})
	}
}
