package main

import (
	"context"
	"database/sql"
	"log/slog"

	"github.com/dbos-inc/dbos-transact-golang/dbos"
	_ "github.com/dbos-inc/dbos-transact-golang/dbos/driver/sqlite" // the same SQLite as comanda's
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"comanda/store/db"
)

// dbosDatabase is the pool that DBOS shares with its application.
type dbosDatabase struct {
	config dbos.Config
	inTx   func(ctx context.Context, fn func(tx any) error) error
	close  func() error
}

func (d dbosDatabase) newContext(ctx context.Context) (dbos.Context, error) {
	d.config.AppName = "peers"
	d.config.Logger = slog.New(slog.DiscardHandler)
	return dbos.NewContext(ctx, d.config)
}

// openDBOSDatabase gives a file the pragmas of all others. By itself DBOS takes synchronous=NORMAL, which loses commits at a
// power cut. It is faster with one connection than with its own eight.
func openDBOSDatabase(ctx context.Context, s site) (dbosDatabase, error) {
	if !db.IsURL(s.path) {
		db, err := openFile(ctx, s.path)
		if err != nil {
			return dbosDatabase{}, err
		}
		return dbosDatabase{
			config: dbos.Config{SQLiteSystemDB: db},
			inTx: func(ctx context.Context, fn func(any) error) error {
				return inTx(ctx, db, func(tx *sql.Tx) error { return fn(tx) })
			},
			close: db.Close,
		}, nil
	}
	pool, err := pgxpool.New(ctx, s.path+"&pool_max_conns=16&pool_min_conns=8")
	if err != nil {
		return dbosDatabase{}, err
	}
	return dbosDatabase{
		config: dbos.Config{SystemDBPool: pool, DatabaseSchema: s.schema},
		inTx: func(ctx context.Context, fn func(any) error) error {
			return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error { return fn(tx) })
		},
		close: func() error {
			pool.Close()
			return nil
		},
	}, nil
}
