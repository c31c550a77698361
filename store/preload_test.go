package store

import (
	"testing"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// twoRefunds gives back 300 of the order O, and of a further order Q with the given payment.
func (c *counter) twoRefunds(paymentOfQ string) (tickets []outbox.Ticket) {
	c.order("Q", paymentOfQ, "A")
	c.do(func(tx *outbox.Tx) error {
		tickets = nil
		for _, order := range []string{"O", "Q"} {
			if _, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: order, ID: "a", Amount: "300"}); err != nil {
				return err
			}
			t, _, err := outbox.TicketByKey(tx, outbox.Key(outbox.LedgerPartRefund, order, "a"))
			if err != nil {
				return err
			}
			tickets = append(tickets, t)
		}
		return nil
	})
	return tickets
}

// The first gate reads both books. The second must still see what has been written since.
func TestPreloadedBookFollowsChanges(t *testing.T) {
	for name, change := range map[string]func(*outbox.Tx) error{
		"a remark on its order": func(tx *outbox.Tx) error {
			return shop.In(tx).Remark("Q", book.Remark{Says: book.Ask, Word: string(book.AskCorrected)})
		},
		"a movement of another order with its payment": func(tx *outbox.Tx) error {
			seq, err := outbox.SQL(tx).Seq()
			if err != nil {
				return err
			}
			return shop.StoreMovements(shop.In(tx), []book.Movement{{Seq: seq, OrderID: "O", Payment: "ch_1", Kind: book.Refunded, Teller: book.Gateway,
				Way: book.ByGateway, State: book.Done, Amount: "900.00", Currency: "MXN", GatewayID: "re_1"}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCounter(t, "A")
			tickets := c.twoRefunds("ch_1")
			var before, after outbox.Reason
			c.do(func(tx *outbox.Tx) error {
				return shop.In(tx).Preload(tickets, func() (err error) {
					before, err = shop.In(tx).AskGate(tickets[0])
					if err != nil {
						return err
					}
					if err := change(tx); err != nil {
						return err
					}
					after, err = shop.In(tx).AskGate(tickets[1])
					return err
				})
			})
			if before != (outbox.Reason{}) || after.Cause.Code != outbox.CauseQuestion {
				t.Errorf("the gate says %q before the change, and %q after it", before.Detail, after.Detail)
			}
		})
	}
}

func TestPreloadedBookIsHandedOutOnce(t *testing.T) {
	c := newCounter(t, "A")
	tickets := c.twoRefunds("ch_2")
	var why outbox.Reason
	c.do(func(tx *outbox.Tx) error {
		return shop.In(tx).Preload(tickets, func() (err error) {
			if _, err := shop.In(tx).AskGate(tickets[0]); err != nil {
				return err
			}
			if _, err := execIn(tx, `UPDATE returns SET state = 'undone' WHERE order_id = 'O'`); err != nil {
				return err
			}
			why, err = shop.In(tx).AskGate(tickets[0])
			return err
		})
	})
	if why == (outbox.Reason{}) {
		t.Error("the gate lets an undone return go")
	}
}

// A refund of all that was paid leaves nothing for the other order of its payment, under whichever name that knows it.
func TestDoneRefundsReachOtherOrdersOfTheirPayments(t *testing.T) {
	for name, paymentOfQ := range map[string]string{"the same name": "ch_1", "another name": "pi_1"} {
		t.Run(name, func(t *testing.T) {
			c := newCounter(t, "A")
			c.do(func(tx *outbox.Tx) error {
				return shop.In(tx).Book("O", "shop", book.Report{Payments: []string{"ch_1", "pi_1"}})
			})
			tickets := c.twoRefunds(paymentOfQ)
			c.part("b", "700")
			c.settle(tickets[0].Key, "remote")
			c.settle(outbox.Key(outbox.LedgerPartRefund, "O", "b"), "remote")
			wantNumber(t, c.db, 1, `SELECT count(*) FROM outbox WHERE idempotency_key = 'part_refund:Q:a' AND status = 'review'`)
		})
	}
}
