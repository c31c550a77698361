package store

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/retain"
	"comanda/store/shop"
	"comanda/store/views"
)

// mailed adds a ticket of another program with a frozen request. Its key is "mail:" and the subject.
func mailed(t *testing.T, db *DB, subject, payload string) {
	update(t, db, func(tx *outbox.Tx) error {
		ticket, _, err := shop.Operator(tx).AddTicket(outbox.NewTicket{AggregateID: subject, EffectType: "mail", Key: "mail:" + subject, Payload: payload}, "ana")
		if err == nil {
			_, err = execIn(tx, `UPDATE outbox SET wire_key = idempotency_key, wire_body = $2, wire_head = '{"method":"POST","for":"x"}' WHERE id = $1`, ticket.ID, []byte(payload))
		}
		return err
	})
}

func finishAll(t *testing.T, db *DB) {
	update(t, db, func(tx *outbox.Tx) error {
		_, err := execIn(tx, `UPDATE outbox SET status = 'discarded', processed_at = 1 WHERE status = 'pending'`)
		return err
	})
}

func fileHoldsNo(t *testing.T, db *DB, words ...string) {
	t.Helper()
	for _, suffix := range []string{"", "-wal"} {
		held, _ := os.ReadFile(db.Path() + suffix) // there is none on PostgreSQL
		for _, word := range words {
			if bytes.Contains(held, []byte(word)) {
				t.Errorf("the file%s holds %s", suffix, word)
			}
		}
	}
}

func sealUnlessPending(s views.Story) ([]byte, string) {
	if slices.ContainsFunc(s.Tickets, func(t outbox.Ticket) bool { return t.Status == "pending" }) {
		return nil, "pending"
	}
	return make([]byte, 32), ""
}

func TestForgetClearsTicketsThatNameTheCustomer(t *testing.T) {
	s := newTill(t)
	s.sell(pesos("1", "C-GONE", "5.00"))
	c := claim(t, s.db, outbox.ClaimRequest{Limit: 5})
	settleAll(t, s.db, c, c.Tickets...)
	mailed(t, s.db, "1", `{"to":"first@x.example"}`)
	finishAll(t, s.db)
	mailed(t, s.db, "S-1", `{"customer":{"id":"C-GONE"},"text":"second@x.example"}`)
	mailed(t, s.db, "C-GONE", `{"text":"third@x.example"}`)
	mailed(t, s.db, "S-2", `{"customer_id":"C-GONE-2","sku":"C-GONE","to":"stays@x.example"}`)
	if _, err := s.db.Retention.Erase(t.Context(), "C-GONE", "ana", sealUnlessPending); !errors.Is(err, retain.ErrStillOpen) {
		t.Fatalf("beside a pending ticket: %v", err)
	}
	update(t, s.db, func(tx *outbox.Tx) error {
		_, err := execIn(tx, `INSERT INTO attempts (ticket_id, claim_token, begun_at, detail, cause, cause_args)
			SELECT id, 't', 1, 'no third@', 'answered', '{"answer":"no third@"}' FROM outbox WHERE idempotency_key = 'mail:C-GONE'`)
		return err
	})
	finishAll(t, s.db)
	e, err := s.db.Retention.Erase(t.Context(), "C-GONE", "ana", sealUnlessPending)
	if err != nil || e.ForgetReport != (retain.ForgetReport{Orders: 1, Tickets: 2}) || e.Remnants[0].Kind != "key" {
		t.Errorf("erased: %+v (%v)", e, err)
	}
	wantNumber(t, s.db, 1, `SELECT count(*) FROM outbox WHERE payload LIKE '%x.example%' OR wire_body IS NOT NULL`)
	if r, err := s.db.Retention.Forget(t.Context(), "C-GONE", "ana", sealUnlessPending); err != nil || r != (retain.ForgetReport{}) {
		t.Errorf("once more: %+v (%v)", r, err)
	}
	fileHoldsNo(t, s.db, "first@", "second@", "third@")
}

