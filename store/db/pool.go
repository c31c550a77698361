package db

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"modernc.org/sqlite"

	"comanda/schema"
)

// Pool is an application's pool of connections to comanda's file. Its statements can't drop or alter a table, an index, a view or
// a trigger of comanda, add a trigger to its tables, or set the pragmas that identify its schema.
//
// A function of Part.Call gets a transaction of this pool, so that the statements which the application has prepared work in it.
// For that long, its connection passes everything on to the writer's.
type Pool struct {
	*sql.DB
	connector driver.Connector
	ownNames  []string
	log       *slog.Logger
}

// OpenPool opens a Pool.
func OpenPool(dsn string, log *slog.Logger) (*Pool, error) {
	baseline, _, err := schema.Baseline()
	if err != nil {
		return nil, err
	}
	connector, err := newSharedConnector(dsn)
	if err != nil {
		return nil, err
	}
	p := &Pool{connector: connector, ownNames: namesCreatedBy(baseline), log: log}
	p.DB = sql.OpenDB(poolConnector{connector, p})
	return p, nil
}

// PoolBeside is OpenPool for this database's own file. A server has no file, so its pool is nil.
func (db *DB) PoolBeside(dsnOf func(path string) string, log *slog.Logger) (*Pool, error) {
	if db.OnServer() {
		return nil, nil
	}
	return OpenPool(dsnOf(db.Path()), log)
}

// PoolConn is a connection for Part.Call. It is taken before the part begins, since the pool may be limited, and its other users
// may be waiting for the write lock.
type PoolConn struct {
	*sql.Conn
	pool *Pool
}

type forCallKey struct{}

// ConnForCall returns a connection that the caller must close.
func (p *Pool) ConnForCall(ctx context.Context) (PoolConn, error) {
	conn, err := p.Conn(context.WithValue(ctx, forCallKey{}, true))
	return PoolConn{conn, p}, err
}

// authorize logs its reason, since SQLite's own error only says "not authorized".
func (p *Pool) authorize(action sqlite.AuthorizerActionCode, first, second, database, _ string) sqlite.AuthorizerReturnCode {
	name := first
	switch action {
	case sqlite.AuthAlterTable:
		database, name = first, second
	case sqlite.AuthCreateTrigger:
		name = second
	case sqlite.AuthPragma:
		return p.authorizePragma(strings.ToLower(first), second, database)
	case sqlite.AuthDropTable, sqlite.AuthDropIndex, sqlite.AuthDropView, sqlite.AuthDropTrigger:
	default:
		return sqlite.AuthorizerOK
	}
	if database != "main" || !slices.Contains(p.ownNames, strings.ToLower(name)) {
		return sqlite.AuthorizerOK
	}
	p.log.Error("a statement that drops or alters a part of comanda's schema, or adds a trigger to it, is not authorized: "+
		"if you meant a table of your own, give it another name, or keep your tables in a file of their own with Config.AppDB", "name", name)
	return sqlite.AuthorizerDeny
}

// authorizePragma keeps a migration tool from taking user_version for its own. value is "" for a read.
func (p *Pool) authorizePragma(name, value, database string) sqlite.AuthorizerReturnCode {
	identifiesSchema := name == "user_version" || name == "application_id"
	isInMain := database == "" || database == "main"
	if !identifiesSchema || !isInMain || value == "" {
		return sqlite.AuthorizerOK
	}
	p.log.Error("a statement that sets a pragma of comanda's schema is not authorized: "+
		"keep your schema's version in a table, or your tables in a file of their own with Config.AppDB", "name", name)
	return sqlite.AuthorizerDeny
}

type poolConnector struct {
	driver.Connector
	pool *Pool
}

// Connect implements driver.Connector. A connection for a call opens the file only once the application uses it too.
func (c poolConnector) Connect(ctx context.Context) (driver.Conn, error) {
	conn := &poolConn{pool: c.pool}
	if ctx.Value(forCallKey{}) != nil {
		return conn, nil
	}
	return conn, conn.open(ctx)
}

// The driver's types, as far as database/sql uses them.
type (
	driverConn interface {
		driver.Conn
		driver.ConnBeginTx
		driver.ConnPrepareContext
		driver.ExecerContext
		driver.QueryerContext
		driver.Pinger
		driver.SessionResetter
		driver.Validator
		sqlite.AuthorizerRegisterer
	}
	driverStmt interface {
		driver.Stmt
		driver.StmtExecContext
		driver.StmtQueryContext
	}
)

// poolConn implements the interfaces of driverConn, where its methods are documented.
type poolConn struct {
	pool *Pool
	own  driverConn // nil until it is needed
	call *call      // nil outside Part.Call
}

