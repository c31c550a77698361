package backup

import (
	"context"
	"database/sql"
	"errors"
	"slices"

	"comanda/schema"
	"comanda/store/db"
)

// Summary tells a person which shop a file holds, and how much of it.
type Summary struct {
	Manifest           // only Shop, Schema, Seq and Orders
	Name        string // of the letterhead, or ""
	Articles    int64
	LastOrderAt int64 // Unix milliseconds; 0 without an order
	Matters     bool  // it has a real target or a till, so its loss is one
	Traded      bool  // it has real orders, sales, tickets or customers' debts; otherwise its orders are trials
	// Owner is a user who may operate, admin if possible; "" if there is none.
	Owner, OwnersPassword string
}

// ErrNotOurs says that a SQLite file is another program's.
var ErrNotOurs = errors.New("this is no file of comanda")

const (
	sqlHasRealTarget = `SELECT EXISTS (SELECT 1 FROM targets WHERE mode = 'real')`
	// A real target's finished tickets have an attempt, unless they were pruned.
	sqlSendsForReal = `SELECT EXISTS (SELECT 1 FROM targets WHERE mode = 'real') AND EXISTS (SELECT 1 FROM outbox WHERE status <> 'done' AND status <> 'discarded')
	OR EXISTS (SELECT 1 FROM attempts WHERE target <> '' AND kind <> 'claim')`
	sqlHasPruned     = `SELECT EXISTS (SELECT 1 FROM pruned_orders) AND EXISTS (SELECT 1 FROM targets WHERE mode = 'real')`
	sqlHasPrunedKeys = `SELECT EXISTS (SELECT 1 FROM pruned_keys) AND EXISTS (SELECT 1 FROM targets WHERE mode = 'real')`
	sqlHasBooked     = `SELECT EXISTS (SELECT 1 FROM till_series WHERE epoch >= 0)` // the others are reserved
	// The till, a connected shop and a sender with a secret of its own each put their name on an order.
	sqlHasNamedOrder = `SELECT EXISTS (SELECT 1 FROM events WHERE source <> '')`
	sqlHasRealOrder  = `SELECT EXISTS (SELECT 1 FROM orders) AND EXISTS (SELECT 1 FROM targets WHERE mode = 'real')`
	sqlHasAccounts   = `SELECT EXISTS (SELECT 1 FROM credit_entries)`
	sqlAnOwner       = `SELECT name, password FROM accounts WHERE role = 'operate' ORDER BY name <> 'admin', name LIMIT 1`
)

var signsOfTrade = []string{sqlHasBooked, sqlHasAccounts, sqlHasRealOrder, sqlHasPruned, sqlHasPrunedKeys, sqlSendsForReal, sqlHasNamedOrder}

// SummaryAt reads a file of any schema, which may be in use, and changes nothing.
func SummaryAt(ctx context.Context, path string) (g Summary, err error) {
	err = db.Inspect(ctx, path, func(c *sql.Conn) error {
		var app int
		if err := c.QueryRowContext(ctx, `PRAGMA application_id`).Scan(&app); err != nil {
			return err
		} else if app != schema.ApplicationID {
			return ErrNotOurs
		}
		errs := []error{g.describe(ctx, c)}
		ask := func(query string, into ...any) {
			if err := unlessOlder(c.QueryRowContext(ctx, query).Scan(into...)); !errors.Is(err, sql.ErrNoRows) {
				errs = append(errs, err)
			}
		}
		is := func(query string) (yes bool) { ask(query, &yes); return yes }
		ask(`SELECT name FROM letterhead`, &g.Name)
		ask(`SELECT count(*) FROM articles`, &g.Articles)
		ask(`SELECT decided_at FROM orders ORDER BY rowid DESC LIMIT 1`, &g.LastOrderAt)
		ask(sqlAnOwner, &g.Owner, &g.OwnersPassword)
		g.Traded = slices.ContainsFunc(signsOfTrade, is)
		g.Matters = slices.ContainsFunc([]string{sqlHasRealTarget, SQLUsesTill, sqlHasBooked, sqlSendsForReal}, is)
		return errors.Join(errs...)
	})
	return g, err
}

// onlyTrials reports whether the file at path is of another shop than the copy, and has never traded.
func onlyTrials(ctx context.Context, path, copy string) bool {
	old, unread := SummaryAt(ctx, path)
	now, err := describeFile(ctx, copy)
	return unread == nil && err == nil && !old.Traded && old.Shop != now.Shop
}

// Matters reports whether the open file has a real target or a till.
func (tx *Tx) Matters() (matters bool, err error) {
	if _, err = tx.sql.Find(sqlHasRealTarget, nil, &matters); err == nil && !matters {
		_, err = tx.sql.Find(SQLUsesTill, nil, &matters)
	}
	return matters, err
}
