package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/schema"
)

const (
	sqlInventory = `SELECT current_schema(), count(*), min(relname::text), count(*) FILTER (WHERE relname IN ('writer', 'commits', 'schema_steps')),
	to_regclass(quote_ident(current_schema()) || '.move_progress') IS NOT NULL
	FROM pg_class AS c WHERE relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = current_schema()) AND relkind IN ('r', 'p')
	AND ` + ofNoExtension
	ofNoExtension = `NOT EXISTS (SELECT 1 FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')`
	sqlChecksum   = `SELECT checksum FROM schema_steps WHERE version = $1`
	sqlNoteStep   = `INSERT INTO schema_steps (version, name, checksum, applied_at) VALUES ($1, $2, $3, now_ms())`
	// It is SQLLock without the schema's function, which older schemas lack. So it folds nothing.
	sqlLockAnySchema = sqlVersions + ` AND pg_advisory_xact_lock(` + lockClass + `, 'writer'::regclass::oid::int)::text = '' FOR UPDATE`
	// Released programs compare their schema with oldest, so raising it stops them.
	sqlSetVersion = `UPDATE writer SET oldest = $1, version = $1`
)

// The errors of a process that makes the schema just after another one.
var madeByAnother = []string{"23505", "42P06", "42P07", "42710", "42723"}

// The errors of a step whose table is in use. It must not wait long, since it holds the write lock.
var heldByAnother = []string{"55P03", "40P01"}

// The errors of a role that may not create or use the schema.
var lacksRights = []string{"42501", "3F000"}

const migrationAttempts = 4

// migrate applies the missing steps in one transaction.
func (s *Server) migrate(ctx context.Context) error {
	c := s.newConn(durableCommits+`; SET statement_timeout = 0; SET lock_timeout = 0; SET idle_in_transaction_session_timeout = '10s'`, 0)
	defer c.Close()
	if err := c.connect(ctx); err != nil {
		return err
	}
	err := s.applyMissing(ctx, c)
	for try := 1; try < migrationAttempts && (slices.Contains(madeByAnother, sqlState(err)) || slices.Contains(heldByAnother, sqlState(err))); try++ {
		c.Rollback()
		time.Sleep(s.config.BusyTimeout / 5) // the running processes write meanwhile
		err = s.applyMissing(ctx, c)
	}
	if slices.Contains(heldByAnother, sqlState(err)) {
		return refuse("%s can't be brought up to date while another client, such as pg_dump, uses its tables, and nothing was changed: start again when that has ended; pg_stat_activity shows it", s)
	}
	if slices.Contains(lacksRights, sqlState(err)) {
		return s.refuseRights(ctx, c, err)
	}
	if err != nil {
		return err
	}
	return s.advanceIfCopied(ctx, c)
}

func (s *Server) applyMissing(ctx context.Context, c *Conn) error {
	found, err := c.one(ctx, sqlInventory)
	if err != nil {
		return err
	}
	s.FoundVersion = 0 // missing sets it
	empty, todo, begin := found.number(1) == 0, s.config.Steps, `BEGIN`
	if leftByRelocate := found.number(3) != 3 && found.number(4) == 1; leftByRelocate {
		return s.refuseClosed(ctx, c)
	}
	if isSetUp := found.number(3) == 3; !isSetUp {
		if err := s.refuseDevOutbox(ctx, c); err != nil {
			return err
		}
	}
	if empty {
		if err := s.checkDefaultSchema(ctx, c); err != nil {
			return err
		}
	}
	switch {
	case empty && !s.config.Serves:
		return refuse("%s is empty: run `comanda migrate`, start `comanda serve` once, or give --db another address", s)
	case empty && found.text(0) == "" && c.schema != "":
		begin += `; CREATE SCHEMA IF NOT EXISTS ` + quoteName(c.schema)
	case empty:
	case found.number(3) != 3:
		const refusal = "in %s, the schema %q belongs to another program (it has a table %q), and nothing was touched: " +
			"give comanda a database of its own, or a new schema with ?search_path=NAME"
		return refuse(refusal, s, found.text(0), found.text(2))
	default:
		todo, err = s.missing(ctx, c, sqlVersions)
		if errors.Is(err, errNoVersion) {
			return s.remake(ctx, c)
		}
		if err != nil {
			return err
		}
		if len(todo) == 0 {
			return nil
		}
	}
	if _, err = c.script(ctx, begin); err == nil && !empty {
		todo, err = s.missing(ctx, c, sqlLockAnySchema)
	}
	if err == nil && !empty {
		err = s.limitLockWait(ctx, c)
	}
	if err != nil {
		return err
	}
	if err := applyAll(ctx, c, todo, empty); err != nil {
		return err
	}
	return s.commitMigration(ctx, c)
}

