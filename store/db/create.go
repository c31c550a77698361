package db

import (
	"context"
	"database/sql"
	"fmt"
	"slices"

	"comanda/schema"
)

// create gives a new file its schema in one transaction, so that a kill or a full disk leaves either all of it or no
// table at all. It does nothing if another process got there first.
func (m migration) create(ctx context.Context, steps []schema.Step) error {
	return inTransaction(ctx, m.conn, func(ctx context.Context) error {
		version, err := currentVersion(ctx, m.conn)
		if err != nil {
			return err
		}
		if version > 0 {
			return nil
		}
		if err := CreateSchema(ctx, m.conn, steps); err != nil {
			return err
		}
		if err := m.recordSteps(ctx, steps); err != nil {
			return fmt.Errorf("record the migrations: %w", err)
		}
		return writeHeader(ctx, m.conn, len(steps))
	})
}

// CreationUnfinished reports whether a file has got its header and no schema, as after a kill or a full disk in the first
// start. Such a file has never held a row, and counts as empty.
func CreationUnfinished(ctx context.Context, path string) bool {
	if sizeOf(path) != schema.PageSize || wasUsed(path) {
		return false
	}
	h, err := headerOf(ctx, path)
	return err == nil && h.awaitsSchema()
}

// recordSteps marks the migrations as applied, so that a new file is upgraded later like any other.
func (m migration) recordSteps(ctx context.Context, steps []schema.Step) error {
	insert, err := m.conn.PrepareContext(ctx, sqlNoteStep)
	if err != nil {
		return err
	}
	defer insert.Close()
	now := m.opt.Now().UnixMilli()
	for _, step := range steps {
		if _, err := insert.ExecContext(ctx, step.Version, step.Name, step.Checksum, now); err != nil {
			return err
		}
	}
	return nil
}

// CreateSchema gives an empty SQLite database the objects and seed rows that the migrations lead to. It leaves the table
// schema_steps empty.
func CreateSchema(ctx context.Context, conn *sql.Conn, steps []schema.Step) error {
	script, rest, err := baselineFor(steps)
	if err != nil {
		return err
	}
	if _, err := conn.ExecContext(ctx, mutateSchema(script)); err != nil {
		return fmt.Errorf("create the schema: %w", err)
	}
	for _, step := range rest {
		if _, err := conn.ExecContext(ctx, step.SQL); err != nil {
			return fmt.Errorf("schema step %s: %w", step.Name, err)
		}
	}
	return nil
}

// baselineFor returns the script to start with, and the migrations that must follow it. An older schema, such as that
// of a dump, has no baseline and is built from all its migrations.
func baselineFor(steps []schema.Step) (script string, rest []schema.Step, err error) {
	script, version, err := schema.Baseline()
	if err != nil {
		return "", nil, err
	}
	own, err := schema.Steps()
	if err != nil {
		return "", nil, err
	}
	includesBaseline := len(steps) >= version && slices.Equal(steps[:version], own[:version])
	if !includesBaseline {
		return sqlStepsTable, steps, nil
	}
	// SQLite stores each definition as it was written, and every new connection parses all of them again.
	return compactSQL(script), steps[version:], nil
}

// Object is a table, an index, a trigger or a view.
type Object struct{ Kind, Name, SQL string }

// The migrations don't create schema_steps, and opening a file checks it by itself.
const sqlObjects = `SELECT type, name, sql FROM sqlite_schema WHERE sql IS NOT NULL AND name <> 'schema_steps'
	ORDER BY type <> 'table', rowid`

// SchemaOf returns the objects that the migrations lead to, tables first. Compare their texts with SameSQL.
func SchemaOf(ctx context.Context, steps []schema.Step) (all []Object, err error) {
	err = InMemory(ctx, func(conn *sql.Conn) error {
		if err := CreateSchema(ctx, conn, steps); err != nil {
			return err
		}
		rows, err := conn.QueryContext(ctx, sqlObjects)
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			var o Object
			if err := rows.Scan(&o.Kind, &o.Name, &o.SQL); err != nil {
				return err
			}
			all = append(all, o)
		}
		return rows.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("build the schema in memory: %w", err)
	}
	return all, nil
}
