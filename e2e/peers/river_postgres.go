package main

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/json"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// riverOnServer does comanda's work in comanda's tables, with River's jobs in place of the outbox. It is called in this
// process, so it pays for no HTTP, decoding or log.
type riverOnServer struct {
	url    string
	pool   *pgxpool.Pool
	client *river.Client[pgx.Tx]
	tally  *tally
}

// Rows have a sequence number, since one without would take comanda's write lock.
const (
	riverDecides = `WITH event AS (INSERT INTO events (event_id, order_id, body, digest, received_at, seq) VALUES ('EVT-' || $1, $1, $2, $3, now_ms(), 1)
		ON CONFLICT DO NOTHING RETURNING event_id, order_id)
	INSERT INTO orders (rowid, order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at, line_items, seq)
	SELECT nextval('outbox_id_seq'), order_id, event_id, customer_id, '2154.00', currency, 'coffee', 'low', 1, 'inventory', now_ms(), $4, 1
	FROM event, credit_limits WHERE customer_id = 'CUS-7' AND currency = 'MXN' AND limit_amount::numeric >= 2154 ON CONFLICT DO NOTHING`
	riverCarries = `WITH entry AS (INSERT INTO ledger (effect_key, order_id, effect_type, status, how, seq) VALUES ($1, $2, 'inventory', 'done', 'local', 1)
		ON CONFLICT DO NOTHING RETURNING effect_key, effect_type, order_id, seq)
	INSERT INTO external_effects_log (effect_key, effect_type, order_id, seq) SELECT * FROM entry`
)

func openRiverOnServer(ctx context.Context, at site) (*riverOnServer, error) {
	db, err := store.Open(ctx, at.direct, db.Options{})
	if err != nil {
		return nil, err
	}
	limit := shop.Credit{CustomerID: "CUS-7", Currency: "MXN", Limit: "1000000.00"}
	if err := errors.Join(db.Update(ctx, func(tx *outbox.Tx) error { return shop.In(tx).SetCredit(limit, "peers") }), db.Close()); err != nil {
		return nil, err
	}
	p := &riverOnServer{url: at.direct}
	if p.pool, err = pgxpool.New(ctx, at.path+"&pool_max_conns=32&pool_min_conns=32"); err != nil {
		return nil, err
	}
	p.client, err = newRiver(ctx, riverpgxv5.New(p.pool), riverWorkers, time.Millisecond, func(ctx context.Context, j *river.Job[riverTicket]) error {
		defer p.tally.worked(j.Args.Key)
		_, err := p.pool.Exec(ctx, riverCarries, j.Args.Key, j.Args.Order)
		return err
	})
	if err != nil {
		return nil, errors.Join(err, p.close())
	}
	return p, nil
}

func (p *riverOnServer) put(ctx context.Context, o order) error {
	var jobs []river.InsertManyParams
	var lines []json.RawMessage
	for _, t := range o.tickets() {
		jobs = append(jobs, river.InsertManyParams{Args: riverTicket(t), InsertOpts: &river.InsertOpts{UniqueOpts: river.UniqueOpts{ByArgs: true}}})
		lines = append(lines, t.Payload)
	}
	items, _ := json.Marshal(lines) // they are JSON already
	digest := sha256.Sum256(o.body())
	return pgx.BeginFunc(ctx, p.pool, func(tx pgx.Tx) error {
		decided, err := tx.Exec(ctx, riverDecides, o.id, o.body(), digest[:], string(items))
		if err == nil && decided.RowsAffected() == 1 {
			_, err = p.client.InsertManyTx(ctx, tx, jobs)
		}
		return err
	})
}

// start has the workers carry out the tickets as they come.
func (p *riverOnServer) start(ctx context.Context) error {
	p.tally = newTally(0) // their number is not known, and the database tells when they are done
	return p.client.Start(ctx)
}

func (p *riverOnServer) working() bool { return p.tally != nil }

func (p *riverOnServer) worked(ctx context.Context, n int) error {
	err := withDB(p.url, func(db *sql.DB) error {
		return until(ctx, db, `SELECT count(*) FROM river_job WHERE state = 'completed'`, n)
	})
	return errors.Join(err, check(ctx, p, rows{put: n, keys: n, done: n, most: 1}))
}

func (p *riverOnServer) rows(ctx context.Context) (r rows, err error) {
	_, r.most = p.tally.seen()
	err = p.pool.QueryRow(ctx, `SELECT count(*), count(DISTINCT args ->> 'key'), (SELECT count(*) FROM external_effects_log) FROM river_job`).Scan(&r.put, &r.keys, &r.done)
	return r, err
}

func (p *riverOnServer) close() error {
	defer p.pool.Close()
	if p.tally == nil { // never started
		return nil
	}
	return p.client.Stop(context.Background())
}
