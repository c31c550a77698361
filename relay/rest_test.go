package relay

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// ordersDuringFirst is an effect during whose first ticket another one is accepted, as an order's would be.
func ordersDuringFirst(db *store.DB) func(context.Context, outbox.Work) error {
	return func(ctx context.Context, w outbox.Work) error {
		if w.AggregateID != "O-1" {
			return nil
		}
		return acceptOrder(ctx, db, "later")
	}
}

func acceptOrder(ctx context.Context, db *store.DB, id string) error {
	return db.AcceptOptimistic(ctx, nil, func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: id, EffectType: "test", Payload: "{}", Key: outbox.Key("test", id)})
		return err
	})
}

func TestStreamIsBatchedAndIsolatedOrderIsNot(t *testing.T) {
	pgtest.FileOnly(t, "a file's rest and commits; TestOnlyOrdersAskForARest has a server's")
	synctest.Test(t, func(t *testing.T) {
		const effectTakes, stream = 3500 * time.Microsecond, 60
		db := openFile(t)
		var acceptedAt sync.Map
		slowEffect := func(_ context.Context, w outbox.Work) error {
			at, _ := acceptedAt.Load(w.AggregateID)
			if waited := time.Since(at.(time.Time)); waited > longestRestOnFile+effectTakes {
				t.Errorf("%s has waited %v, longer than a pass and a rest", w.AggregateID, waited)
			}
			time.Sleep(effectTakes)
			return nil
		}
		_, stop := startLoop(t, newRunner(t, db, slowEffect, func(o *Options) { o.Workers = stream }))
		defer stop()
		synctest.Wait()
		accept := func(id string) {
			acceptedAt.Store(id, time.Now())
			if err := acceptOrder(t.Context(), db, id); err != nil {
				t.Fatal(err)
			}
		}

		before := db.Commits()
		for i := range stream {
			accept(fmt.Sprint("stream-", i))
			time.Sleep(time.Millisecond)
		}
		time.Sleep(longestRestOnFile + 2*effectTakes)
		if done := counts(t, db).Done; done != stream {
			t.Errorf("%d tickets are done one rest after the stream, want %d", done, stream)
		}
		if ofRelay := db.Commits() - before - stream; ofRelay > 10 {
			t.Errorf("the relay made %d commits for %d orders, want two for each rest", ofRelay, stream)
		}

		before = db.Commits()
		accept("isolated")
		time.Sleep(effectTakes)
		synctest.Wait()
		done := counts(t, db).Done
		commits := db.Commits() - before
		if done != stream+1 || commits != 2 {
			t.Errorf("after an isolated order %d tickets are done by %d commits, want %d by 2", done, commits, stream+1)
		}
	})
}

func TestOnlyOrdersAskForARest(t *testing.T) {
	pgtest.Long(t)
	for name, c := range map[string]struct {
		batch         int
		orders, rests bool
		done          int64
	}{
		"no order comes":              {batch: 10, done: 2},
		"an order comes":              {batch: 10, orders: true, rests: true, done: 2},
		"an order comes in a backlog": {batch: 2, orders: true, done: 3},
	} {
		t.Run(name, func(t *testing.T) {
			db := openOnServer(t, pgtest.URL(t))
			put(t, db, 2)
			carry := func(context.Context, outbox.Work) error { return nil }
			if c.orders {
				carry = ordersDuringFirst(db)
			}
			rest, err := newRunner(t, db, carry, func(o *Options) { o.Batch = c.batch }).drain(t.Context(), func() {})
			if err != nil {
				t.Fatal(err)
			}
			if (rest > 0) != c.rests || rest > longestRest {
				t.Errorf("it asks for a rest of %v", rest)
			}
			if done := counts(t, db).Done; done != c.done {
				t.Errorf("%d tickets are done, want %d", done, c.done)
			}
		})
	}
}

// The order's own wake-up falls into the rest, and the schedule's next tick is an hour away.
func TestRoundFollowsTheRest(t *testing.T) {
	pgtest.Long(t)
	db := openOnServer(t, pgtest.URL(t))
	put(t, db, 1)
	startLoop(t, newRunner(t, db, ordersDuringFirst(db)))
	testrun.Await(t, "both tickets to be done", func() bool { return counts(t, db).Done == 2 })
}

func TestLanesGoOnDuringTheRest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openRemote(t, "test"), newGateway()
		l, _ := startLoop(t, remoteRunner(t, db, remoteOf(g)))
		synctest.Wait()
		l.restsUntil = time.Now().Add(longestRest)
		put(t, db, 1)
		time.Sleep(longestRest / 2)
		if done := counts(t, db).Done; done != 1 {
			t.Errorf("%d tickets are done, want 1", done)
		}
	})
}
