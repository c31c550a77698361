package db

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"

	"modernc.org/sqlite"

	"comanda/schema"
)

// An application may keep its own tables in comanda's file. This file keeps each from taking or breaking those of the other.

var createsObject = regexp.MustCompile(`(?m)^(?:CREATE (?:UNIQUE )?(?:TABLE|INDEX|VIEW|TRIGGER)|ALTER TABLE \w+ RENAME TO) (\w+)`)

// namesCreatedBy returns them in lower case, since SQLite ignores that of names.
func namesCreatedBy(script string) (names []string) {
	for _, match := range createsObject.FindAllStringSubmatch(script, -1) {
		names = append(names, strings.ToLower(match[1]))
	}
	return names
}

// refuseTakenNames precedes the first step of an upgrade. One that stopped halfway would leave a file that no release opens.
func refuseTakenNames(ctx context.Context, conn *sql.Conn, steps []schema.Step) error {
	var version int
	var present string
	const sqlNames = `SELECT user_version, (SELECT group_concat(lower(name), char(10)) FROM sqlite_schema) FROM pragma_user_version`
	if err := conn.QueryRowContext(ctx, sqlNames).Scan(&version, &present); err != nil { // at once, since another process may be upgrading
		return err
	}
	version = min(version, len(steps))
	var taken []string
	for _, step := range steps[version:] {
		for _, name := range namesCreatedBy(step.SQL) {
			if strings.Contains("\n"+present+"\n", "\n"+name+"\n") {
				taken = append(taken, name)
			}
		}
	}
	for _, step := range steps[:version] { // a later step may build one of these anew
		own := namesCreatedBy(step.SQL)
		taken = slices.DeleteFunc(taken, func(name string) bool { return slices.Contains(own, name) })
	}
	if len(taken) == 0 {
		return nil
	}
	slices.Sort(taken)
	return Refuse("the upgrade needs names that another program uses in this file: %s. Rename its tables, indexes or triggers, "+
		"and start again; the file is still at schema %d", strings.Join(slices.Compact(taken), ", "), version)
}

// OpenGuarded opens a pool whose statements can't drop or alter a table, an index, a view or a trigger of comanda.
func OpenGuarded(dsn string, log *slog.Logger) (*sql.DB, error) {
	baseline, _, err := schema.Baseline()
	if err != nil {
		return nil, err
	}
	connector, err := sqlite.NewConnector(dsn)
	if err != nil {
		return nil, err
	}
	return sql.OpenDB(guardedConnector{Connector: connector, ownNames: namesCreatedBy(baseline), log: log}), nil
}

type guardedConnector struct {
	driver.Connector
	ownNames []string
	log      *slog.Logger
}

func (c guardedConnector) Connect(ctx context.Context) (driver.Conn, error) {
	conn, err := c.Connector.Connect(ctx)
	if err != nil {
		return nil, err
	}
	if err := conn.(sqlite.AuthorizerRegisterer).RegisterAuthorizer(c.authorize); err != nil {
		return nil, errors.Join(fmt.Errorf("guard comanda's tables: %w", err), conn.Close())
	}
	return conn, nil
}

// authorize logs its reason, since SQLite's own error only says "not authorized".
func (c guardedConnector) authorize(action sqlite.AuthorizerActionCode, first, second, database, _ string) sqlite.AuthorizerReturnCode {
	name := first
	switch action {
	case sqlite.AuthAlterTable:
		database, name = first, second
	case sqlite.AuthDropTable, sqlite.AuthDropIndex, sqlite.AuthDropView, sqlite.AuthDropTrigger:
	default:
		return sqlite.AuthorizerOK
	}
	if database != "main" || !slices.Contains(c.ownNames, strings.ToLower(name)) {
		return sqlite.AuthorizerOK
	}
	c.log.Error("a statement that drops or alters a part of comanda's schema is not authorized: "+
		"give your table another name, or keep your tables in a file of their own with Config.AppDB", "name", name)
	return sqlite.AuthorizerDeny
}

// PoolBeside is OpenGuarded for this database's own file. A server has no file, so its pool is nil.
func (db *DB) PoolBeside(dsnOf func(path string) string, log *slog.Logger) (*sql.DB, error) {
	if db.OnServer() {
		return nil, nil
	}
	return OpenGuarded(dsnOf(db.Path()), log)
}
