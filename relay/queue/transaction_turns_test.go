package queue_test

import (
	"context"
	"database/sql"
	"fmt"
	"net/url"
	"path/filepath"
	"sync/atomic"
	"testing"

	"comanda/effects"
	"comanda/relay/node"
	"comanda/relay/queue"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// Two effects have a backlog each, and their functions stay open until the test has seen as many as it expects.
func TestTransactionsShareTheirConnections(t *testing.T) {
	pgtest.Long(t)
	for name, c := range map[string]struct {
		pool, concurrency int
		want              int64
	}{
		"by default":                   {want: 16},
		"in a bounded pool":            {pool: 10, want: 5},
		"with a concurrency of 9 each": {concurrency: 9, want: 18},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			database := pgtest.URL(t)
			application := must(sql.Open("pgx", database))
			defer application.Close()
			application.SetMaxOpenConns(c.pool)
			var running, most atomic.Int64
			release := make(chan struct{})
			work := func(context.Context, *sql.Tx, queue.Ticket[struct{}]) (struct{}, error) {
				defer running.Add(-1)
				for n, before := running.Add(1), most.Load(); n > before && !most.CompareAndSwap(before, n); {
					before = most.Load()
				}
				<-release
				return struct{}{}, nil
			}
			options := &queue.EffectOptions{Concurrency: c.concurrency}
			q := open(t, queue.Config{Database: database, AppDB: application, Tasks: []queue.Task{queue.NewTxEffect("a", work, options), queue.NewTxEffect("b", work, options)}})
			ask(t, database, `INSERT INTO outbox (effect_type, aggregate_id, idempotency_key, payload) SELECT e, 'A', e || n, '{}' FROM unnest('{a,b}'::text[]) AS e, generate_series(1, 20) AS n`)
			q.Start()
			testrun.Await(t, "the functions", func() bool {
				othersWait := c.concurrency > 0 || ask(t, database, `SELECT count(*) FROM attempts WHERE outcome IS NOT NULL`) != "0"
				return running.Load() >= c.want && othersWait
			})
			close(release)
			testrun.Await(t, "all tickets", func() bool {
				return ask(t, database, `SELECT count(*) FROM outbox WHERE status = 'done' AND failures = 0`) == "40"
			})
			if most.Load() != c.want {
				t.Errorf("%d transactions were open at once, want %d", most.Load(), c.want)
			}
			noError(t, q.Close())
		})
	}
}

func TestTooManyClientsUsesNoRetryBudget(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	database := pgtest.Server(t).URL()
	ask(t, database, `CREATE ROLE few LOGIN PASSWORD 'few' CONNECTION LIMIT 3; GRANT ALL ON SCHEMA public TO few`)
	address := must(url.Parse(database))
	address.User = url.UserPassword("few", "few")
	application := must(sql.Open("pgx", address.String()))
	defer application.Close()
	work := queue.NewTxEffect("work", func(ctx context.Context, tx *sql.Tx, _ queue.Ticket[struct{}]) (struct{}, error) {
		_, err := tx.ExecContext(ctx, `SELECT pg_sleep(0.02)`)
		return struct{}{}, err
	}, &queue.EffectOptions{RetryBudget: 1})
	q := open(t, queue.Config{Database: database, AppDB: application, Tasks: []queue.Task{work}})
	const tickets = 100
	ask(t, database, fmt.Sprintf(`INSERT INTO comanda.outbox (effect_type, aggregate_id, idempotency_key, payload) SELECT 'work', 'A', n, '{}' FROM generate_series(1, %d) AS n`, tickets))
	q.Start()
	testrun.Await(t, "all tickets", func() bool {
		return ask(t, database, `SELECT count(*) FROM comanda.outbox WHERE status = 'done' AND failures = 0`) == fmt.Sprint(tickets)
	})
	var refused int
	must(fmt.Sscan(ask(t, database, `SELECT count(*) FROM comanda.attempts WHERE outcome <> 'done'`), &refused))
	if refused == 0 || refused > 32 { // each lowers the number by one
		t.Errorf("%d calls have met too many clients", refused)
	}
	noError(t, q.Close())
}

// A file has one writer, so further workers would only wait.
func TestTransactionsInAFileKeepTheirFewWorkers(t *testing.T) {
	t.Parallel()
	application := must(sql.Open("sqlite", filepath.Join(t.TempDir(), "app.db")))
	defer application.Close()
	work := queue.NewTxEffect("work", func(context.Context, *sql.Tx, queue.Ticket[struct{}]) (struct{}, error) { return struct{}{}, nil }, nil)
	embedded := must(queue.Embed(queue.Config{AppDB: application, Tasks: []queue.Task{work}}, &effects.Network{}, nil))
	embedded.Configure(&node.Config{})
	if workers := embedded.Tasks.Remotes[0].Concurrency; workers != 4 {
		t.Errorf("it has %d workers", workers)
	}
}
