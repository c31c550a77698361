package move

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"

	"comanda/store/db"
)

// side is the source or the target, on a connection of its own, since store.Open refuses a closed one.
type side struct {
	conn
	dialect
	name     string   // without a password
	progress progress // as last read or written
}

// dialect has the operations that differ between a file and a server.
type dialect interface {
	lock(context.Context) error // begins a transaction with the write lock
	tableNames(context.Context) ([]string, error)
	stream(ctx context.Context, query string, args []any, row func([]any) error) error // outside a transaction
	lastIDs(context.Context) (map[string]int64, error)                                 // ever given, by table

	// These run under the lock.
	fence(ctx context.Context, closed bool) error // stops processes that have the side open, and other programs' tickets
	empty(context.Context, []table) error
	insert(context.Context, table, [][]any) error // fires no trigger, since counts and sequence numbers come along
	finish(ctx context.Context, all []table, lastIDs map[string]int64) error
	setSeq(context.Context, int64) error
	countAsBackup(context.Context) error // has the next start begin an epoch
}

// openSide reads the progress under the lock, when the last transaction of a killed move has ended.
func openSide(ctx context.Context, address string) (*side, error) {
	open := openFile
	if db.IsURL(address) {
		open = openServer
	}
	s, err := open(ctx, address)
	if err != nil {
		return nil, err
	}
	if err := s.locked(ctx, func() (err error) { s.progress, err = s.readProgress(ctx); return err }); err != nil {
		return nil, errors.Join(fmt.Errorf("read %s: %w", s.name, err), s.close())
	}
	return s, nil
}

func (s *side) locked(ctx context.Context, fn func() error) error {
	err := s.lock(ctx)
	if err == nil {
		err = fn()
	}
	ctx = context.WithoutCancel(ctx)
	if err == nil {
		err = s.exec(ctx, `COMMIT`)
	}
	if err != nil {
		_ = s.exec(ctx, `ROLLBACK`) // it may have ended already
	}
	return err
}

const sqlSeq = `SELECT value FROM sequence`

// conn is the only connection of a pool.
type conn struct {
	*sql.Conn
	pool *sql.DB
}

func connect(ctx context.Context, pool *sql.DB) (conn, error) {
	c, err := pool.Conn(ctx)
	if err != nil {
		_ = pool.Close()
	}
	return conn{c, pool}, err
}

func (c conn) close() error { return errors.Join(c.Close(), c.pool.Close()) }

func (c conn) exec(ctx context.Context, text string, args ...any) error {
	_, err := c.ExecContext(ctx, text, args...)
	return err
}

func (c conn) scan(ctx context.Context, query string, into ...any) error {
	return c.QueryRowContext(ctx, query).Scan(into...)
}

// each hands on rows of nil, int64, string and []byte. A server's answer is in memory as a whole: see dialect.stream.
func (c conn) each(ctx context.Context, query string, args []any, take func([]any) error) error {
	rows, err := c.QueryContext(ctx, query, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	into := make([]any, len(columns))
	for err == nil && rows.Next() {
		row := make([]any, len(columns))
		for i := range row {
			into[i] = &row[i]
		}
		if err = rows.Scan(into...); err == nil {
			err = take(row)
		}
	}
	return cmp.Or(err, rows.Err())
}

func (c conn) texts(ctx context.Context, query string, args ...any) (all []string, err error) {
	err = c.each(ctx, query, args, func(row []any) error {
		all = append(all, fmt.Sprint(row[0]))
		return nil
	})
	return all, err
}

// numbers reads rows of a name and a number; NULL is 0.
func (c conn) numbers(ctx context.Context, query string) (map[string]int64, error) {
	all := map[string]int64{}
	return all, c.each(ctx, query, nil, func(row []any) error {
		all[fmt.Sprint(row[0])], _ = row[1].(int64)
		return nil
	})
}
