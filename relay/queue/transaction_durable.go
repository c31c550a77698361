package queue

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"fmt"
	"log/slog"
	"sync"
)

// comanda records a step as done right after its commit, so that commit must survive a power cut whatever the pool's settings are.

// The levels of https://sqlite.org/pragma.html#pragma_synchronous.
const (
	synchronousFull  = 2
	synchronousExtra = 3
)

// Both settings end with the transaction. The second has the server end the transaction of a frozen process, whose lock would
// keep every lookup of its key waiting. A stricter value of the pool's stays.
const sqlSetLocal = `SELECT
	set_config('synchronous_commit', CASE current_setting('synchronous_commit') WHEN 'remote_apply' THEN 'remote_apply' ELSE 'on' END, true),
	CASE current_setting('idle_in_transaction_session_timeout')
	WHEN '0' THEN set_config('idle_in_transaction_session_timeout', $5, true) END, ` + keepIdentity

// A function may choose its tenant by SET LOCAL ROLE or SET LOCAL search_path. comanda stores the outcome with the values from before,
// and then puts the function's back, for its deferred triggers. The two that are not in force wait in variables.
const (
	keepIdentity = `set_config('comanda.role', current_setting('role'), true), set_config('comanda.search_path', '=' || current_setting('search_path'), true)`
	keptRole     = `coalesce(nullif(current_setting('comanda.role'), ''), current_setting('role'))`                          // a RESET ALL empties it
	keptPath     = `coalesce(substr(nullif(current_setting('comanda.search_path'), ''), 2), current_setting('search_path'))` // a path may be empty

	sqlSwapIdentity = `SELECT set_config('role', kept_role, true), set_config('search_path', kept_path, true)
	FROM (SELECT ` + keptRole + ` AS kept_role, ` + keptPath + ` AS kept_path, ` + keepIdentity + ` OFFSET 0) AS kept`
	andRestoreIdentity = ` RETURNING set_config('role', ` + keptRole + `, true), set_config('search_path', ` + keptPath + `, true)`
)

// begin returns a transaction whose commit is durable, once it has locked its key. It is rolled back by end or with ctx, unless it
// has been committed. On SQLite it is serializable at any level.
func (t *transactions) begin(ctx context.Context, level sql.IsolationLevel) (tx *sql.Tx, end func(), err error) {
	if t.isSQLite {
		return beginOnSQLite(ctx, t.db)
	}
	tx, err = t.db.BeginTx(ctx, &sql.TxOptions{Isolation: level})
	if err != nil {
		return nil, nil, err
	}
	return tx, func() { _ = tx.Rollback() }, nil // that does nothing after the commit
}

// beginOnSQLite borrows a connection, since SQLite's settings belong to that and can't change inside a transaction.
func beginOnSQLite(ctx context.Context, db *sql.DB) (*sql.Tx, func(), error) {
	conn, err := db.Conn(ctx)
	if err != nil {
		return nil, nil, err
	}
	restore, err := raiseDurability(ctx, conn)
	if err != nil {
		giveBack(conn, restore)
		return nil, nil, err
	}
	// database/sql would roll back in the background when ctx ends, and the settings can only be put back after that.
	tx, err := conn.BeginTx(context.WithoutCancel(ctx), nil)
	if err != nil {
		giveBack(conn, restore)
		return nil, nil, err
	}
	end := sync.OnceFunc(func() {
		_ = tx.Rollback() // it does nothing after the commit
		// SQLite keeps a transaction open whose commit it has refused, and not every driver ends it. Otherwise this fails.
		_, _ = conn.ExecContext(context.Background(), `ROLLBACK`)
		giveBack(conn, restore)
	})
	stopWaiting := context.AfterFunc(ctx, end) // a function that hangs must not keep the lock or the connection
	return tx, func() {
		stopWaiting()
		end()
	}, nil
}

// raiseDurability returns the statements that put the settings back, also with an error.
func raiseDurability(ctx context.Context, conn *sql.Conn) (restore []string, err error) {
	var journalMode string
	err = conn.QueryRowContext(ctx, `PRAGMA journal_mode`).Scan(&journalMode)
	if err != nil {
		return nil, err
	}
	// On macOS, fsync(2) leaves the data in the drive's cache. Other systems ignore fullfsync.
	least := map[string]int{"synchronous": synchronousFull, "fullfsync": 1}
	if journalMode == "delete" { // the commit is the removal of the journal, which only this level syncs
		least["synchronous"] = synchronousExtra
	}
	for pragma, wanted := range least {
		var own int
		err := conn.QueryRowContext(ctx, "PRAGMA "+pragma).Scan(&own)
		if err != nil {
			return restore, err
		}
		if own >= wanted {
			continue
		}
		restore = append(restore, fmt.Sprintf("PRAGMA %s = %d", pragma, own))
		_, err = conn.ExecContext(ctx, fmt.Sprintf("PRAGMA %s = %d", pragma, wanted))
		if err != nil {
			return restore, err
		}
	}
	return restore, nil
}

// giveBack returns a connection to its pool, or has the pool discard it if its settings can't be put back.
func giveBack(conn *sql.Conn, restore []string) {
	for _, statement := range restore {
		_, err := conn.ExecContext(context.Background(), statement)
		if err != nil {
			_ = conn.Raw(func(any) error { return driver.ErrBadConn })
			break
		}
	}
	_ = conn.Close()
}

// warnOfWeakCommits concerns the program's own transactions, such as one that adds a ticket.
func (t *transactions) warnOfWeakCommits(ctx context.Context, log *slog.Logger) error {
	query, advice := `SELECT current_setting('synchronous_commit')`, "synchronous_commit=on"
	if t.isSQLite {
		query, advice = `PRAGMA synchronous`, "synchronous=NORMAL"
	}
	var level string
	err := t.db.QueryRowContext(ctx, query).Scan(&level)
	if err != nil {
		return fmt.Errorf("read the durability of Config.AppDB: %w", err)
	}
	if level == "off" || level == "0" { // under SQLite's NORMAL, the reader of the table syncs a commit before its ticket is sent
		log.Warn("a power cut can undo the program's own commits on Config.AppDB, though not those of transactional effects", "set", advice)
	}
	return nil
}
