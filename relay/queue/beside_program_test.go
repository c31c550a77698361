package queue_test

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"modernc.org/sqlite"

	"comanda/relay/queue"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
)

// The driver keeps these for good, and allows no registration beside an open connection.
func init() {
	sqlite.MustRegisterScalarFunction("my_answer", 0, func(*sqlite.FunctionContext, []driver.Value) (driver.Value, error) { return int64(42), nil })
	sqlite.MustRegisterCollationUtf8("mine", strings.Compare)
	sqlite.RegisterConnectionHook(func(conn sqlite.ExecQuerierContext, dsn string) error {
		if !strings.Contains(dsn, "hooked.db") {
			return nil
		}
		_, _ = conn.ExecContext(context.Background(), `PRAGMA auto_vacuum = FULL`, nil) // it fails on a read-only connection
		return errOf(conn.ExecContext(context.Background(), `PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA foreign_keys = OFF; PRAGMA cache_size = 9`, nil))
	})
}

func TestProgramsHookChangesNoSettingOfComanda(t *testing.T) {
	t.Parallel()
	w := queue.Define("w", func(f plainFlow) queue.Handle[string] {
		return queue.DoTx(f, "ask", func(c plainCall, tx *sql.Tx) (answer string, err error) {
			err = tx.QueryRowContext(c, `SELECT my_answer()`).Scan(&answer)
			return answer, err
		})
	})
	path := filepath.Join(t.TempDir(), "hooked.db")
	for _, key := range []string{"in a new file", "after a restart"} {
		q := start(t, path, w)
		must(w.Run(q, key).Start(t.Context(), nil, struct{}{}, nil))
		wantText(t, must(w.Run(q, key).Await(t.Context())), "42")
		var synchronous string
		noError(t, q.SQLite().QueryRow(`PRAGMA synchronous`).Scan(&synchronous))
		wantText(t, synchronous, "2")
		must(q.SQLite().Exec(`CREATE TABLE IF NOT EXISTS my_names (name TEXT COLLATE mine UNIQUE)`))
		noError(t, q.Close())
	}
	file := must(store.Open(t.Context(), path, db.Options{MustExist: true, Readers: 1}))
	defer file.Close()
	reader, done, err := file.OwnReader(t.Context())
	noError(t, err)
	noError(t, errors.Join(reader.QueryRowContext(t.Context(), `PRAGMA integrity_check`).Scan(new(string)), done()))
}

// The deferred trigger fires at the commit, and needs the tenant's role and path again.
func TestTransactionMayChooseItsTenant(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	database := pgtest.Server(t).URL()
	ask(t, database, `CREATE ROLE member; CREATE SCHEMA tenant; CREATE TABLE tenant.notes (n int); CREATE TABLE tenant.audit (who text);
		CREATE FUNCTION tenant.note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO audit VALUES (current_user); RETURN NULL; END $$;
		CREATE CONSTRAINT TRIGGER note AFTER INSERT ON tenant.notes INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION tenant.note();
		GRANT USAGE ON SCHEMA tenant TO member; GRANT INSERT ON ALL TABLES IN SCHEMA tenant TO member`)
	application := must(sql.Open("pgx", database))
	defer application.Close()
	write := queue.NewTxEffect("write", func(ctx context.Context, tx *sql.Tx, ticket queue.Ticket[string]) (int, error) {
		_, err := tx.ExecContext(ctx, `SET LOCAL ROLE member; SET LOCAL search_path = tenant; INSERT INTO notes VALUES (1)`)
		if ticket.Payload == "dead" {
			return 0, queue.ErrPermanent
		}
		return 1, err
	}, &queue.EffectOptions{RetryBudget: 1, Concurrency: 1})
	q := open(t, queue.Config{Database: database, AppDB: application, Tasks: []queue.Task{write}})
	q.Start()
	for _, key := range []string{"done 1", "dead 2", "done 3"} {
		must(write.Add(t.Context(), q, nil, queue.Ticket[string]{Key: key, Payload: key[:4]}))
		awaitState(t, q, key, key[:4])
	}
	if got := ask(t, database, `SELECT string_agg(who, ' ') FROM tenant.audit`); got != "member member" {
		t.Errorf("the rows were committed by %s", got)
	}
	noError(t, q.Close())
}