func TestForgetKeepsAnotherCustomersTicketOfAnOrder(t *testing.T) {
	s := newTill(t)
	s.sell(pesos("1", "C-GONE", "5.00"))
	c := claim(t, s.db, outbox.ClaimRequest{Limit: 5})
	settleAll(t, s.db, c, c.Tickets...)
	mailed(t, s.db, "1", `{"customer":7,"to":"stays@x.example"}`)
	finishAll(t, s.db)
	e, err := s.db.Retention.Erase(t.Context(), "C-GONE", "ana", sealUnlessPending)
	if err != nil || e.Orders != 1 || len(e.Kept) != 1 {
		t.Errorf("erased: %+v (%v)", e, err)
	}
	wantNumber(t, s.db, 1, `SELECT count(*) FROM outbox WHERE payload LIKE '%stays@%' AND wire_body IS NOT NULL`)
}

func TestForgetFindsAGuestByEmail(t *testing.T) {
	db := openNew(t)
	for n, c := range []struct{ sale, body, buyer string }{
		{`{"customer_id":"shop/guest-0","guest":true}`, `{"email":"ANA\u0040x.example"}`, ``},
		{`{"customer_id":"shop/guest-1","guest":true}`, `{}`, `{"email":"ana@x.example"}`},
		{`{"customer_id":"shop/7"}`, `a=1&email=ana%40x.example&b=2`, ``},
		{`{"customer_id":"shop/guest-3","guest":true}`, `["susana@x.example","ana@x.example.mx"]`, ``},
		{`{"customer_id":"shop/guest-4","guest":true}`, `{"payee":{"email":"ana@x.example"}}`, ``},
	} {
		update(t, db, func(tx *outbox.Tx) error {
			id := fmt.Sprint("shop/", n)
			_, err := shop.In(tx).KeepDelivery(shop.Delivery{Source: "shop", CameBy: shop.ByWebhook, Headers: shop.JSON(`{}`), Body: []byte(c.body), Digest: bytes.Repeat([]byte{byte(n)}, 32)})
			if err == nil {
				_, err = shop.In(tx).SettleDelivery(shop.Delivery{ID: int64(n + 1), State: shop.DeliveryKnown, OrderID: id})
			}
			return errors.Join(err, shop.In(tx).NoteDetails(id, shop.Details{Source: "shop", Sale: c.sale, Buyer: c.buyer}),
				shop.In(tx).PutSale(shop.Sale{OrderID: id, Source: "shop", CameBy: shop.ByWebhook, State: shop.SaleClosed, Sale: shop.JSON(c.sale)}))
		})
	}
	mailed(t, db, "S-1", `{"customer_id":"shop/guest-1"}`)
	mailed(t, db, "S-2", `{"to":"Ana <ana@x.example>"}`)
	finishAll(t, db)
	e, err := db.Retention.Erase(t.Context(), "ana@x.example", "ana", sealUnlessPending)
	if err != nil || e.ForgetReport != (retain.ForgetReport{Orders: 3, Tickets: 2}) || e.Remnants[0].Where != "shop/7" {
		t.Errorf("erased: %+v (%v)", e, err)
	}
	wantNumber(t, db, 2, `SELECT count(*) FROM delivery_bodies`)
	wantNumber(t, db, 2, `SELECT count(*) FROM handover_details WHERE order_id IN ('shop/1', 'shop/3', 'shop/4')`)
}

// childForget forgets a customer. With a second argument it stops for good before it clears the last of three orders.
func childForget(args []string, in *bufio.Scanner, out io.Writer) error {
	db, err := Open(context.Background(), args[0], db.Options{})
	if err != nil {
		return err
	}
	seals := 0
	_, err = db.Retention.Forget(context.Background(), "C-GONE", "ana", func(s views.Story) ([]byte, string) {
		seals++
		if len(args) > 1 && seals > 3 {
			time.Sleep(5 * time.Millisecond) // longer than a batch, so that each order has its own
			if seals == 6 {
				fmt.Fprintln(out, "stopped")
				in.Scan()
			}
		}
		return sealUnlessPending(s)
	})
	return err
}

