package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/stdlib"

	"comanda/store/db"
	"comanda/store/enqueue"
)

// comandaCourier is the built program with a real target, and an application that shares its database.
type comandaCourier struct {
	*comanda
	delivery
	bench       bench
	application *sql.DB
	before      int64 // the highest id of a ticket before the trial
	memory      func() (mib float64, err error)
}

func openComandaCourier(ctx context.Context, b bench, d delivery, address string) (courier, error) {
	settings := filepath.Join(b.dir, "target.toml")
	text := d.errand.settings(address) + "rate = '0'\n"
	text += fmt.Sprintf("concurrency = %d\n", d.workers)
	if d.atLeastOnce {
		text += "delivery = 'at-least-once'\n"
	} else {
		text += "key-ttl = '24h'\n"
	}
	if w, isWorkflow := d.errand.(workflowErrand); isWorkflow {
		text += w.workflow()
	}
	err := errors.Join(os.WriteFile(settings, []byte(text), 0o600), os.WriteFile(filepath.Join(b.dir, "secret"), []byte(secret), 0o600))
	if err != nil {
		return nil, err
	}
	c := &comandaCourier{delivery: d, bench: b}
	c.comanda = &comanda{exe: b.exe, site: b.site, relays: true, flags: []string{"--config", settings}}
	for range max(d.relays, 1) {
		if err := c.serve(ctx); err != nil {
			return nil, errors.Join(err, c.comanda.stop())
		}
	}
	if c.application, err = openAsApplication(b.direct); err != nil {
		return nil, errors.Join(err, c.comanda.stop())
	}
	if err := count(ctx, c.application, `SELECT coalesce(max(id), 0) FROM outbox`, &c.before); err != nil {
		return nil, errors.Join(err, c.application.Close(), c.comanda.stop())
	}
	c.memory = watchMemory(c.servers[0].cmd.Process.Pid)
	return c, nil
}

// openAsApplication opens comanda's database as the manual tells another program to.
func openAsApplication(path string) (*sql.DB, error) {
	if !db.IsURL(path) {
		return sql.Open("sqlite", enqueue.SQLiteDSN(path))
	}
	config, err := pgx.ParseConfig(path)
	if err != nil {
		return nil, err
	}
	return stdlib.OpenDB(*config), nil
}

func (c *comandaCourier) commit(ctx context.Context, names []string) (began time.Time, err error) {
	if c.errand == (refund{}) {
		return c.refundOrders(ctx, names)
	}
	ticketType := "hook"
	if _, isWorkflow := c.errand.(workflowErrand); isWorkflow {
		ticketType = "flow"
	}
	err = inTx(ctx, c.application, func(tx *sql.Tx) error {
		for some := range slices.Chunk(names, 50) {
			if err := insertTickets(ctx, tx, ticketType, some); err != nil {
				return err
			}
		}
		began = time.Now()
		return nil
	})
	return began, err
}

func insertTickets(ctx context.Context, tx *sql.Tx, ticketType string, names []string) error {
	var rows []string
	var args []any
	for _, name := range names {
		rows = append(rows, fmt.Sprintf("('%s', $%d, $%d, $%d)", ticketType, len(args)+1, len(args)+2, len(args)+3))
		args = append(args, name, newJob(name).Body, ticketType+":"+name)
	}
	_, err := tx.ExecContext(ctx, `INSERT INTO outbox (effect_type, aggregate_id, payload, idempotency_key) VALUES `+strings.Join(rows, ", ")+
		` ON CONFLICT (idempotency_key) DO NOTHING`, args...)
	return err
}

// refundOrders posts paid orders of a customer with a limit of 0, so that each refund has a book and meets the gate. No
// transaction holds many orders, so the relay is paused meanwhile, and its resumption stands for the COMMIT.
func (c *comandaCourier) refundOrders(ctx context.Context, names []string) (time.Time, error) {
	if err := c.ask(ctx, http.MethodPut, "/api/customers/CUS-8/credit", `{"limit":"0","currency":"MXN"}`); err != nil {
		return time.Time{}, err
	}
	if err := c.ask(ctx, http.MethodPost, "/api/relay/pause", ""); err != nil {
		return time.Time{}, err
	}
	waiting := make(chan string, len(names))
	for _, name := range names {
		waiting <- name
	}
	post := func(ctx context.Context, _ order) error {
		return c.ask(ctx, http.MethodPost, ordersPath, fmt.Sprintf(`{"event_id":"EVT-%s","order_id":%[1]q,"customer_id":"CUS-8","amount":"300.00",`+
			`"currency":"MXN","refs":{"payment":"pi_%[1]s","gateway":"stripe"},"line_items":[{"sku":"CF-ARA-500","quantity":2}]}`, <-waiting))
	}
	if _, _, err := putAll(ctx, post, "", 32, time.Hour, len(names)); err != nil {
		return time.Time{}, err
	}
	began := time.Now()
	return began, c.ask(ctx, http.MethodPost, "/api/relay/resume", "")
}

const (
	// It leaves out the tickets that lead to no request: those that start runs, signals, and delayed steps.
	countStates = `SELECT count(*) FILTER (WHERE status = 'done'), count(*) FILTER (WHERE status = 'pending') FROM outbox WHERE id > $1
	AND effect_type NOT IN ('flow', 'comanda.signal') AND not_before = 0`
	discardRest = `UPDATE outbox SET status = 'discarded', processed_at = created_at WHERE status = 'pending'`
)

func (c *comandaCourier) stop(ctx context.Context) (s states, err error) {
	defer func() { err = errors.Join(err, c.application.Close()) }()
	c.bench.aside[asideMemory], err = c.memory()
	if err := errors.Join(err, c.comanda.stop()); err != nil {
		return s, err
	}
	if err := c.application.QueryRowContext(ctx, countStates, c.before).Scan(&s.done, &s.waiting); err != nil {
		return s, err
	}
	if c.large { // it serves the next round too, and its doctor would take minutes
		_, err := c.application.ExecContext(ctx, discardRest)
		return s, err
	}
	return s, c.doctor()
}
