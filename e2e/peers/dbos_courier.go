package main

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"github.com/dbos-inc/dbos-transact-golang/dbos"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

const (
	dbosModule   = "github.com/dbos-inc/dbos-transact-golang"
	dbosQueue    = "runs"
	dbosWorkflow = "chain"
)

// dbosCourier runs a chain as a DBOS workflow of three steps, on PostgreSQL. Like River, it runs in the application's
// process, polls every millisecond, keeps a connection to the receiver for each worker, and logs nothing.
type dbosCourier struct {
	dbos        dbos.Context
	application *pgxpool.Pool // DBOS closes its own pool when it shuts down
	client      *http.Client
	address     string
}

func openDBOSCourier(ctx context.Context, b bench, d delivery, address string) (courier, error) {
	pool, err := pgxpool.New(ctx, b.path+"&pool_max_conns=16&pool_min_conns=8")
	if err != nil {
		return nil, err
	}
	c := &dbosCourier{address: address}
	c.client = &http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{MaxIdleConnsPerHost: d.workers}}
	c.dbos, err = dbos.NewContext(ctx, dbos.Config{
		AppName:        "peers",
		SystemDBPool:   pool,
		DatabaseSchema: b.schema,
		Logger:         slog.New(slog.DiscardHandler),
	})
	if err != nil {
		pool.Close()
		return nil, err
	}
	if err := c.start(ctx, b.path, d.workers); err != nil {
		return nil, errors.Join(err, dbos.Shutdown(c.dbos, patience))
	}
	return c, nil
}

func (c *dbosCourier) start(ctx context.Context, url string, workers int) error {
	dbos.RegisterWorkflow(c.dbos, c.runChain, dbos.WithWorkflowName(dbosWorkflow))
	_, err := dbos.RegisterQueue(c.dbos, dbosQueue, dbos.WithWorkerConcurrency(workers), dbos.WithQueueBasePollingInterval(time.Millisecond))
	if err != nil {
		return err
	}
	if err := dbos.Launch(c.dbos); err != nil {
		return err
	}
	c.application, err = pgxpool.New(ctx, url)
	return err
}

// runChain is the workflow. DBOS stores the result of each step, which is the next step's job.
func (c *dbosCourier) runChain(run dbos.Context, name string) (last job, err error) {
	next := newJob(name)
	for range (chain{}).steps(name) {
		next, err = dbos.RunAsStep(run, func(ctx context.Context) (job, error) {
			following, _ := chain{}.next(next)
			return following, chain{}.send(ctx, c.client, c.address, next)
		})
		if err != nil {
			return job{}, err
		}
	}
	return next, nil
}

func (c *dbosCourier) commit(ctx context.Context, names []string) (began time.Time, err error) {
	err = pgx.BeginFunc(ctx, c.application, func(tx pgx.Tx) error {
		for _, name := range names {
			_, err := dbos.Enqueue[job](c.dbos, dbosQueue, dbosWorkflow, name, dbos.WithEnqueueWorkflowID(name), dbos.WithEnqueueTransaction(tx))
			if err != nil {
				return err
			}
		}
		began = time.Now()
		return nil
	})
	return began, err
}

const (
	countUnfinishedWorkflows = `SELECT count(*) FROM workflow_status WHERE status <> 'SUCCESS'`
	countStoredSteps         = `SELECT count(*) FROM operation_outputs WHERE error IS NULL`
)

// stop waits for the last workflows, since a shutdown would cancel them.
func (c *dbosCourier) stop(ctx context.Context) (s states, err error) {
	defer func() {
		c.client.CloseIdleConnections()
		c.application.Close()
		err = errors.Join(err, dbos.Shutdown(c.dbos, patience))
	}()
	for began := time.Now(); time.Since(began) < patience; time.Sleep(20 * time.Millisecond) {
		if err := c.application.QueryRow(ctx, countUnfinishedWorkflows).Scan(&s.waiting); err != nil {
			return s, err
		}
		if s.waiting == 0 {
			break
		}
	}
	err = c.application.QueryRow(ctx, countStoredSteps).Scan(&s.done)
	return s, err
}