func TestForgetIsFinishedAfterAKill(t *testing.T) {
	pgtest.FileOnly(t, "the -wal")
	testrun.Slow(t, "starts processes")
	for when, left := range map[string]int{"among the orders": 1, "before the bytes are overwritten": 0} {
		t.Run(when, func(t *testing.T) {
			s := newTill(t)
			for _, id := range []string{"1", "2", "3"} {
				s.sell(pesos(id, "C-GONE", "5.00"))
			}
			finishAll(t, s.db)
			if left > 0 {
				child := outboxtest.Spawn(t, "forget", s.db.Path(), "stop")
				child.Hear()
				child.Kill()
			} else {
				reader := filetest.Client(t, s.db.Path())
				filetest.Exec(t, reader, `BEGIN; SELECT count(*) FROM orders`) // the child can't empty the -wal
				child := outboxtest.Spawn(t, "forget", s.db.Path())
				for done, began := false, time.Now(); !done && time.Since(began) < time.Minute; time.Sleep(10 * time.Millisecond) {
					done = view(t, s.db, func(tx *outbox.Tx) (bool, error) {
						return findIn(tx, `SELECT 1 FROM operator_log WHERE action = 'customer forgotten'`, nil, new(int))
					})
				}
				child.Kill()
				filetest.Exec(t, reader, `ROLLBACK`)
			}
			for _, run := range []struct {
				id   string
				want retain.ForgetReport
			}{{"C-NEVER", retain.ForgetReport{}}, {"C-GONE", retain.ForgetReport{Orders: left, Resumed: true}}, {"C-GONE", retain.ForgetReport{}}} {
				if r, err := s.db.Retention.Forget(t.Context(), run.id, "ana", sealUnlessPending); err != nil || r != run.want {
					t.Errorf("%s: %+v (%v), want %+v", run.id, r, err, run.want)
				}
			}
			fileHoldsNo(t, s.db, "C-GONE")
		})
	}
}

func TestErasedTicketIsNotResent(t *testing.T) {
	s := newTill(t)
	s.sell(pesos("gone", "C-GONE", "5.00"))
	s.sell(pesos("stays", "C-STAYS", "5.00"))
	refunds := claim(t, s.db, outbox.ClaimRequest{Limit: 5})
	settleAll(t, s.db, refunds, refunds.Tickets...)
	cases := []struct {
		key, aggregate, payload string
		isErased                bool
	}{
		{"of the order", "gone", `{"to":"a@x.example"}`, true},
		{"by its payload", "S-1", `{"customer_id":"C-GONE","amount":5}`, true},
		{"by its aggregate", "C-GONE", `["a@x.example"]`, true},
		{"under another's order", "stays", `{"order_id":"stays","customer":{"id":"C-GONE"}}`, true},
		{"by an earlier release", "S-2", `{"customer":"C-GONE","amount":5}`, true},
		{"beside an erased one", "S-1", `{"text":"hello"}`, false},
		{"of another customer", "S-1", `{"customer_id":"C-STAYS"}`, false},
		{"of a sealed order", "stays", `{"order_id":"stays"}`, false},
		{"empty", "S-3", `{}`, false},
	}
	ids := map[string]int64{}
	update(t, s.db, func(tx *outbox.Tx) error {
		for _, c := range cases {
			ticket, _, err := shop.Operator(tx).AddTicket(outbox.NewTicket{AggregateID: c.aggregate, EffectType: "mail", Key: c.key, Payload: c.payload}, "ana")
			if err != nil {
				return err
			}
			ids[c.key] = ticket.ID
		}
		_, err := execIn(tx, `UPDATE outbox SET status = 'done', processed_at = 1 WHERE status = 'pending'`)
		return err
	})
	_, err := s.db.Retention.Erase(t.Context(), "C-GONE", "ana", sealUnlessPending)
	noError(t, err)
	update(t, s.db, func(tx *outbox.Tx) error {
		_, err := execIn(tx, `UPDATE outbox SET payload = '{"amount":5}' WHERE idempotency_key = 'by an earlier release'`)
		return err
	})
	for _, c := range cases {
		err := s.db.Update(t.Context(), func(tx *outbox.Tx) error {
			_, err := shop.Operator(tx).Act(ids[c.key], operator.TicketAction{Do: outbox.ActResend, SendAgain: true, Who: "ana"})
			return err
		})
		conflict, isRefused := errors.AsType[*outbox.Conflict](err)
		if (err != nil) != c.isErased || (isRefused && conflict.Refusal != "erased") {
			t.Errorf("the resend of the ticket %q: %v", c.key, err)
		}
	}
}
