package postgres

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"io"
)

// This file puts a Conn behind database/sql, through which package db scans the rows of both databases. pgx's own
// adapter would add 5 MB to every shop's program, and can't send the statements of several callers at once.

// Pool returns database/sql's view of c.
func (c *Conn) Pool() *sql.DB {
	pool := sql.OpenDB(connector(func(context.Context) (*Conn, error) { return c, nil }))
	pool.SetMaxOpenConns(1)
	return pool
}

// Client opens a database in comanda's schema. It checks and migrates nothing.
func Client(url string) (*sql.DB, error) {
	a, err := parseAddress(url)
	if err != nil {
		return nil, err
	}
	return sql.OpenDB(connector(func(ctx context.Context) (*Conn, error) {
		c := &Conn{address: a, settings: everySession}
		return c, c.connect(ctx)
	})), nil
}

// Answer makes r the result of the next prepared statement, which is then not sent. nil takes that back.
func (c *Conn) Answer(r *Result) { c.answered = r }

type connector func(context.Context) (*Conn, error)

func (f connector) Driver() driver.Driver            { return f }
func (f connector) Open(string) (driver.Conn, error) { return f.Connect(context.Background()) }

func (f connector) Connect(ctx context.Context) (driver.Conn, error) {
	c, err := f(ctx)
	return driverConn{c}, err
}

type driverConn struct{ *Conn }

func (c driverConn) IsValid() bool                            { return c.connected() }
func (c driverConn) Prepare(text string) (driver.Stmt, error) { return driverStmt{c.Conn, text}, nil }

func (c driverConn) Begin() (driver.Tx, error) {
	return c.BeginTx(context.Background(), driver.TxOptions{})
}

// BeginTx lets a transactional effect choose its isolation level. database/sql names the levels as SQL does.
func (c driverConn) BeginTx(_ context.Context, options driver.TxOptions) (driver.Tx, error) {
	statement := `BEGIN`
	level := sql.IsolationLevel(options.Isolation)
	if level != sql.LevelDefault {
		statement += ` ISOLATION LEVEL ` + level.String()
	}
	if options.ReadOnly {
		statement += ` READ ONLY`
	}
	_, err := c.script(context.Background(), statement)
	return c, err
}

func (c driverConn) Commit() error {
	_, err := c.script(context.Background(), `SELECT 1; COMMIT`) // alone, COMMIT ends a failed transaction without an error
	c.Conn.Rollback()
	return err
}

func (c driverConn) Rollback() error {
	c.Conn.Rollback()
	return nil
}

func (c driverConn) ExecContext(ctx context.Context, text string, args []driver.NamedValue) (driver.Result, error) {
	if len(args) > 0 {
		return nil, driver.ErrSkip
	}
	r, err := c.script(ctx, text)
	return driver.RowsAffected(r.Changed), err
}

// driverStmt is prepared at its first use, when the types of its arguments are known.
type driverStmt struct {
	conn *Conn
	text string
}

func (driverStmt) Close() error                               { return nil }
func (driverStmt) NumInput() int                              { return -1 }
func (driverStmt) Exec([]driver.Value) (driver.Result, error) { return nil, errors.ErrUnsupported }
func (driverStmt) Query([]driver.Value) (driver.Rows, error)  { return nil, errors.ErrUnsupported }

func (s driverStmt) ExecContext(ctx context.Context, args []driver.NamedValue) (driver.Result, error) {
	r, err := s.run(ctx, args)
	return driver.RowsAffected(r.Changed), err
}

func (s driverStmt) QueryContext(ctx context.Context, args []driver.NamedValue) (driver.Rows, error) {
	r, err := s.run(ctx, args)
	return (*driverRows)(&r), err
}

func (s driverStmt) run(ctx context.Context, named []driver.NamedValue) (Result, error) {
	if r := s.conn.answered; r != nil {
		s.conn.answered = nil
		return *r, nil
	}
	args := make([]any, len(named))
	for i, arg := range named {
		args[i] = arg.Value
	}
	return s.conn.one(ctx, s.text, args...)
}

// driverRows are in memory, so that a caller may run other statements between two rows, as with SQLite.
type driverRows Result

func (r *driverRows) Columns() []string { return r.columns }
func (r *driverRows) Close() error      { return nil }

func (r *driverRows) Next(into []driver.Value) error {
	if len(r.rows) == 0 {
		return io.EOF
	}
	copy(into, r.rows[0])
	r.rows = r.rows[1:]
	return nil
}