// limitLockWait follows the write lock: see heldByAnother.
func (s *Server) limitLockWait(ctx context.Context, c *Conn) error {
	_, err := c.script(ctx, fmt.Sprintf(`SET LOCAL lock_timeout = %d`, max(1, s.config.BusyTimeout.Milliseconds()/5)))
	return err
}

func (s *Server) commitMigration(ctx context.Context, c *Conn) error {
	c.timeout = s.writeTimeout()
	defer func() { c.timeout = 0 }()
	_, err := c.script(ctx, `COMMIT`)
	return err
}

// missing returns the steps that the database lacks. query reads its versions.
func (s *Server) missing(ctx context.Context, c *Conn, query string) ([]schema.Step, error) {
	r, err := c.one(ctx, query)
	if err != nil {
		return nil, err
	}
	if len(r.rows) == 0 {
		return nil, errNoVersion
	}
	has, steps := versionsIn(r), s.config.Steps
	s.FoundVersion = has.Newest
	if has.ClosedByMove() {
		return nil, s.refuseClosed(ctx, c)
	}
	if has.Oldest > steps[len(steps)-1].Version {
		return nil, refuse("%s was brought to schema %d by a newer comanda: use that one", s, has.Newest)
	}
	for ; len(steps) > 0 && steps[0].Version <= has.Newest; steps = steps[1:] {
		if r, err = c.one(ctx, sqlChecksum, steps[0].Version); err != nil {
			return nil, err
		}
		if r.text(0) != steps[0].Checksum {
			return nil, refuse("schema step %s in %s differs from this program's: it belongs to another build of comanda; use that one", steps[0].Name, s)
		}
	}
	mayUpgrade := s.config.Serves && !s.config.NoMigrate
	if len(steps) > 0 && !mayUpgrade {
		const refusal = "%s was made by an older comanda (it has schema %d, and this program needs %d): " +
			"back it up with pg_dump, then run `comanda migrate`"
		return nil, refuse(refusal, s, has.Newest, steps[len(steps)-1].Version)
	}
	return steps, nil
}

// The first step's timeline() fails where the functions of the WAL are refused, and a released step can't be edited. So
// its row is inserted without that default, and the step that replaces the function fills it in.
const (
	firstState                = `INSERT INTO server_state (id) VALUES (1);`
	firstStateWithoutTimeline = `INSERT INTO server_state (id, timeline) VALUES (1, '');`
)

func applyAll(ctx context.Context, c *Conn, steps []schema.Step, isEmpty bool) error {
	for i, step := range steps {
		if err := apply(ctx, c, step, isEmpty && i == 0); err != nil {
			return fmt.Errorf("schema step %s: %w", step.Name, err)
		}
	}
	return nil
}

func apply(ctx context.Context, c *Conn, step schema.Step, first bool) (err error) {
	if first { // which makes the table of versions
		step.SQL = strings.Replace(step.SQL, firstState, firstStateWithoutTimeline, 1)
	} else {
		_, err = c.one(ctx, sqlSetVersion, step.Version)
	}
	if err == nil {
		_, err = c.script(ctx, step.SQL)
	}
	if err == nil {
		_, err = c.one(ctx, sqlNoteStep, step.Version, step.Name, step.Checksum)
	}
	return err
}
