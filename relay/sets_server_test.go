package relay

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"

	"comanda/relay/internal/relaytest"
	"comanda/store"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// startOnServer starts one more relay on a database of PostgreSQL.
func startOnServer(t *testing.T, url string, g *relaytest.Gateway) *store.DB {
	t.Helper()
	db := relaytest.OpenOnServer(t, url)
	relaytest.MarkReal(t, db, "test")
	remote := relaytest.Remote(g)
	remote.Concurrency = relaytest.SetWorkers
	startLoopBy(t, remoteRunner(t, db, remote), "@every 1s") // a tick frees the tickets that were held
	return db
}

func wantEachSentOnce(t *testing.T, db *store.DB, g *relaytest.Gateway, tickets int) {
	t.Helper()
	testrun.Await(t, "all tickets to be done", func() bool { return relaytest.Counts(t, db).Done == int64(tickets) })
	if sent, _, did := g.Seen(); sent != tickets || len(did) != tickets {
		t.Errorf("%d requests for %d keys, want %d", sent, len(did), tickets)
	}
}

// Both relays choose the oldest tickets, so their joined claims overtake each other.
func TestTwoRelaysShareABacklog(t *testing.T) {
	pgtest.Long(t)
	url, g := pgtest.URL(t), relaytest.NewGateway()
	first := startOnServer(t, url, g)
	relaytest.Put(t, first, 400)
	startOnServer(t, url, g)
	wantEachSentOnce(t, first, g, 400)
}

func TestHeldTicketOfASet(t *testing.T) {
	pgtest.Long(t)
	url, g := pgtest.URL(t), relaytest.NewGateway()
	holder, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = holder.Close(context.Background()) }()
	var once sync.Once
	g.Set(func(ctx context.Context, l outbox.Request) outbox.Reply {
		once.Do(func() { // the first is being sent, and the other waits
			if _, err := holder.Exec(ctx, `BEGIN; SELECT FROM outbox WHERE id IN (1, 30) FOR UPDATE`); err != nil {
				t.Error(err)
			}
		})
		return g.Perform(l)
	})
	db := startOnServer(t, url, g)
	relaytest.Put(t, db, 40)
	testrun.Await(t, "the others to be done", func() bool { return relaytest.Counts(t, db).Done == 38 })
	if _, err := holder.Exec(t.Context(), `COMMIT`); err != nil {
		t.Fatal(err)
	}
	wantEachSentOnce(t, db, g, 40)
}

// Every worker's ticket is held during its send, and the tickets behind them still go.
func TestHeldTicketsKeepNoWorker(t *testing.T) {
	pgtest.Long(t)
	const behind = 20
	url, g := pgtest.URL(t), relaytest.NewGateway()
	holder, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = holder.Close(context.Background()) }()
	var arrived atomic.Int64
	held := make(chan struct{})
	g.Set(func(ctx context.Context, l outbox.Request) outbox.Reply {
		if arrived.Add(1) == relaytest.SetWorkers {
			if _, err := holder.Exec(ctx, `BEGIN; SELECT FROM outbox WHERE status = 'processing' FOR UPDATE`); err != nil {
				t.Error(err)
			}
			close(held)
		}
		select {
		case <-held:
		case <-ctx.Done():
		}
		return g.Perform(l)
	})
	db := startOnServer(t, url, g)
	relaytest.Put(t, db, relaytest.SetWorkers+behind)
	testrun.Await(t, "the others to be done", func() bool { return relaytest.Counts(t, db).Done == behind })
	if _, err := holder.Exec(t.Context(), `COMMIT`); err != nil {
		t.Fatal(err)
	}
	wantEachSentOnce(t, db, g, relaytest.SetWorkers+behind)
}
