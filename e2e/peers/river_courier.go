package main

import (
	"context"
	"database/sql"
	"errors"
	"net/http"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/riverdriver/riversqlite"

	"comanda/store/db"
	"comanda/store/lab/pglab"
)

// riverCourier is River at its best: it runs in the application's process, fetches every millisecond, keeps a
// connection to the receiver for each worker, logs nothing, and its jobs have no unique key.
type riverCourier[Tx any] struct {
	client  *river.Client[Tx]
	inTx    func(ctx context.Context, fn func(Tx) error) error
	close   func() error
	path    string
	letters *http.Client
}

func openRiverCourier(ctx context.Context, b bench, d delivery, address string) (courier, error) {
	if !db.IsURL(b.direct) {
		db, err := openFile(ctx, b.direct)
		if err != nil {
			return nil, err
		}
		c := &riverCourier[*sql.Tx]{path: b.direct, close: db.Close}
		c.inTx = func(ctx context.Context, fn func(*sql.Tx) error) error { return inTx(ctx, db, fn) }
		return c, c.start(ctx, riversqlite.New(db), d, address)
	}
	if _, err := pglab.Ask(ctx, b.direct, `CREATE SCHEMA `+b.schema); err != nil {
		return nil, err
	}
	pool, err := pgxpool.New(ctx, b.path+"&pool_max_conns=16&pool_min_conns=8")
	if err != nil {
		return nil, err
	}
	c := &riverCourier[pgx.Tx]{path: b.direct}
	c.close = func() error {
		pool.Close()
		return nil
	}
	c.inTx = func(ctx context.Context, fn func(pgx.Tx) error) error { return pgx.BeginFunc(ctx, pool, fn) }
	return c, c.start(ctx, riverpgxv5.New(pool), d, address)
}

// start closes the database if it fails.
func (c *riverCourier[Tx]) start(ctx context.Context, driver riverdriver.Driver[Tx], d delivery, address string) (err error) {
	c.letters = &http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{MaxIdleConnsPerHost: d.workers}}
	c.client, err = newRiver(ctx, driver, d.workers, time.Millisecond, func(ctx context.Context, j *river.Job[job]) error {
		if err := d.errand.send(ctx, c.letters, address, j.Args); err != nil {
			return err
		}
		return c.insertNext(ctx, d.errand, j.Args)
	})
	if err == nil {
		err = c.client.Start(ctx)
	}
	if err != nil {
		return errors.Join(err, c.close())
	}
	return nil
}

// insertNext goes on with a chain. It does not share a transaction with the job's completion, which River then makes in batches.
func (c *riverCourier[Tx]) insertNext(ctx context.Context, e errand, done job) error {
	steps, isChain := e.(chain)
	if !isChain {
		return nil
	}
	next, goesOn := steps.next(done)
	if !goesOn {
		return nil
	}
	_, err := c.client.Insert(ctx, next, nil)
	return err
}

func (c *riverCourier[Tx]) commit(ctx context.Context, names []string) (began time.Time, err error) {
	var jobs []river.InsertManyParams
	for _, name := range names {
		jobs = append(jobs, river.InsertManyParams{Args: newJob(name)})
	}
	err = c.inTx(ctx, func(tx Tx) error {
		_, err := c.client.InsertManyFastTx(ctx, tx, jobs)
		began = time.Now()
		return err
	})
	return began, err
}

const countJobs = `SELECT count(*) FILTER (WHERE state = 'completed'), count(*) FILTER (WHERE state = 'available') FROM river_job`

func (c *riverCourier[Tx]) stop(ctx context.Context) (s states, err error) {
	defer c.letters.CloseIdleConnections()
	if err := errors.Join(c.client.Stop(ctx), c.close()); err != nil {
		return s, err
	}
	err = withDB(c.path, func(db *sql.DB) error { return count(ctx, db, countJobs, &s.done, &s.waiting) })
	return s, err
}
