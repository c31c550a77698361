package store

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/retain"
	"comanda/store/shop"
	"comanda/store/shop/shoptest"
)

// The scenes are in package app. This is their SQL, on either database.
func TestHandoverInTheStore(t *testing.T) {
	db := newLineShop(t).db
	tell := func(tx *outbox.Tx, at int64, street string) error {
		return shop.In(tx).NoteDetails("H", shop.Details{Source: "shop", At: at, Sale: `{"line_items":[]}`, Buyer: `{"street":"` + street + `"}`})
	}
	update(t, db, func(tx *outbox.Tx) error {
		if _, err := shop.In(tx).SetRules([]shop.Rule{{On: "order.accepted", Ticket: "note"}, {On: "order.changed", Ticket: "note"}}, "test"); err != nil {
			return err
		}
		if _, err := shop.In(tx).Record(shoptest.DecisionOf(shoptest.Pesos("H", "C", "5.00"), "A")); err != nil {
			return err
		}
		if err := tell(tx, 1, "Tinoco"); err != nil {
			return err
		}
		return outbox.MakeOneReal(tx, outbox.TargetAddress{Name: "note", URL: gate}, "test")
	})
	update(t, db, func(tx *outbox.Tx) error { return tell(tx, 2, "Porfirio") })

	dropped := func() (n int) {
		update(t, db, func(tx *outbox.Tx) (err error) {
			n, err = retain.In(tx).DropAddresses("shop", tx.Now()+1, 10)
			return err
		})
		return n
	}
	for _, moment := range []string{"order.accepted", "order.changed"} {
		if dropped() != 0 {
			t.Fatal("the address of an open ticket was dropped")
		}
		c := outboxtest.Claim(t, db, outbox.ClaimRequest{Limit: 9, Lease: time.Minute, Holder: "h", Scope: outbox.RealTarget("note", gate), TargetOf: map[string]string{"note": "note"}})
		if len(c.Tickets) != 1 || !strings.Contains(c.Tickets[0].Key, moment) {
			t.Fatalf("claimed %+v, want %s alone", c.Tickets, moment)
		}
		update(t, db, func(tx *outbox.Tx) error {
			o, err := tx.Outgoing(c.Tickets[0].ID, "note")
			for _, body := range []string{o.Payload, "the frozen one counts"} {
				var begun outbox.Begun
				if err == nil {
					begun, err = tx.BeginAttempt(outbox.Begin{Ticket: c.Tickets[0].ID, Token: c.Token, Kind: "send", Target: "note", Address: gate, Request: outbox.Request{Key: moment, Body: []byte(body)}})
				}
				if err == nil && !strings.HasPrefix(string(begun.Request.Body), `{"street":"Porfirio","`) {
					t.Errorf("the letter is %s", begun.Request.Body)
				}
			}
			if err == nil {
				_, err = outboxtest.Settle(tx, c.Token, c.Tickets[0])
			}
			return err
		})
	}
	const kept = `SELECT (SELECT count(*) FROM private_letters) + (SELECT count(*) FROM handover_details) + (SELECT count(wire_body) FROM outbox)`
	outboxtest.WantNumber(t, db, 3, kept)
	if n := dropped(); n != 1 {
		t.Errorf("%d addresses were dropped", n)
	}
	outboxtest.WantNumber(t, db, 0, kept+` + (SELECT count(*) FROM turns)`)
}

func TestUndoneDiscardOfAHandoverKeepsItsTurn(t *testing.T) {
	db := newLineShop(t).db
	for at, street := range []string{"Tinoco", "Porfirio", "Juárez"} {
		update(t, db, func(tx *outbox.Tx) (err error) {
			if at == 0 {
				_, _ = shop.In(tx).SetRules([]shop.Rule{{On: "order.accepted", Ticket: "note"}, {On: "order.changed", Ticket: "note"}}, "test")
				_, err = shop.In(tx).Record(shoptest.DecisionOf(shoptest.Pesos("H", "C", "5.00"), "A"))
			}
			return cmp.Or(err, shop.In(tx).NoteDetails("H", shop.Details{Source: "shop", At: int64(at + 1), Sale: `{"line_items":[]}`, Buyer: `{"street":"` + street + `"}`}))
		})
	}
	second := number(t, db, `SELECT min(id) + 1 FROM outbox WHERE effect_type = 'note'`)
	update(t, db, func(tx *outbox.Tx) error {
		was, err := shop.Operator(tx).Act(second, operator.TicketAction{Do: outbox.ActDiscard})
		if err == nil {
			_, err = shop.Operator(tx).Act(second, operator.TicketAction{Do: outbox.ActUndo, Seen: was.Version()})
		}
		return err
	})
	outboxtest.WantNumber(t, db, 2, `SELECT count(*) FROM turns WHERE ticket_id = after_id + 1 AND $1 IN (ticket_id, after_id)`, second)
}
