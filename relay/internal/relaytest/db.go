package relaytest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/relay/internal/claims"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/views"
)

// OpenFile opens a new database.
func OpenFile(t *testing.T) *store.DB {
	t.Helper()
	return storetest.New(t, db.Options{})
}

// FakeBoot is a machine that was started when the test's clock began.
func FakeBoot() (string, int64) { return "this boot", time.Now().UnixMilli() }

// OpenRemote opens a file in which the targets are real.
func OpenRemote(t *testing.T, targets ...string) *store.DB {
	t.Helper()
	return OpenRemoteBy(t, FakeBoot, targets...)
}

// OpenRemoteBy is OpenRemote with another clock since boot.
func OpenRemoteBy(t *testing.T, boot db.BootClock, targets ...string) *store.DB {
	t.Helper()
	db := storetest.New(t, db.Options{Boot: boot, Synchronous: "OFF"})
	MarkReal(t, db, targets...)
	return db
}

// OpenOnServer opens a database on PostgreSQL.
func OpenOnServer(t *testing.T, url string) *store.DB {
	t.Helper()
	db, err := store.Open(t.Context(), url, db.Options{Readers: 2, Synchronous: "OFF"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	return db
}

// OpenWithoutHeartbeat opens a database that sends no heartbeats or polls, which a proxy would count.
func OpenWithoutHeartbeat(t *testing.T, url string) *store.DB {
	t.Helper()
	db, err := store.Open(t.Context(), url, db.Options{Readers: 2, Synchronous: "OFF", Heartbeat: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	return db
}

// MarkReal gives targets the address of the fake gateway.
func MarkReal(t *testing.T, db *store.DB, targets ...string) {
	t.Helper()
	err := db.Update(t.Context(), func(tx *outbox.Tx) error {
		var marks []outbox.TargetAddress
		for _, name := range targets {
			marks = append(marks, outbox.TargetAddress{Name: name, URL: GatewayAddress, Credential: "token"})
		}
		_, err := tx.MakeReal(marks, "test")
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// MarkAtLeastOnce makes "test" a real target with that delivery mode.
func MarkAtLeastOnce(t *testing.T, db *store.DB, address string, ordered bool) {
	t.Helper()
	effect := outbox.TargetAddress{Name: "test", URL: address, Credential: "token", Ordered: ordered}
	effect.Delivery = outbox.AtLeastOnce
	Write(t, db, func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{effect}, "test")
		return err
	})
}

// Put puts n tickets of type test on the outbox: orders O-1 … O-n.
func Put(t *testing.T, db *store.DB, n int) {
	t.Helper()
	err := db.Update(t.Context(), func(tx *outbox.Tx) error {
		for i := 1; i <= n; i++ {
			order := fmt.Sprintf("O-%d", i)
			if _, err := tx.InsertTickets(outbox.NewTicket{AggregateID: order, EffectType: "test", Payload: "{}", Key: outbox.Key("test", order)}); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Ticket reads one ticket.
func Ticket(t *testing.T, db *store.DB, id int64) outbox.Ticket {
	t.Helper()
	var got outbox.Ticket
	err := db.View(t.Context(), func(tx *outbox.Tx) (err error) {
		got, err = tx.Ticket(id)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return got
}

// Counts counts the tickets by status.
func Counts(t *testing.T, db *store.DB) views.Counts {
	t.Helper()
	var c views.Counts
	err := db.View(t.Context(), func(tx *outbox.Tx) (err error) {
		c, err = views.In(tx).Counts()
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// Write commits a transaction.
func Write(t *testing.T, db *store.DB, fn func(*outbox.Tx) error) {
	t.Helper()
	if err := db.Update(t.Context(), fn); err != nil {
		t.Fatal(err)
	}
}

// Outside runs a statement as another client of the file would.
func Outside(t *testing.T, db *store.DB, text string) {
	t.Helper()
	storetest.Exec(t, db.Path(), text)
}

// SaleOf makes an aggregate an order of the shop.
func SaleOf(order string) string {
	return `INSERT INTO sales (order_id, source, state, cause, first_at) VALUES ('` + order + `', 'shop', 'held', 'unpaid', 1)`
}

// AllowJoinedClaims makes a claim that finds nothing. On PostgreSQL one claim in ten seconds checks the floors, the first
// too, and that one joins nothing.
func AllowJoinedClaims(ctx context.Context, r *claims.Claimer) error {
	want := r.NewRequest(1)
	want.Scope = outbox.LocalEffects()
	_, err := r.Opt.DB.Claim(ctx, want)
	return err
}

// WantAllDoneOnce requires that so many tickets are done, each by one request.
func WantAllDoneOnce(t *testing.T, db *store.DB, g *Gateway, tickets int) {
	t.Helper()
	sent, _, did := g.Seen()
	if done := Counts(t, db).Done; done != int64(tickets) || sent != tickets || len(did) != tickets {
		t.Errorf("%d tickets are done after %d requests for %d keys, want %d", done, sent, len(did), tickets)
	}
}

// LinesWith is how many lines of a log hold a part.
func LinesWith(log *testrun.Log, part string) (n int) {
	for line := range strings.Lines(log.String()) {
		if strings.Contains(line, part) {
			n++
		}
	}
	return n
}

// OrdersDuringFirst is an effect during whose first ticket another one is accepted, as an order's would be.
func OrdersDuringFirst(db *store.DB) func(context.Context, outbox.Work) error {
	return func(ctx context.Context, w outbox.Work) error {
		if w.AggregateID != "O-1" {
			return nil
		}
		return AcceptOrder(ctx, db, "later")
	}
}

// AcceptOrder adds a ticket as an order's transaction does.
func AcceptOrder(ctx context.Context, db *store.DB, id string) error {
	return db.AcceptOptimistic(ctx, nil, func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: id, EffectType: "test", Payload: "{}", Key: outbox.Key("test", id)})
		return err
	})
}
