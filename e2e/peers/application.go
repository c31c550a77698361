package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"comanda/store/lab/pglab"
	"comanda/store/outbox"
)

const applicationClients = 16

const applicationTables = `CREATE TABLE my_orders (id text PRIMARY KEY, client int NOT NULL);
CREATE TABLE my_clients (client int PRIMARY KEY, orders int NOT NULL);
CREATE TABLE plain (LIKE outbox INCLUDING DEFAULTS INCLUDING IDENTITY, PRIMARY KEY (id), UNIQUE (idempotency_key))`

// application is another program whose transactions write two rows of its own, and between them one into table. That is
// outbox, or plain with the same columns. comanda runs beside it either way, and carries the tickets out.
func application(table string) trial {
	name := fmt.Sprintf("transactions/s of an application, %s, %d clients, into %s", far, applicationClients, table)
	return trial{name: name, at: far, take: func(ctx context.Context, b bench) (float64, error) {
		return b.serve(ctx, 1, true, func(c *comanda) (float64, error) {
			if _, err := pglab.Ask(ctx, b.direct, applicationTables); err != nil {
				return 0, err
			}
			pool, err := pgxpool.New(ctx, fmt.Sprintf("%s&pool_max_conns=%d", b.path, applicationClients))
			if err != nil {
				return 0, err
			}
			defer pool.Close()
			put := func(ctx context.Context, o order) error {
				return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error { return sell(ctx, tx, table, o) })
			}
			warm, _, err := putAll(ctx, put, "W", applicationClients, b.accept/2, 1<<30)
			if err != nil {
				return 0, err
			}
			n, took, err := putAll(ctx, put, "ORD-", applicationClients, b.accept, 1<<30)
			if err == nil && table == "outbox" {
				err = c.worked(ctx, warm+n)
			}
			return float64(n) / took.Seconds(), errors.Join(err, b.has(ctx, table, warm+n), b.has(ctx, "my_orders", warm+n))
		})
	}}
}

func sell(ctx context.Context, tx pgx.Tx, table string, o order) error {
	t := o.tickets()[0]
	_, err := tx.Exec(ctx, `INSERT INTO my_orders VALUES ($1, $2)`, o.id, o.caller)
	if err == nil {
		_, err = tx.Exec(ctx, `INSERT INTO `+table+` (aggregate_id, effect_type, payload, idempotency_key) VALUES ($1, $2, $3, $4)
			ON CONFLICT (idempotency_key) DO NOTHING`, o.id, outbox.TicketInventorySync, string(t.Payload), t.Key)
	}
	if err == nil {
		_, err = tx.Exec(ctx, `INSERT INTO my_clients VALUES ($1, 1) ON CONFLICT (client) DO UPDATE SET orders = my_clients.orders + 1`, o.caller)
	}
	return err
}
