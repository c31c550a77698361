package lane

import (
	"errors"
	"testing"
	"time"

	"comanda/relay/internal/job"
	"comanda/relay/internal/relaytest"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// Successes are written by id, and a failover that loses commits can give those ids to other tickets. So neither way of
// recording a set takes one that was claimed before.
func TestSetIsNotRecordedAfterAFailover(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	primary := pgtest.Server(t)
	standby := pgtest.Standby(t, primary, pglab.Async)
	now := time.Now() // it stands still, so that no later claim has to check the floors
	database, err := store.Open(t.Context(), primary.URL(standby), db.Options{Readers: 1, Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = database.Close() })
	// Another process will not confirm its commits on the new primary, so they may be lost.
	other, err := store.Open(t.Context(), primary.URL(), db.Options{Readers: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = other.Close() })
	if _, err := other.NewHolder(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	relaytest.MarkReal(t, database, "test")
	relaytest.Put(t, database, 2)
	g := relaytest.NewGateway()
	l := laneOf(t, database, relaytest.Remote(g))
	claimWith := func(succeeded []*job.Job) (claimed, error) {
		if err := relaytest.AllowJoinedClaims(t.Context(), l.Target.Claimer); err != nil {
			t.Fatal(err)
		}
		return l.claimBy(room{workers: 2}, func(want outbox.ClaimRequest) (claimed, error) {
			return l.claimAndBegin(t.Context(), want, succeeded)
		})
	}
	set, err := claimWith(nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, j := range set.jobs {
		j.Result.Reply = g.Perform(j.Request)
	}

	testrun.Wait{Every: listenEvery}.Await(t, "the standby to have the set", func() bool {
		n, _ := pglab.Ask(t.Context(), standby.URL(), `SELECT count(*) FROM attempts`) // it may still lack the table
		return n == "2"
	})
	primary.Kill()
	if err := standby.Promote(t.Context()); err != nil {
		t.Fatal(err)
	}
	testrun.Await(t, "the new primary to take a write", func() bool {
		return database.Update(t.Context(), func(tx *outbox.Tx) error { return tx.NoteHeldByRate("test", "") }) == nil
	})

	if err := l.RecordAndClaim(set.jobs); !errors.Is(err, job.ErrOutlived) {
		t.Errorf("the results alone: %v", err)
	}
	if _, err := claimWith(set.jobs); !errors.Is(err, job.ErrOutlived) {
		t.Errorf("the results with the next claim: %v", err)
	}
	if c := relaytest.Counts(t, database); c.Done != 0 {
		t.Errorf("%+v, want none done", c)
	}
}
