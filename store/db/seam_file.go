package db

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"reflect"
	"time"

	"modernc.org/libc"
	sqlitelib "modernc.org/sqlite/lib"
)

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
	return c.direct.commitGathered()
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

// findHandle gets the sqlite3 pointer from the driver, for interrupt. The driver itself interrupts only the first step
// of a query.
func (c *conn) findHandle() error {
	return c.sql.Raw(func(driverConn any) error {
		v := reflect.Indirect(reflect.ValueOf(driverConn))
		if v.Kind() == reflect.Struct {
			v = v.FieldByName("db")
		}
		if !v.IsValid() || v.Kind() != reflect.Uintptr || v.Uint() == 0 {
			return errors.New("the SQLite driver's queries can't be interrupted")
		}
		c.handle = uintptr(v.Uint())
		return nil
	})
}

// interrupt ends the connection's running statements. Later ones are not affected.
func (c *conn) interrupt() {
	tls := libc.NewTLS()
	defer tls.Close()
	sqlitelib.Xsqlite3_interrupt(tls, c.handle)
}

func (db onFile) ownReader(ctx context.Context) (*sql.Conn, func() error, error) {
	return db.aside(ctx, readerDSN(db.path, db.opt.BusyTimeout)+"&_pragma="+readerCache)
}

// growLookaside gives a new connection room for its small allocations (https://sqlite.org/malloc.html#lookaside). Prepared
// statements fill the default, and each value of each row then goes through the driver's one allocator and its lock.
func (c *conn) growLookaside() {
	// The statements that take orders and settle their tickets keep thousands of allocations, mostly for their triggers. SQLite
	// cuts part of this memory into slots of 128 bytes, which gives 6,800 in all.
	const slotBytes, slots = 512, 3000
	c.configure(sqlitelib.SQLITE_DBCONFIG_LOOKASIDE, uintptr(0), int32(slotBytes), int32(slots)) // a refusal costs only speed
}

// stabilizePlans turns on the query planner stability guarantee (https://sqlite.org/queryplanner-ng.html#qpstab), under
// which no plan depends on a bound value. Without it SQLite compiles a statement again at every call if it has a bound
// LIMIT, or compares a parameter with a column that a partial index tests. So a statement gets a partial index only if its
// own text implies the index's condition.
func (c *conn) stabilizePlans() error {
	const on, noReadBack = int32(1), uintptr(0)
	result := c.configure(sqlitelib.SQLITE_DBCONFIG_ENABLE_QPSG, on, noReadBack)
	if result != sqlitelib.SQLITE_OK {
		return fmt.Errorf("turn on SQLite's query planner stability guarantee: result code %d", result)
	}
	return nil
}

// configure calls sqlite3_db_config, and returns its result code.
func (c *conn) configure(option int32, values ...any) int32 {
	tls, args := libc.NewTLS(), libc.NewVaList(values...)
	defer tls.Close()
	defer libc.Xfree(tls, args)
	return sqlitelib.Xsqlite3_db_config(tls, c.handle, option, args)
}
