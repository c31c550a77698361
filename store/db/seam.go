package db

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	sqlitelib "modernc.org/sqlite/lib"

	"comanda/schema"
	"comanda/store/db/postgres"
	"comanda/store/platform"
)

// seam is the part of this package that differs between a SQLite file and a PostgreSQL server. Groups, readers and Tx lie
// above it. Its errors are translated.
type seam interface {
	tryBegin(*Tx) error   // takes the write lock, or returns ErrBusy
	checkWrite(*Tx) error // runs under that lock, before any member
	commit(*Tx) error     // writes the sequence and ends the transaction, also after an error
	rollback(*conn)
	others() (int64, error) // changes when another process commits

	beginRead(*read) error
	checkRead(*Tx) error
	cutShort(*conn) // ends a read while its caller still has the connection
	query(ctx context.Context, c *conn, text string, args []any, to RowWriter) error
	ownReader(context.Context) (c *sql.Conn, done func() error, err error)

	damageNote() error                   // is ErrDamaged once any process has set one
	setDamageNote(sentence string) error // "" removes it
}

// onFile is the seam of a SQLite file.
type onFile struct{ *DB }

func (db onFile) tryBegin(tx *Tx) error {
	err := translate(tx.conn.exec(tx.ctx, sqlBeginWrite))
	if err == nil || errors.Is(err, ErrBusy) || errors.Is(err, ErrFull) {
		return err
	}
	db.rollback(tx.conn) // perhaps an earlier rollback failed and its transaction is still open
	return translate(tx.conn.exec(tx.ctx, sqlBeginWrite))
}

// commit ends the transaction. After an error of COMMIT itself the writes may be on disk or not.
func (db onFile) commit(tx *Tx) error {
	if err := tx.writeSeq(); err != nil {
		db.rollback(tx.conn)
		return fmt.Errorf("write the sequence: %w", err)
	}
	if err := db.CheckPath(); err != nil {
		db.rollback(tx.conn)
		return err
	}
	db.activity.enter(Syncing)
	if err := translate(db.runCommit(tx.conn)); err != nil {
		db.rollback(tx.conn)
		return fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
	}
	if err := db.CheckPath(); err != nil { // the file may have been moved during the commit
		return fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
	}
	db.noteCommit(tx)
	return nil
}

func (db onFile) runCommit(c *conn) error {
	if db.opt.Synchronous != "FULL" {
		return c.exec(context.Background(), sqlCommit)
	}
	return c.direct.commitBatched()
}

func (db onFile) checkWrite(tx *Tx) error {
	return cmp.Or(db.checkOverwritten(tx), db.checkVersion(tx))
}

// rollback ignores its error, since SQLite may have rolled back already.
func (onFile) rollback(c *conn) { _ = c.exec(context.Background(), sqlRollback) }

// data_version changes when another connection commits (https://sqlite.org/pragma.html#pragma_data_version), and takes
// no write lock. It is read on the writer's connection, so that this process's commits don't count.
const sqlOthers = `PRAGMA data_version`

func (db onFile) others() (version int64, err error) {
	err = db.writer.direct.each(sqlOthers, nil, func(scan func(...any) error) error { return scan(&version) })
	return version, err
}

func (onFile) beginRead(r *read) error {
	if !r.conn.cacheIsSized {
		_, err := r.conn.sql.ExecContext(context.Background(), "PRAGMA "+readerCache)
		r.conn.cacheIsSized = err == nil // the read itself meets the same error, and reports a corrupt schema as damage
	}
	return translate(r.conn.exec(context.Background(), sqlBeginRead))
}

func (db onFile) checkRead(tx *Tx) error { return db.checkVersion(tx) }

func (onFile) cutShort(c *conn) {
	c.interrupt()
	for code(c.exec(context.Background(), sqlRollback)) == sqlitelib.SQLITE_INTERRUPT { // hit by the interrupt itself, while rows are being closed
		time.Sleep(time.Millisecond)
	}
}

// query runs text in the open read transaction and ends that. It restores query_only, which text may have switched off.
func (onFile) query(ctx context.Context, c *conn, text string, args []any, to RowWriter) error {
	defer func() {
		_ = c.exec(context.Background(), sqlRollback)
		var on bool // setting it makes SQLite prepare every statement of the connection again
		if c.sql.QueryRowContext(context.Background(), `PRAGMA query_only`).Scan(&on) != nil || !on {
			_, _ = c.sql.ExecContext(context.Background(), `PRAGMA query_only = ON`)
		}
	}()
	if err := c.exec(context.Background(), `PRAGMA user_version`); err != nil { // takes the snapshot, inside which SQLite refuses a checkpoint
		return err
	}
	rows, err := c.sql.QueryContext(ctx, text, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return fmt.Errorf("read columns: %w", err)
	}
	if err := to.Head(columns); err != nil {
		return err
	}
	for rows.Next() {
		row := make([]any, len(columns))
		into := make([]any, len(columns))
		for i := range row {
			into[i] = &row[i]
		}
		if err := rows.Scan(into...); err != nil {
			return err
		}
		if err := to.Row(row); err != nil {
			return err
		}
	}
	return rows.Err()
}

