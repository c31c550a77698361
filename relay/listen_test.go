package relay

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// A ticket that another process puts on the outbox is carried out long before the schedule, which is hourly here.
func TestAnotherProcessWakesTheLoop(t *testing.T) {
	db := relaytest.OpenFile(t)
	carried := make(chan struct{}, 10)
	r := newRunner(t, db, func(context.Context, outbox.Work) error { carried <- struct{}{}; return nil }, func(o *Options) { o.Listen = ListenEvery })
	relaytest.Put(t, db, 1)
	startLoop(t, r)
	awaitN(t, carried, 1) // it has begun to wait
	relaytest.Outside(t, db, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('O-9', 'test', '{}', 'test:O-9')`)
	awaitN(t, carried, 1)
}

// A commit without new tickets wakes no relay: two idle relays that record their passes would keep each other awake.
func TestIdleRelaysLetEachOtherSleep(t *testing.T) {
	t.Parallel()
	if pgtest.On() { // a session that listens would stop a bubble's clock
		testrun.Slow(t, "waits in real time")
		idleRelaysSleep(t)
		return
	}
	synctest.Test(t, idleRelaysSleep)
}

func idleRelaysSleep(t *testing.T) {
	polling := db.Options{WatchWAL: func(context.Context, string) <-chan struct{} { return nil }}
	db := storetest.New(t, polling)
	other, err := storetest.Open(t, db.Path(), polling)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = other.Close() })
	const every = 10 * time.Millisecond
	carried := make(chan struct{}, 10)
	for _, file := range []*store.DB{db, other} {
		startLoop(t, newRunner(t, file, func(context.Context, outbox.Work) error { carried <- struct{}{}; return nil }, func(o *Options) { o.Listen = every }))
	}
	relaytest.Put(t, db, 1)
	awaitN(t, carried, 1)
	const quiet = time.Second
	time.Sleep(quiet)
	passes := func() (all []outbox.Relay) { // each file knows the last pass of its own relay
		for _, file := range []*store.DB{db, other} {
			err := file.View(t.Context(), func(tx *outbox.Tx) error {
				relays, err := tx.Relays()
				all = append(all, relays...)
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		return all
	}
	before := passes()
	relaytest.Outside(t, db, `UPDATE relay_state SET touched = touched + 1`)
	time.Sleep(quiet)
	if after := passes(); !slices.Equal(after, before) {
		t.Errorf("relays that have nothing to do made passes: %v, then %v", before, after)
	}
}
