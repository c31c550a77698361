package move

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"comanda/store/db"
	"comanda/store/db/postgres"
)

// server is the dialect of PostgreSQL. It needs only the rights of the tables' owner.
type server struct{ c conn }

// A session waits for as long as the file's side works.
const sqlSettings = `SET synchronous_commit = on; SET statement_timeout = 0; SET lock_timeout = '1min';
	SET idle_in_transaction_session_timeout = 0; SET idle_session_timeout = 0`

func openServer(ctx context.Context, url string) (*side, error) {
	pool, err := db.Client(url)
	if err != nil {
		return nil, err
	}
	c, err := connect(ctx, pool)
	if err == nil {
		if err = c.exec(ctx, sqlSettings); err != nil {
			_ = c.close()
		}
	}
	return &side{conn: c, dialect: server{c}, name: db.Redact(url)}, err
}

func (s server) lock(ctx context.Context) error {
	return s.c.exec(ctx, `BEGIN; `+postgres.SQLLock)
}

// The version is read by postgres.Versions.ClosedByMove, and by next_seq. An INSERT reads neither, and meets the trigger at
// any isolation level. The lock waits for the open transactions that have inserted a ticket or hold one.
const (
	sqlTurnVersion = `UPDATE writer SET version = -version WHERE (version < 0) <> $1 RETURNING version`
	sqlCloseOutbox = `LOCK outbox IN EXCLUSIVE MODE; CREATE TRIGGER outbox_closed BEFORE INSERT ON outbox FOR EACH STATEMENT
	WHEN (current_setting('comanda.copying', true) IS DISTINCT FROM 'on') EXECUTE FUNCTION closed_by_move()`
)

func (s server) fence(ctx context.Context, closed bool) error {
	turned, err := s.c.texts(ctx, sqlTurnVersion, closed)
	switch {
	case err != nil || len(turned) == 0:
		return err
	case !closed:
		return s.c.exec(ctx, `DROP TRIGGER IF EXISTS outbox_closed ON outbox`)
	}
	if err = s.c.exec(ctx, sqlCloseOutbox); postgres.FaultOf(err) == postgres.Busy {
		return db.Refuse("another client has written to outbox in a transaction that stays open: end it, which pg_stat_activity shows, and run the same command again")
	}
	for waiting := true; err == nil && waiting; { // a file has no arrivals
		err = s.c.scan(ctx, `SELECT admit_tickets() > 0`, &waiting)
	}
	return err
}

func (s server) tableNames(ctx context.Context) ([]string, error) {
	return s.c.texts(ctx, `SELECT tablename FROM pg_tables WHERE schemaname = current_schema() ORDER BY 1`)
}

// session has the methods of postgres.Conn that database/sql does not pass on.
type session interface {
	Stream(ctx context.Context, s postgres.Statement, head func([]string) error, row func([]any) error) error
	Copy(ctx context.Context, into string, rows [][]any) error
}

var _ session = (*postgres.Conn)(nil)

func (s server) stream(ctx context.Context, query string, args []any, row func([]any) error) error {
	if err := s.c.exec(ctx, `BEGIN READ ONLY`); err != nil {
		return err
	}
	err := s.c.Raw(func(c any) error {
		return c.(session).Stream(ctx, postgres.Statement{Text: query, Args: args}, func([]string) error { return nil }, row)
	})
	return cmp.Or(err, s.c.exec(ctx, `ROLLBACK`))
}

const identities = `(SELECT relname, attname, pg_get_serial_sequence(c.oid::regclass::text, attname) AS counter FROM pg_class AS c JOIN pg_attribute ON attrelid = c.oid
	WHERE relnamespace = (SELECT relnamespace FROM pg_class WHERE oid = 'writer'::regclass) AND relkind = 'r' AND attidentity <> '') AS identities`

func (s server) lastIDs(ctx context.Context) (map[string]int64, error) {
	return s.c.numbers(ctx, `SELECT relname, pg_sequence_last_value(counter) FROM `+identities)
}

// empty also switches the triggers off until finish. Done for each page, that would wait for autovacuum.
func (s server) empty(ctx context.Context, all []table) error {
	return s.c.exec(ctx, forEach(all, `ALTER TABLE %s DISABLE TRIGGER USER`, ";")+`; ALTER TABLE outbox ENABLE TRIGGER outbox_closed; TRUNCATE arrivals, `+forEach(all, `%s`, ",")+` RESTART IDENTITY CASCADE`)
}

func (s server) insert(ctx context.Context, t table, rows [][]any) error {
	if err := s.c.exec(ctx, `SET LOCAL comanda.copying = on`); err != nil {
		return err
	}
	return s.c.Raw(func(c any) error { return c.(session).Copy(ctx, t.into(), rows) })
}

// A file counts its tickets by their largest id, a server by their rows.
const sqlTicketsGone = `UPDATE server_state SET tickets_gone = greatest(0, $1 - (SELECT count(*) FROM outbox))`

func (s server) finish(ctx context.Context, all []table, lastIDs map[string]int64) error {
	err := s.c.each(ctx, `SELECT relname, attname, counter FROM `+identities, nil, func(row []any) error {
		return s.c.exec(ctx, fmt.Sprintf(`SELECT setval($1::regclass, nullif(greatest($2, max(%q)), 0)) FROM %q`, row[1], row[0]), row[2], lastIDs[row[0].(string)])
	})
	return cmp.Or(err, s.c.exec(ctx, sqlTicketsGone, lastIDs["outbox"]), s.c.exec(ctx, forEach(all, `ALTER TABLE %[1]s ENABLE TRIGGER USER; ANALYZE %[1]s`, ";")))
}

func (s server) countAsBackup(ctx context.Context) error {
	return s.c.exec(ctx, `UPDATE server_state SET origin = ''`)
}

func (s server) setSeq(ctx context.Context, seq int64) error {
	return s.c.exec(ctx, `INSERT INTO commits (id, seq) SELECT max(id) + 1, $1 FROM commits`, seq)
}

func forEach(all []table, format, separator string) string {
	parts := make([]string, len(all))
	for i, t := range all {
		parts[i] = fmt.Sprintf(format, t.name)
	}
	return strings.Join(parts, separator)
}