func (db onFile) ownReader(ctx context.Context) (*sql.Conn, func() error, error) {
	return db.aside(ctx, readerDSN(db.path, db.opt.BusyTimeout)+"&_pragma="+readerCache)
}

// checkVersion returns ErrOtherSchema when a newer program has migrated the open file. Every transaction begins with
// it, so none runs on an unknown schema.
func (db *DB) checkVersion(tx *Tx) error {
	version := 0
	if _, err := tx.Find(`PRAGMA user_version`, nil, &version); err != nil {
		return fmt.Errorf("read the schema's version: %w", err)
	}
	if version != db.version {
		return fmt.Errorf("%w: it was %d and is %d", ErrOtherSchema, db.version, version)
	}
	return nil
}

// onServer is the seam of a PostgreSQL server.
type onServer struct{ *DB }

// OnServer reports whether the database is PostgreSQL's. It then has no file, -wal, ballast or lock files.
func (db *DB) OnServer() bool { return db.server != nil }

// Folder is the directory of the file, in which its backups may lie too. A server has none, and "" is returned.
func (db *DB) Folder() string {
	if db.OnServer() {
		return ""
	}
	return filepath.Dir(db.Path())
}

// ReadsAreDurable reports whether a row that can be read may be acknowledged. A server shows a row before its standby
// has it, and only a commit waits for that.
func (db *DB) ReadsAreDurable() bool { return !db.OnServer() }

// ServerOf returns a DB's server, or nil. It is no method, since the layers pass those on.
func ServerOf(db *DB) *postgres.Server { return db.server }

// openServer is Open for a URL. The clocks are the database's, unless opt has others.
func openServer(ctx context.Context, url string, given Options) (*DB, error) {
	if given.Steps == nil {
		given.Steps = schema.PostgresSteps
	}
	opt := given.WithDefaults()
	steps, err := opt.Steps()
	if err != nil {
		return nil, err
	}
	for i := range steps {
		steps[i].SQL = mutateSchema(steps[i].SQL)
	}
	server, err := postgres.Open(ctx, postgres.Config{URL: url, Steps: steps, Serves: !opt.MustExist, Durable: opt.Synchronous == "FULL",
		NoMigrate: opt.NoMigrate, RemakeEmpty: opt.RemakeEmpty, BusyTimeout: opt.BusyTimeout, Heartbeat: opt.Heartbeat, Uptime: uptime(), Log: opt.Log})
	if err != nil {
		return nil, unlessInterrupted(ctx, postgres.Redact(url), translate(err))
	}
	if given.Now == nil {
		opt.Now = server.Now
	}
	if given.Boot == nil { // this machine's time service says nothing about that clock
		opt.sharedClock, opt.Synchronised = true, func() (bool, error) { return false, nil }
	}
	if given.Space == nil { // SQL can't tell
		opt.Space = func(string) (Space, error) { return Space{}, errors.ErrUnsupported }
	}
	db := newDB(server.String(), opt)
	db.server, db.seam, db.version = server, onServer{db}, steps[len(steps)-1].Version
	db.foundVersion = server.FoundVersion
	db.writer = db.adopt(server.Writer.Conn)
	db.readers.inTurns = true
	for range opt.Readers {
		db.readers.put(db.adopt(server.Reader()))
	}
	db.addPlainSessions()
	go db.commitLoop()
	if !opt.MustExist {
		go db.watchServer()
	}
	return db, nil
}

// ReadServerAsItIs is ReadAsItIs for a URL.
func ReadServerAsItIs(url string, read func(*sql.DB) error) error {
	client, err := postgres.Client(url)
	if err != nil {
		return translate(err)
	}
	defer client.Close()
	return translate(read(client))
}

// Relocate is postgres.Relocate with this package's errors.
func Relocate(ctx context.Context, from, to string, onlyCheck bool) error {
	steps, err := schema.PostgresSteps()
	if err != nil {
		return err
	}
	return translate(postgres.Relocate(ctx, from, to, steps, onlyCheck))
}

// uptime returns a monotonic clock in milliseconds, which counts the machine's sleep where it can.
func uptime() func() int64 {
	began := time.Now()
	return func() int64 {
		if _, ms := platform.BootClock(); ms > 0 {
			return ms
		}
		return time.Since(began).Milliseconds()
	}
}

