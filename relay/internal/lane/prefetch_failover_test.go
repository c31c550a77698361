package lane

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"comanda/relay/internal/claims"
	"comanda/relay/internal/job"
	"comanda/relay/internal/relaytest"
	"comanda/relay/internal/seats"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/restore"
)

// A failover loses a claim with a full prefetch, and the new primary gives the ids of its tickets and attempts to others. The test
// starts the claim's jobs itself, after the failover, so that the machine's speed can't change the order of events.
func TestFailoverWithAFullPrefetch(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	const sending, waiting = 2, 10
	const lost = sending + waiting
	full := room{workers: sending, spare: waiting}
	primary := pgtest.Server(t)
	standby := pgtest.Standby(t, primary, pglab.Async)
	db, err := store.Open(t.Context(), primary.URL(standby), db.Options{Readers: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	relaytest.MarkAtLeastOnce(t, db, relaytest.GatewayAddress, false)
	g := relaytest.NewGateway()
	remote := relaytest.Prefetching(g, sending)
	remote.Timeout = time.Minute // it counts from the attempt, and must outlast the failover
	l := laneOf(t, db, remote)

	cutOffStandby(t, primary, standby)
	relaytest.Put(t, db, lost)
	stale := claimWithPrefetch(t, l, full)
	tooOld := time.After(seats.LongestQueued)
	failOver(t, db, primary, standby)

	// The application adds other tickets before it adds the lost ones again, and another relay claims those.
	relaytest.Write(t, db, func(tx *outbox.Tx) error {
		for i := range lost {
			aggregate := fmt.Sprint("N-", i+1)
			if _, err := tx.InsertTickets(outbox.NewTicket{AggregateID: aggregate, EffectType: "test", Payload: "{}", Key: outbox.Key("test", aggregate)}); err != nil {
				return err
			}
		}
		return nil
	})
	relaytest.Put(t, db, lost)
	other := laneOf(t, db, remote)
	fresh := claimWithPrefetch(t, other, full)
	for i, j := range stale.jobs {
		heir := fresh.jobs[i]
		if heir.Ticket.ID != j.Ticket.ID || heir.Next.Attempt.ID != j.Next.Attempt.ID {
			t.Fatalf("%s has ticket %d and attempt %d, want %d and %d", heir.Ticket.Key, heir.Ticket.ID, heir.Next.Attempt.ID, j.Ticket.ID, j.Next.Attempt.ID)
		}
	}
	before := rowsOfTickets(t, standby)

	// The sending jobs end first, so the queue has workers and only its age can stop it.
	<-tooOld
	runJobs(t, l, stale.Claim, stale.jobs[:sending])
	runJobs(t, l, stale.Claim, stale.jobs[sending:])
	if sent := slices.Sorted(slices.Values(g.Sent)); !slices.Equal(sent, []string{"test:O-1", "test:O-2"}) {
		t.Errorf("the lost claim has sent %q, want only the tickets of its workers", sent)
	}
	if after := rowsOfTickets(t, standby); after != before {
		t.Fatalf("the lost claim has changed the new primary's rows from\n%s\nto\n%s", before, after)
	}

	g.Forget()
	runJobs(t, other, fresh.Claim, fresh.jobs)
	testrun.Await(t, "all tickets to be done", func() bool {
		if err := l.set.RunOnce(t.Context(), lost, &claims.Tallies{}); err != nil {
			t.Log(err)
		}
		return relaytest.Counts(t, db).Done == 2*lost
	})
	relaytest.WantAllDoneOnce(t, db, g, 2*lost)
}

// cutOffStandby lets a standby catch up, and keeps all later commits from it.
func cutOffStandby(t *testing.T, primary, standby *pglab.Server) {
	t.Helper()
	written, err := pglab.Ask(t.Context(), primary.URL(), `SELECT pg_current_wal_flush_lsn()`)
	if err != nil {
		t.Fatal(err)
	}
	if err := standby.Await(t.Context(), `SELECT pg_last_wal_replay_lsn() >= '`+written+`'`); err != nil {
		t.Fatal(err)
	}
	standby.Link.Hold()
}

// claimWithPrefetch is a lane's pass up to the start of its jobs. The claim must fill the room.
func claimWithPrefetch(t *testing.T, l *Lane, room room) claimed {
	t.Helper()
	if err := relaytest.AllowJoinedClaims(t.Context(), l.Target.Claimer); err != nil {
		t.Fatal(err)
	}
	l.takeFree(l.workers, room.workers)
	l.takeFree(l.prefetch.Spare, room.spare)
	c, err := l.claimBy(room, func(want outbox.ClaimRequest) (claimed, error) { return l.claimAndBegin(t.Context(), want, nil) })
	if err != nil {
		t.Fatal(err)
	}
	if len(c.jobs) != room.size() {
		t.Fatalf("%d tickets are claimed, want %d", len(c.jobs), room.size())
	}
	l.prefetch.Enqueue(seatsOf(c.jobs[room.workers:]), c.turnsAt)
	return c
}

// failOver promotes a standby that lacks commits, accepts their loss as a server without a shop does, and ends the failover.
func failOver(t *testing.T, db *store.DB, primary, standby *pglab.Server) {
	t.Helper()
	primary.Kill()
	if err := standby.Promote(t.Context()); err != nil {
		t.Fatal(err)
	}
	testrun.Await(t, "the new primary to take a write", func() bool {
		return db.Update(t.Context(), func(tx *outbox.Tx) error { return tx.NoteHeldByRate("test", "") }) == nil
	})
	testrun.Await(t, "the loss to be accepted", func() bool {
		accepted, _ := store.AcceptFailoverWithoutShop(t.Context(), db) // a reader may still have a connection to the former primary
		return accepted
	})
	relaytest.Write(t, db, func(tx *outbox.Tx) error {
		_, err := restore.In(tx).CatchUp("test")
		return err
	})
}

// runJobs starts some jobs of a claim, and waits for their end.
func runJobs(t *testing.T, l *Lane, claim outbox.Claim, jobs []*job.Job) {
	var running sync.WaitGroup
	l.start(&job.Scope{Ctx: t.Context(), Running: &running}, claimed{Claim: claim, jobs: jobs}, &claims.Tallies{})
	running.Wait()
}

// rowsOfTickets prints every row that a result could change.
func rowsOfTickets(t *testing.T, server *pglab.Server) string {
	t.Helper()
	rows, err := pglab.Ask(t.Context(), server.URL(), `SELECT string_agg(line, E'\n' ORDER BY line) FROM (SELECT 'ticket ' || outbox::text AS line FROM outbox
		UNION ALL SELECT 'attempt ' || a::text FROM attempts AS a UNION ALL SELECT 'ledger ' || ledger::text FROM ledger) AS lines`)
	if err != nil {
		t.Fatal(err)
	}
	return rows
}
