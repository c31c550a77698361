package receipt

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
	"comanda/store/views"
)

// partedOrder is an order of 100.00 with 3 each of A and B, and the test's own books of the effects that went out.
type partedOrder struct {
	*rand.Rand
	db      *store.DB
	t       *testing.T
	id      string
	cents   int
	out     map[string]int
	givenUp bool
}

var ledgerOf = map[string]string{outbox.TicketIssueRefund: outbox.LedgerRefund, outbox.TicketPartRefund: outbox.LedgerPartRefund,
	outbox.TicketInventorySync: outbox.LedgerInventory, outbox.TicketInventoryRelease: outbox.LedgerRelease}

func (o *partedOrder) do(fn func(*outbox.Tx) error) {
	o.t.Helper()
	err := o.db.Update(o.t.Context(), fn)
	if err != nil && !errors.As(err, new(*shop.PartRefusal)) && !errors.Is(err, outbox.ErrNotFound) {
		o.t.Fatalf("%s: %v", o.id, err)
	}
}

func (o *partedOrder) sell(tx *outbox.Tx) error {
	d := shop.Decision{Event: shop.Event{EventID: o.id, OrderID: o.id, Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
		Order: &shop.Order{OrderID: o.id, EventID: o.id, CustomerID: "C", Amount: "100.00", Currency: "MXN", CreditOK: true, Decision: "inventory",
			LineItems: shop.JSON(`[{"sku":"A","quantity":3},{"sku":"B","quantity":3}]`)}}
	for _, sku := range []string{"A", "B"} {
		d.Tickets = append(d.Tickets, outbox.NewTicket{AggregateID: o.id, EffectType: outbox.TicketInventorySync, Payload: `{"sku":"` + sku + `","quantity":3}`, Key: outbox.Key("inventory", o.id, sku)})
	}
	_, err := shop.In(tx).Record(d)
	return err
}

func (o *partedOrder) step(tx *outbox.Tx) (err error) {
	switch id := fmt.Sprint("r:", o.IntN(6)); o.IntN(8) {
	case 0, 1, 2:
		_, err = shop.In(tx).GiveBack(shop.NewPart{OrderID: o.id, ID: id, Amount: []string{"50", "50", "33.34", "0.01", "100"}[o.IntN(5)], Restock: o.IntN(4) > 0,
			Lines: []shop.PartLine{{SKU: string("AB"[o.IntN(2)]), Quantity: json.Number(fmt.Sprint(1 + o.IntN(3)))}}})
	case 3:
		_, err = shop.In(tx).UndoPart(o.id, id, "test")
	case 4:
		err = o.act(tx, []string{outbox.ActRetry, outbox.ActDiscard, outbox.ActUndo}[o.IntN(3)])
	default:
		err = o.carry(tx, 4)
	}
	return err
}

// act tries an operator's act on every part.
func (o *partedOrder) act(tx *outbox.Tx, do string) error {
	s, err := views.In(tx).Story(o.id)
	for _, t := range s.Tickets {
		if t.EffectType != outbox.TicketPartRefund {
			continue
		}
		if _, err := shop.Operator(tx).Act(t.ID, operator.TicketAction{Do: do, Seen: t.Version()}); err == nil {
			o.givenUp = o.givenUp || (do == outbox.ActDiscard && s.Order.Compensating)
		} else if !errors.As(err, new(*outbox.Conflict)) {
			return err
		}
	}
	return err
}

// carry has each pending ticket succeed with a chance of one in odds. Others are rejected or left.
func (o *partedOrder) carry(tx *outbox.Tx, odds int) error {
	c, err := tx.Claim(outbox.ClaimRequest{Limit: 100, Lease: time.Hour, Holder: "test"})
	for _, t := range c.Tickets {
		switch luck := o.IntN(odds); {
		case err != nil:
		case luck == 0:
			o.book(t)
			_, err = tx.SettleLocal(c.Token, []outbox.Ticket{t}, ledgerOf[t.EffectType])
		case luck == 1 && (t.EffectType == outbox.TicketPartRefund || t.Key == outbox.Key("inventory", o.id, "B")):
			_, err = shop.In(tx).MarkLineDeadFor(c.Token, t.ID, outbox.Plainly("rejected"))
		default:
			_, err = tx.Release(c.Token, []int64{t.ID})
		}
	}
	return err
}

func (o *partedOrder) book(t outbox.Ticket) {
	var p struct {
		Amount   json.Number
		SKU      string
		Quantity int
	}
	err := json.Unmarshal([]byte(t.Payload), &p)
	cents, _ := strconv.Atoi(strings.Replace(p.Amount.String(), ".", "", 1))
	if t.EffectType == outbox.TicketInventoryRelease {
		p.Quantity = -p.Quantity
	}
	o.cents, o.out[p.SKU] = o.cents+cents, o.out[p.SKU]+p.Quantity
	if err != nil || o.cents > 10000 || o.out[p.SKU] < 0 || cents+p.Quantity == 0 {
		o.t.Errorf("%s %s: %d cents back, %v out; %v", t.Key, t.Payload, o.cents, o.out, err)
	}
}

func (o *partedOrder) check(tx *outbox.Tx) error {
	s, err := views.In(tx).Story(o.id)
	if err != nil || s.Back == nil {
		return err
	}
	summary, _, err := views.In(tx).Summary(o.id)
	_, open := Seal(s)
	paidOut := fmt.Sprintf("%d.%02d", o.cents/100, o.cents%100)
	wrong := open != "" || (s.Order.Compensating && o.out["A"]+o.out["B"] != 0)
	if wrong || (!o.givenUp && (s.Back.Total != paidOut || summary.Returned() != paidOut || (s.Order.Compensating && o.cents != 10000))) {
		o.t.Errorf("%s: %s paid out, %s counted, %s shown, %v out: %s", o.id, paidOut, s.Back.Total, summary.Returned(), o.out, Judge(s).Text)
	}
	return err
}

// Whatever is asked, undone, rejected, retried or pruned, no more money and stock come back than went out, and exactly
// all of it for an order that is taken back. An order's number is its seed.
func TestPartsNeverExceedTheOrder(t *testing.T) { partedOrders(t, 0, 8) }

func TestPartsNeverExceedManyOrders(t *testing.T) {
	testrun.Long(t, "200 seeds")
	partedOrders(t, 8, 200)
}

func partedOrders(t *testing.T, from, to uint64) {
	db, err := store.Open(t.Context(), storetest.Path(t), db.Options{Synchronous: "OFF"})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var all []*partedOrder
	for seed := from; seed < to; seed++ {
		all = append(all, &partedOrder{Rand: rand.New(rand.NewPCG(seed, 0)), db: db, t: t, id: fmt.Sprint("O:", seed), out: map[string]int{}})
	}
	for round, steps := range []int{14, 4, 0} {
		for _, o := range all {
			if round == 0 {
				o.do(o.sell)
			}
			for range steps {
				o.do(o.step)
			}
			o.do(func(tx *outbox.Tx) error {
				return errors.Join(o.act(tx, outbox.ActRetry), o.carry(tx, 1), o.carry(tx, 1), o.check(tx))
			})
		}
		for _, query := range doctor.Invariants() {
			if a, err := db.Query(t.Context(), query); err != nil || len(a.Rows) > 0 {
				t.Fatalf("%s: %v, %v", query, a.Rows, err)
			}
		}
		for _, c := range db.Doctor.CheckBook(t.Context()) {
			if c.Level != doctor.LevelOK {
				t.Fatalf("%+v", c)
			}
		}
		if _, err := db.Retention.Prune(t.Context(), retain.Pruning{Seal: Seal}); err != nil {
			t.Fatal(err)
		}
	}
}
