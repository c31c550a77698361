package relay

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"comanda/relay/config"
	"comanda/relay/internal/relaytest"
	"comanda/schema/schedule"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// crashingCallVar gives a child process the database for callUntilKilled.
const crashingCallVar = "RELAY_TEST_CRASHING_CALL"

const (
	crashingBudget = 3
	beforeCrashing = 30 // tickets, after which the lane prefetches
)

// crashingFunction is an at-least-once function with one worker.
func crashingFunction(g *relaytest.Gateway) config.Remote {
	remote := relaytest.Prefetching(g, 1)
	remote.Address = outbox.InCode
	remote.PlainRequests = false
	remote.RetryBudget = crashingBudget
	return remote
}

// callUntilKilled runs a relay whose function kills the process when it gets the payload "kills". In the first process it waits
// until other tickets are prefetched. If it returns, it has failed.
func callUntilKilled(path string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	db, err := store.Open(ctx, path, db.Options{Readers: 1, Synchronous: "OFF"})
	if err != nil {
		return err
	}
	holder, err := db.NewHolder(ctx, 1)
	if err != nil {
		return err
	}
	g := relaytest.NewGateway()
	g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
		if string(l.Body) != `test "kills"` {
			return g.Perform(l)
		}
		// Earlier successes are recorded first, so that the count of the tickets in doubt is the prefetch.
		const ready = `SELECT 1 WHERE (SELECT count(*) FROM ledger) = $1 AND (SELECT count(*) FROM attempts WHERE ticket_id = $1 + 2) > 0`
		for ctx.Err() == nil {
			answer, _ := db.Query(ctx, ready, beforeCrashing) // an error has no rows
			if len(answer.Rows) > 0 {
				deaths["killed"]()
			}
			time.Sleep(time.Millisecond)
		}
		return timedOut
	})
	ticks, err := schedule.Parse("@every 1s")
	if err != nil {
		return err
	}
	r := NewRunner(Options{Settings: config.Settings{DB: db, Holder: holder, Workers: 1,
		Effects: config.Effects{"test": relaytest.Checker(func(string) error { return nil })}},
		Remotes: []config.Remote{crashingFunction(g)}})
	return errors.Join(NewLoop(r, ticks).Run(ctx), ctx.Err())
}

// The kill leaves the prefetched tickets in doubt too. They are not prefetched again, so further crashes count against the
// guilty one alone.
func TestCrashingCallIsFoundBehindAPrefetch(t *testing.T) {
	testrun.Slow(t, "starts several processes")
	const tickets, guilty = beforeCrashing + 10, beforeCrashing + 1
	db, g := storetest.New(t, db.Options{Synchronous: "OFF"}), relaytest.NewGateway()
	relaytest.MarkAtLeastOnce(t, db, outbox.InCode, false)
	relaytest.Put(t, db, tickets)
	setTicket(t, db, `payload = '"kills"'`, guilty)
	for crash := 1; crash <= crashingBudget; crash++ {
		child := exec.CommandContext(t.Context(), os.Args[0])
		child.Env = append(os.Environ(), crashingCallVar+"="+pgtest.Address(t, db.Path()))
		out, err := child.CombinedOutput()
		calls := numberOf(t, db, fmt.Sprint(`SELECT count(*) FROM attempts WHERE outcome IS NULL AND ticket_id = `, guilty))
		if calls != int64(crash) {
			t.Fatalf("%d calls have not ended after %d processes: %v %s", calls, crash, err, out)
		}
	}

	r := remoteRunner(t, db, crashingFunction(g))
	testrun.Await(t, "all tickets to end", func() bool {
		runOnce(t, r)
		c := relaytest.Counts(t, db)
		return c.Done+c.Review == tickets
	})
	if got := relaytest.Ticket(t, db, guilty); got.Status != outbox.StatusReview || relaytest.Counts(t, db).Review != 1 {
		t.Errorf("the ticket that crashes is %s, and %d are in review", got.Status, relaytest.Counts(t, db).Review)
	}
	if tries := attempts(t, db, guilty+1); len(tries) != 2 {
		t.Errorf("the ticket behind it has the attempts %q, want the prefetched one and its send", tries)
	}
}
