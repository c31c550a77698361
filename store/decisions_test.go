package store

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

func TestRecordIsReadBack(t *testing.T) {
	db := openNew(t)
	want := decision("1")
	update(t, db, func(tx *outbox.Tx) error {
		n, err := shop.In(tx).Record(want)
		if n != 1 {
			t.Errorf("%d tickets were new", n)
		}
		return err
	})
	err := db.View(t.Context(), func(tx *outbox.Tx) error {
		e, found, err := shop.In(tx).Event("EVT-1")
		if err != nil || !found || !bytes.Equal(e.Body, want.Event.Body) || string(e.Differs) != "[]" {
			t.Errorf("the event is %+v, %t, %v", e, found, err)
		}
		o, found, err := shop.In(tx).Order("ORD-1")
		if diff := cmp.Diff(*want.Order, o, cmpopts.IgnoreFields(shop.Order{}, "DecidedAt", "Seq")); err != nil || !found || diff != "" {
			t.Errorf("the order: %t, %v (-want +got):\n%s", found, err, diff)
		}
		for _, id := range []string{"evt-1", "EVT-1 ", "", "EVT-1\x00"} { // byte for byte
			if _, found, err := shop.In(tx).Event(id); found || err != nil {
				t.Errorf("event %q: %t, %v", id, found, err)
			}
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	wantNumber(t, db, 3, `SELECT count(DISTINCT seq) FROM (SELECT seq FROM events UNION ALL SELECT seq FROM orders UNION ALL SELECT seq FROM outbox) AS taken`)
	wantNumber(t, db, 3, `SELECT value FROM sequence`)
}

// An event is recorded whole or not at all, whatever part of it fails.
func TestRecordAllOrNothing(t *testing.T) {
	spoil := map[string]func(*shop.Decision){
		"the event":       func(d *shop.Decision) { d.Event.Digest = []byte{1} },
		"the order":       func(d *shop.Decision) { d.Order.CreditOK = true },
		"the last ticket": func(d *shop.Decision) { d.Tickets = append(d.Tickets, outbox.NewTicket{Key: "k"}) },
	}
	for name, f := range spoil {
		t.Run(name, func(t *testing.T) {
			db := openNew(t)
			d := decision("1")
			f(&d)
			if err := db.Update(t.Context(), func(tx *outbox.Tx) error { _, err := shop.In(tx).Record(d); return err }); err == nil {
				t.Errorf("%s: was recorded", name)
			}
			wantNumber(t, db, 0, `SELECT (SELECT count(*) FROM events) + (SELECT count(*) FROM orders) + (SELECT count(*) FROM outbox) + (SELECT value FROM sequence)`)
		})
	}
}

// A stored row is never overwritten: a second event or order of the same id is an error for a caller that did not look,
// and a second ticket of one key is left out.
func TestWhatStandsStays(t *testing.T) {
	db := openNew(t)
	update(t, db, func(tx *outbox.Tx) error { return accept(tx, "1") })
	before := dump(t, db)
	update(t, db, func(tx *outbox.Tx) error { return accept(tx, "1") })
	other := decision("1")
	other.Event.Body, other.Order.Amount = shop.Text("other"), "1.00"
	for name, d := range map[string]shop.Decision{
		"event": other,
		"order": {Event: shop.Event{EventID: "EVT-2", OrderID: "ORD-1", Body: shop.Text("b"), Digest: make([]byte, 32), Outcome: "decided"}, Order: other.Order},
	} {
		err := db.Update(t.Context(), func(tx *outbox.Tx) error { _, err := shop.In(tx).Record(d); return err })
		if err == nil || !strings.Contains(err.Error(), name) || !strings.Contains(err.Error(), "is there already") {
			t.Errorf("a second %s: %v", name, err)
		}
	}
	update(t, db, func(tx *outbox.Tx) error {
		if added, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "X", EffectType: "x", Payload: "x", Key: "refund:ORD-1"}); added > 0 || err != nil {
			return fmt.Errorf("a second ticket of one key: %d, %w", added, err)
		}
		return nil
	})
	if after := dump(t, db); after != before {
		t.Errorf("what stood became\n%s\ninstead of\n%s", after, before)
	}
}

func TestCreditBook(t *testing.T) {
	db := openNew(t)
	update(t, db, func(tx *outbox.Tx) error {
		return errors.Join(credit("b")(tx), credit("a")(tx), shop.In(tx).SetCredit(shop.Credit{CustomerID: "a", Currency: "JPY", Limit: "5"}, "tester"),
			shop.In(tx).SetCredit(shop.Credit{CustomerID: "a", Currency: "MXN", Limit: "9007199254740993.10"}, "tester"))
	})
	err := db.View(t.Context(), func(tx *outbox.Tx) error {
		if limit, ok, err := shop.In(tx).CreditLimit("a", "MXN"); limit != "9007199254740993.10" || !ok || err != nil {
			t.Errorf("the limit is %q, %t, %v", limit, ok, err)
		}
		if _, ok, err := shop.In(tx).CreditLimit("A", "MXN"); ok || err != nil {
			t.Errorf("a stranger has credit: %t, %v", ok, err)
		}
		var got []string
		for customer, currency := "", ""; ; {
			page, err := shop.In(tx).Credits(customer, currency, "", 2)
			if err != nil || len(page) == 0 {
				break
			}
			for _, c := range page {
				got = append(got, c.CustomerID+c.Currency)
				customer, currency = c.CustomerID, c.Currency
			}
		}
		if fmt.Sprint(got) != "[aJPY aMXN bMXN]" {
			t.Errorf("the book's pages are %v", got)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	wantNumber(t, db, 4, `SELECT count(*) FROM operator_log WHERE who = 'tester' AND action = 'credit set'`)
}

func TestRefusedBodiesAreBounded(t *testing.T) {
	testrun.Slow(t, "many rows")
	db := openNew(t)
	update(t, db, func(tx *outbox.Tx) error {
		for i := range shop.RefusedKept + 10 {
			if err := shop.In(tx).KeepRefused(shop.Refused{Problem: "bad-json", Detail: fmt.Sprint(i), Body: bytes.Repeat([]byte{'x'}, i*5)}); err != nil {
				return err
			}
		}
		return shop.In(tx).KeepRefused(shop.Refused{Problem: "unsigned", EventID: "E"}) // without a body
	})
	wantNumber(t, db, shop.RefusedKept, `SELECT count(*) FROM refused_bodies`)
	wantNumber(t, db, shop.RefusedBytes, `SELECT max(length(body)) FROM refused_bodies`)
	wantNumber(t, db, (shop.RefusedKept+9)*5, `SELECT max(body_bytes) FROM refused_bodies`)
	wantNumber(t, db, 1, `SELECT count(*) FROM refused_bodies WHERE event_id = 'E' AND body_bytes = 0`)
	wantNumber(t, db, 11, `SELECT min(CAST(detail AS BIGINT)) FROM refused_bodies WHERE event_id IS NULL`)
}

// The timeline of an order runs by the one sequence, even when the clock goes backwards.
func TestStoryRunsBySequence(t *testing.T) {
	now := int64(2_000_000_000_000)
	db := open(t, migratedPath(t), db.Options{Now: func() time.Time { now -= 3_600_000; return time.UnixMilli(now) }})
	update(t, db, func(tx *outbox.Tx) error { return accept(tx, "1") })
	c := claim(t, db, outbox.ClaimRequest{})
	update(t, db, func(tx *outbox.Tx) error {
		_, err := tx.RetryFor(c.Token, c.Tickets[0].ID, 0, outbox.Plainly("later"))
		return err
	})
	now += 100 * 3_600_000 // it is due again
	c = claim(t, db, outbox.ClaimRequest{})
	wantEnds(t, "settled", settleAll(t, db, c, c.Tickets...), outbox.Done)
	err := db.View(t.Context(), func(tx *outbox.Tx) error {
		s, err := views.In(tx).Story("ORD-1")
		var kinds []string
		for _, m := range s.Timeline {
			kinds = append(kinds, m.Kind)
		}
		if got := strings.Join(kinds, " "); got != "event decided ticket attempt claimed effect ledger done" {
			t.Errorf("the timeline is %s", got)
		}
		if _, err := views.In(tx).Story("ORD-2"); !errors.Is(err, outbox.ErrNotFound) {
			t.Errorf("an order that nobody knows: %v", err)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
