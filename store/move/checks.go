package move

import (
	"context"
	"errors"
	"fmt"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/db/postgres"
)

// withStore opens a side with all the checks of any command. It skips fn for one that a move has closed.
func withStore(ctx context.Context, address string, opt db.Options, fn func(*store.DB) error) error {
	opt.Readers = 1
	db, err := store.Open(ctx, address, opt)
	if errors.Is(err, postgres.ErrClosedByMove) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(fn(db), db.Close())
}

func noWork(*store.DB) error { return nil }

func notEmpty(address string) error {
	return db.Refuse("%s is not empty, and a move neither merges nor overwrites: give --to a new file, database or ?search_path=NAME", db.Redact(address))
}

// makeTarget makes the target's tables if it has none. It upgrades no other shop.
func makeTarget(ctx context.Context, address string, opt db.Options) error {
	opt.BeforeUpgrade = func(context.Context, string, int, int, db.Options) error { return notEmpty(address) }
	if db.IsURL(address) {
		opt.NoMigrate = true                              // openSide fails on an older schema too
		if s, err := openSide(ctx, address); err == nil { // otherwise store.Open says why
			opt.MustExist = true
			_ = s.close()
		}
	}
	return withStore(ctx, address, opt, noWork)
}

// checkTarget accepts a new target, and the remains of a move that was given up or never closed this source.
func (m *move) checkTarget(ctx context.Context) error {
	switch state := m.to.progress.state; {
	case state == givenUp, m.targetIsOurs():
		return nil
	case state == filling:
		return m.to.closed()
	case state != open:
		return notEmpty(m.To)
	}
	query := `SELECT (` + sqlSeq + `) > 0 OR EXISTS (SELECT 1 FROM processes)`
	for _, t := range m.tables {
		query += fmt.Sprintf(` OR EXISTS (SELECT 1 FROM %s LIMIT 1 OFFSET %d)`, t.name, t.seeded)
	}
	var used bool
	if err := m.to.scan(ctx, query, &used); err != nil || !used {
		return err
	}
	return notEmpty(m.To)
}

// checkDetached keeps a move from silently ending the reads of an application's file, which need comanda on SQLite.
func (m *move) checkDetached(ctx context.Context) error {
	var n int64
	if err := m.from.scan(ctx, `SELECT count(*) FROM comanda_app_db`, &n); err != nil {
		return err
	}
	if n == 0 {
		return nil
	}
	const refusal = "%s reads an application's SQLite file, which comanda on PostgreSQL can't: " +
		"let it read the last row, and run `comanda app-db detach`"
	return db.Refuse(refusal, m.from.name)
}

func (m *move) checkUnclaimed(ctx context.Context) error {
	var n int64
	if err := m.from.scan(ctx, `SELECT count(*) FROM outbox WHERE status = 'processing'`, &n); err != nil || n == 0 {
		return err
	}
	return db.Refuse("%s has tickets in processing (%d): start comanda on it, let its relay take them up, and stop it with Ctrl-C or SIGTERM", m.from.name, n)
}

// listed is the most entries of Report.Obstacles.
const listed = 100

// checkRows lists the rows of a file that PostgreSQL would refuse. A file can hold every row of a server.
func (m *move) checkRows(ctx context.Context) error {
	if db.IsURL(m.From) {
		return nil
	}
	found := 0
	note := func(format string, args ...any) {
		found++
		if found <= listed {
			m.report.Obstacles = append(m.report.Obstacles, fmt.Sprintf(format, args...))
		}
	}
	for _, t := range m.tables {
		m.Progress("checking " + t.name)
		if err := t.findObstacles(ctx, m.from, m.to, note); err != nil {
			return fmt.Errorf("check %s: %w", t.name, err)
		}
	}
	if found > 0 {
		return db.Refuse("%s has values that PostgreSQL can't hold (%d), and nothing was moved: mend the listed rows as `comanda help postgres` shows", m.from.name, found)
	}
	return nil
}

func (t table) findObstacles(ctx context.Context, s, to *side, note func(string, ...any)) error {
	indexed, err := to.texts(ctx, sqlIndexedColumns, t.name)
	if err != nil {
		return err
	}
	err = s.stream(ctx, `SELECT `+list(t.columns, "")+`, `+t.brokenRule()+` FROM `+t.name, nil, func(row []any) error {
		for i, column := range t.columns {
			if text, is := row[i].(string); is && postgres.Storable(text) != text {
				note("%s: %s has NUL or broken UTF-8", t.rowName(row), column)
			}
		}
		if rule := row[len(t.columns)]; rule != nil {
			note("%s: breaks the rule %s", t.rowName(row), rule)
		}
		column, err := t.tooLong(ctx, to, indexed, row)
		if column != "" {
			note("%.100s: %s is too long for an index", t.rowName(row), column)
		}
		return err
	})
	if err != nil {
		return err
	}
	return s.stream(ctx, `SELECT coalesce(', rowid ' || "rowid", ''), parent FROM pragma_foreign_key_check($1)`, []any{t.name}, func(row []any) error {
		note("%s%s: refers to a missing row of %s", t.name, row[0], row[1])
		return nil
	})
}

func (t table) rowName(row []any) string {
	name := t.name
	for i, column := range t.key() {
		name += fmt.Sprintf(", %s %#v", column, row[i])
	}
	return name
}