func (db *DB) adopt(session *postgres.Conn) *conn {
	pool := session.Pool()
	c := &conn{session: session, prepared: map[string]*sql.Stmt{}}
	c.sql, _ = pool.Conn(context.Background()) // it connects nothing, so it can't fail
	db.pools, db.conns = append(db.pools, pool), append(db.conns, c)
	return c
}

// admitted ends a transaction that has just begun if a migration has left this program behind.
func (db onServer) admitted(c *conn, v postgres.Versions, err error) error {
	if err == nil && (db.version < v.Oldest || db.version > v.Newest) {
		db.rollback(c)
		if v.ClosedByMove() {
			return serverError{postgres.RefuseClosed(db.path, "stop this process"), []error{ErrOtherSchema}}
		}
		return fmt.Errorf("%w: it was %d and is %d", ErrOtherSchema, db.version, v.Newest)
	}
	return translate(err)
}

func (db onServer) tryBegin(tx *Tx) error {
	db.activity.enter(Locked)
	v, err := db.server.Writer.Begin(tx.ctx)
	tx.trips.shared = true
	return db.admitted(tx.conn, v, err)
}

func (db onServer) beginRead(r *read) error {
	if r.isView { // see checkRead
		return nil
	}
	_, err := db.readFirst(r.ctx, r.conn)
	return err
}

// readFirst begins a read with its first statements.
func (db onServer) readFirst(ctx context.Context, c *conn, first ...postgres.Statement) ([]postgres.Result, error) {
	v, results, err := c.session.BeginRead(ctx, first...)
	if err != nil && ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return results, db.admitted(c, v, err)
}

// checkRead leaves BEGIN to a view's first statements. If they fail, a migration may be the cause, which BEGIN alone tells.
func (db onServer) checkRead(tx *Tx) error {
	tx.trips = trips{shared: true, answers: map[string]postgres.Result{}}
	tx.trips.begin = func(first []postgres.Statement) ([]postgres.Result, error) {
		results, err := db.readFirst(tx.ctx, tx.conn, first...)
		if err != nil && len(first) > 0 && !errors.Is(err, ErrAway) {
			if _, err = db.readFirst(tx.ctx, tx.conn); err == nil {
				return tx.conn.session.Send(tx.ctx, first...)
			}
		}
		if err != nil {
			tx.trips.refused = fmt.Errorf("begin to read: %w", err)
		}
		return results, err
	}
	return nil
}

func (db onServer) commit(tx *Tx) error {
	var seq *int64
	if tx.used {
		seq, tx.wrote = &tx.next, true
	}
	db.activity.enter(Syncing)
	return translate(db.server.Writer.Commit(tx.ctx, seq, tx.counts))
}

func (db onServer) others() (int64, error) {
	version, err := db.server.Writer.Others(context.Background())
	if err == nil && !db.opt.MustExist && db.server.Writer.Unsettled() { // an idle server must tell the others what it has seen
		go func() { _ = db.Update(context.Background(), func(*Tx) error { return nil }) }() // the next poll tries again
	}
	return version, err
}

func (db onServer) checkWrite(tx *Tx) error {
	if tx.waitsForTables {
		if _, err := tx.Exec(postgres.SQLWaitForTables); err != nil {
			return err
		}
	}
	db.server.Writer.AllowOptimistic()
	mayLackCommits, err := db.server.Writer.FollowTimeline(tx.ctx)
	if !mayLackCommits || db.opt.AfterFailover == nil {
		return translate(err)
	}
	return db.opt.AfterFailover(tx)
}

func (onServer) rollback(c *conn) { c.session.Rollback() }

// cutShort waits for a running statement, which its context cancels on the server.
func (onServer) cutShort(c *conn) { c.session.Rollback() }

func (onServer) query(ctx context.Context, c *conn, text string, args []any, to RowWriter) error {
	return c.session.Stream(ctx, postgres.Statement{Text: text, Args: args}, to.Head, to.Row)
}

func (db onServer) ownReader(ctx context.Context) (*sql.Conn, func() error, error) {
	session, err := db.server.OwnReader(ctx)
	if err != nil {
		return nil, nil, cmp.Or(ctx.Err(), translate(err))
	}
	return onlyConn(ctx, session.Pool())
}

func (db onServer) damageNote() error {
	switch t := db.server.Damage(); {
	case t.LostCommits > 0:
		return damaged(t.Loss())
	case t.Note != "":
		return damaged(t.Note)
	}
	return nil
}

func (db onServer) setDamageNote(sentence string) error {
	return translate(db.server.SetNote(context.Background(), sentence))
}
