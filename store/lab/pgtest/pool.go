package pgtest

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"comanda/schema"
)

// Making the tables costs more than most tests do, so tests borrow schemas from a pool. It lives in the database, where
// all test binaries share it: an advisory lock marks a schema as borrowed, and its comment says how to empty it.

// PoolVar is the environment variable with the prefix of the pool's schemas. They stay until DropPool.
const PoolVar = "COMANDA_TEST_POOL"

const (
	// sqlShape changes with any DDL in the schema.
	sqlShape = `WITH own AS (SELECT objid AS id FROM pg_depend WHERE refclassid = 'pg_namespace'::regclass AND refobjid = to_regnamespace(current_schema()))
	SELECT md5(string_agg(x::text, ' ' ORDER BY x::text)) FROM own, LATERAL (
		SELECT xmin FROM pg_class WHERE oid = id UNION ALL SELECT xmin FROM pg_proc WHERE oid = id UNION ALL
		SELECT xmin FROM pg_attribute WHERE attrelid = id UNION ALL SELECT xmin FROM pg_index WHERE indrelid = id UNION ALL
		SELECT xmin FROM pg_trigger WHERE tgrelid = id UNION ALL SELECT xmin FROM pg_constraint WHERE conrelid = id) AS made (x)`

	sqlNoteReset = `DO $$ DECLARE r record; seed json; script text := ''; BEGIN
	FOR r IN SELECT relname, relkind FROM pg_class WHERE relnamespace = to_regnamespace(current_schema()) AND relkind IN ('r', 'S') LOOP
		IF r.relkind = 'S' THEN
			script := script || format('SELECT setval(%L, 1, false);', r.relname);
			CONTINUE;
		END IF;
		script := script || format('DO $d$ BEGIN IF pg_relation_size(%1$L) > 0 THEN DELETE FROM %1$I; END IF; END $d$;', r.relname);
		EXECUTE format('SELECT json_agg(one) FROM %I AS one', r.relname) INTO seed;
		IF seed IS NOT NULL THEN
			script := script || format('INSERT INTO %1$I SELECT * FROM json_populate_recordset(NULL::%1$I, %2$L);', r.relname, seed);
		END IF;
	END LOOP;
	EXECUTE format('COMMENT ON SCHEMA %I IS %L', current_schema(), (` + sqlShape + `) || script);
	END $$`

	// Switching the triggers off needs a superuser. Other roles get a new schema each time.
	sqlReset = `DO $$ DECLARE note text := obj_description(to_regnamespace(current_schema()), 'pg_namespace'); BEGIN
	IF starts_with(note, (` + sqlShape + `)) IS NOT TRUE THEN RAISE 'changed'; END IF;
	SET LOCAL session_replication_role = replica;
	EXECUTE substr(note, 33);
	END $$`
)

// Migrated returns the URL of a schema that is as open leaves a new one. It is the test's own until the test ends.
func Migrated(t testing.TB, open func(url string) io.Closer) string {
	t.Helper()
	return MigratedAs(t, "", open)
}

// MigratedAs is Migrated for an open that leaves other rows than store.Open does. Each kind has schemas of its own.
func MigratedAs(t testing.TB, kind string, open func(url string) io.Closer) string {
	t.Helper()
	c := connect(t)
	t.Cleanup(c.close)
	steps, err := schema.PostgresSteps()
	check(t, err, "")
	prefix := fmt.Sprintf("%s_%08x_", cmp.Or(os.Getenv(PoolVar), "test_pool"), crc32.ChecksumIEEE(fmt.Append([]byte(kind), steps)))
	name := c.ask(`SELECT '` + prefix + `' || n FROM generate_series(1, 1000) AS n WHERE pg_try_advisory_lock(hashtext('` + prefix + `'), n) LIMIT 1`)
	c.ask(`SET search_path = ` + name)
	url := inSchema(Database(t), name)
	if c.Exec(context.Background(), sqlReset).Close() != nil {
		c.ask(`DROP SCHEMA IF EXISTS ` + name + ` CASCADE; CREATE SCHEMA ` + name)
		check(t, open(url).Close(), "")
		c.ask(sqlNoteReset)
	}
	return url
}

// DropPool drops the schemas of the pool with this prefix.
func DropPool(t testing.TB, prefix string) {
	t.Helper()
	c := connect(t)
	defer c.close()
	for name := range strings.FieldsSeq(c.ask(`SELECT string_agg(nspname, ' ') FROM pg_namespace WHERE starts_with(nspname, '` + prefix + `_')`)) {
		c.ask(`DROP SCHEMA ` + name + ` CASCADE`)
	}
}

// Address turns the Path of a test's store.DB, which lacks the password, into a value for store.Open.
func Address(t testing.TB, path string) string {
	t.Helper()
	if _, name, found := strings.Cut(path, "search_path="); found {
		return inSchema(Database(t), name)
	}
	return path
}

type session struct {
	*pgconn.PgConn
	t testing.TB
}

// spare holds the sessions that earlier tests have used. One that has read the catalogue before empties a schema in a
// fraction of a new one's time. They are kept as bare connections, since a PgConn's timer and channels belong to the
// synctest bubble that made them.
var spare struct {
	sync.Mutex
	conns []*pgconn.HijackedConn
}

// takeSpare returns nil if there is none.
func takeSpare() *pgconn.HijackedConn {
	spare.Lock()
	defer spare.Unlock()
	if len(spare.conns) == 0 {
		return nil
	}
	first := spare.conns[0]
	spare.conns = spare.conns[1:]
	return first
}

func connect(t testing.TB) session {
	t.Helper()
	url := Database(t)
	if bare := takeSpare(); bare != nil {
		c, err := pgconn.Construct(bare)
		check(t, err, "")
		return session{c, t}
	}
	c, err := pgconn.Connect(context.Background(), url)
	check(t, err, "")
	s := session{c, t}
	s.ask(`SET lock_timeout = '30s'; SET client_min_messages = error; SET synchronous_commit = off; SET jit = off`)
	return s
}

// close gives the borrowed schema back, and keeps the session for another test unless it is broken.
func (s session) close() {
	bare, err := s.release()
	if err != nil {
		_ = s.Close(context.Background())
		return
	}
	spare.Lock()
	defer spare.Unlock()
	spare.conns = append(spare.conns, bare)
}

func (s session) release() (*pgconn.HijackedConn, error) {
	if err := s.Exec(context.Background(), `SELECT pg_advisory_unlock_all()`).Close(); err != nil {
		return nil, err
	}
	if err := s.SyncConn(context.Background()); err != nil {
		return nil, err
	}
	return s.Hijack()
}

// ask returns the first value of the answer, if any.
func (s session) ask(text string) string {
	s.t.Helper()
	all, err := s.Exec(context.Background(), text).ReadAll()
	check(s.t, err, "")
	if len(all) == 0 || len(all[0].Rows) == 0 {
		return ""
	}
	return string(all[0].Rows[0][0])
}
