package queue_test

import (
	"context"
	"database/sql"
	"strings"
	"testing"

	"comanda/relay/queue"
	"comanda/store/enqueue"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
)

func enqueueWrite(t *testing.T, db *sql.DB, key string) {
	t.Helper()
	tx := must(db.Begin())
	defer tx.Rollback()
	must(enqueue.Outbox{}.Add(t.Context(), tx, enqueue.Ticket{Type: "write", Key: key, AggregateID: "1", Payload: []byte("1")}))
	noError(t, tx.Commit())
}

// Nobody names a schema, and the application has a role of its own with the manual's privileges.
func TestKeepsOutOfTheApplicationsSchema(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	server, ctx := pgtest.Server(t), t.Context()
	must(pglab.Ask(ctx, server.URL(), `CREATE ROLE app LOGIN PASSWORD 'secret'; GRANT CREATE ON SCHEMA public TO app`))
	db := openOwn(t, "postgres://app:secret@"+server.Addr()+"/postgres")
	must(db.Exec(sqlOwnTable + `; CREATE TABLE orders (dish text); CREATE TABLE outbox (letter text)`))

	w := newWriterOn(db, func(ctx context.Context, tx *sql.Tx, _ int) error {
		_, err := tx.ExecContext(ctx, `INSERT INTO orders (dish) SELECT key FROM json_each('{"soup": 1}')`)
		return err
	})
	flow := oneStep(w.Effect)
	q := open(t, queue.Config{Database: server.URL(), AppDB: db, Tasks: []queue.Task{flow}})
	q.Start()
	must(pglab.Ask(ctx, server.URL(), `GRANT USAGE ON SCHEMA comanda TO app; GRANT INSERT, SELECT ON comanda.outbox TO app`))

	enqueueWrite(t, db, "by enqueue")
	must(db.Exec(`INSERT INTO comanda.outbox (aggregate_id, effect_type, payload, idempotency_key)
		VALUES ('1', 'write', '1', 'by hand') ON CONFLICT (idempotency_key) DO NOTHING`))
	tx := must(db.Begin())
	run := flow.Run(q, "by the queue")
	must(run.Start(ctx, tx, 1, nil))
	noError(t, tx.Commit())
	awaitState(t, q, "by enqueue", "done")
	awaitState(t, q, "by hand", "done")
	must(run.Await(ctx))

	views := must(pglab.Ask(ctx, server.URL(), `SELECT string_agg('comanda.' || viewname, ',') FROM pg_views WHERE viewname LIKE '%\_v'`))
	must(pglab.Ask(ctx, server.URL(), `GRANT SELECT ON `+views+` TO app`))
	for view := range strings.SplitSeq(views, ",") {
		must(db.Exec(`SELECT * FROM ` + view))
	}
	for query, want := range map[string]string{
		`SELECT state FROM comanda.runs_v`:                                         "completed",
		`SELECT string_agg(dish, ' ') FROM orders`:                                 "soup soup soup",
		`SELECT count(*) FROM outbox`:                                              "0",
		`SELECT count(*) FROM pg_proc WHERE pronamespace = 'public'::regnamespace`: "0",
	} {
		var got string
		noError(t, db.QueryRow(query).Scan(&got))
		if got != want {
			t.Errorf("%s: %q, want %q", query, got, want)
		}
	}
}

func TestEnqueueFindsTablesInPublic(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	url := pgtest.Server(t).URL()
	noError(t, open(t, queue.Config{Database: url + "?search_path=public", Tasks: []queue.Task{nothing[int]("write")}}).Close())
	enqueueWrite(t, openOwn(t, url), "1")
	q := open(t, queue.Config{Database: url, Tasks: []queue.Task{nothing[int]("write")}})
	q.Start()
	awaitState(t, q, "1", "done")
}