func (c *poolConn) open(ctx context.Context) error {
	if c.own != nil {
		return nil
	}
	conn, err := c.pool.connector.Connect(ctx)
	if err != nil {
		return err
	}
	if err := conn.(driverConn).RegisterAuthorizer(c.pool.authorize); err != nil {
		return errors.Join(fmt.Errorf("guard comanda's tables: %w", err), conn.Close())
	}
	c.own = conn.(driverConn)
	return nil
}

// Unwrap leads to the driver's connection, for its own functions. It is nil if that can't be opened.
func (c *poolConn) Unwrap() driver.Conn {
	_ = c.open(context.Background())
	return c.own
}

func (c *poolConn) Close() error {
	if c.own == nil {
		return nil
	}
	return c.own.Close()
}

func (c *poolConn) IsValid() bool { return c.own == nil || c.own.IsValid() }

func (c *poolConn) ResetSession(ctx context.Context) error {
	if c.own == nil {
		return nil
	}
	return c.own.ResetSession(ctx)
}

func (c *poolConn) Ping(ctx context.Context) error {
	if err := c.open(ctx); err != nil {
		return err
	}
	return c.own.Ping(ctx)
}

func (c *poolConn) Begin() (driver.Tx, error) {
	return c.BeginTx(context.Background(), driver.TxOptions{})
}

func (c *poolConn) BeginTx(ctx context.Context, options driver.TxOptions) (driver.Tx, error) {
	c.call, _ = ctx.Value(callKey{}).(*call)
	if c.call != nil {
		return callTx{c}, nil
	}
	if err := c.open(ctx); err != nil {
		return nil, err
	}
	return c.own.BeginTx(ctx, options)
}

func (c *poolConn) ExecContext(ctx context.Context, text string, args []driver.NamedValue) (driver.Result, error) {
	if c.call != nil {
		return c.call.exec(ctx, text, args)
	}
	if err := c.open(ctx); err != nil {
		return nil, err
	}
	return c.own.ExecContext(ctx, text, args)
}

func (c *poolConn) QueryContext(ctx context.Context, text string, args []driver.NamedValue) (driver.Rows, error) {
	if c.call != nil {
		return c.call.query(ctx, text, args)
	}
	if err := c.open(ctx); err != nil {
		return nil, err
	}
	return c.own.QueryContext(ctx, text, args)
}

func (c *poolConn) Prepare(text string) (driver.Stmt, error) {
	return c.PrepareContext(context.Background(), text)
}

func (c *poolConn) PrepareContext(ctx context.Context, text string) (driver.Stmt, error) {
	s := &poolStmt{conn: c, text: text}
	if c.call != nil {
		return s, nil
	}
	return s, s.prepare(ctx)
}

// callTx is a function's transaction. Only its Part can commit.
type callTx struct{ conn *poolConn }

func (t callTx) Commit() error {
	_ = t.Rollback() // it can't fail
	return errors.New("a transactional function must not commit")
}

func (t callTx) Rollback() error {
	t.conn.call.wasEndedByFunction.Store(true)
	t.conn.call = nil
	return nil
}

// poolStmt implements driverStmt.
type poolStmt struct {
	conn *poolConn
	text string
	own  driverStmt // nil until it is needed
}

func (s *poolStmt) prepare(ctx context.Context) error {
	if s.own != nil {
		return nil
	}
	if err := s.conn.open(ctx); err != nil {
		return err
	}
	own, err := s.conn.own.PrepareContext(ctx, s.text)
	s.own, _ = own.(driverStmt)
	return err
}

func (s *poolStmt) Close() error {
	if s.own == nil {
		return nil
	}
	return s.own.Close()
}

func (*poolStmt) NumInput() int { return -1 }

// database/sql calls these two only for a statement that lacks the ones with a context.
func (*poolStmt) Exec([]driver.Value) (driver.Result, error) { return nil, errors.ErrUnsupported }
func (*poolStmt) Query([]driver.Value) (driver.Rows, error)  { return nil, errors.ErrUnsupported }

func (s *poolStmt) ExecContext(ctx context.Context, args []driver.NamedValue) (driver.Result, error) {
	if s.conn.call != nil {
		return s.conn.call.exec(ctx, s.text, args)
	}
	if err := s.prepare(ctx); err != nil {
		return nil, err
	}
	return s.own.ExecContext(ctx, args)
}

func (s *poolStmt) QueryContext(ctx context.Context, args []driver.NamedValue) (driver.Rows, error) {
	if s.conn.call != nil {
		return s.conn.call.query(ctx, s.text, args)
	}
	if err := s.prepare(ctx); err != nil {
		return nil, err
	}
	return s.own.QueryContext(ctx, args)
}
