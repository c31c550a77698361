package guest

import (
	"context"
	"errors"
	"fmt"
)

// Host is what a guest in the process of an open database must fit.
type Host struct {
	Schema       string // of the tables on PostgreSQL
	sqlite, file string
}

const (
	sqlSchema = `SELECT current_schema(), '', ''`
	sqlFile   = `SELECT '', sqlite_source_id() || (SELECT group_concat(compile_options) FROM pragma_compile_options), file
	FROM pragma_database_list WHERE name = 'main'`
)

// HostOf reads what the guests of a database must fit. firstRow asks that database.
func HostOf(onServer bool, firstRow func(text string) ([]any, error)) (Host, error) {
	text := sqlFile
	if onServer {
		text = sqlSchema
	}
	row, err := firstRow(text)
	if err != nil {
		return Host{}, fmt.Errorf("ask where the tables are: %w", err)
	}
	return Host{fmt.Sprint(row[0]), fmt.Sprint(row[1]), fmt.Sprint(row[2])}, nil
}

// Admit refuses a transaction on another file, or of another copy of SQLite. Two copies in one process do not see each
// other's locks (https://sqlite.org/howtocorrupt.html).
func (h Host) Admit(ctx context.Context, tx any) error {
	g, err := guestOf(ctx, tx)
	if err != nil {
		return err
	}
	if h.file == "" { // the host is a server
		return nil
	}
	err = g.mustBeOn(sqlite)
	if err != nil {
		return err
	}
	var its Host
	if err := g.row(sqlFile).Scan(&its.Schema, &its.sqlite, &its.file); err != nil {
		return fmt.Errorf("ask whether the transaction is on %s: %w", h.file, err)
	}
	switch {
	case its.file != h.file:
		return fmt.Errorf("the transaction is on %q, and comanda runs on %q: "+
			"open that file, or give your own database to queue.Config.AppDB", its.file, h.file)
	case its.sqlite != h.sqlite:
		return errors.New(`the transaction is of another SQLite than comanda's, and two in one process damage the file: open it with the driver "sqlite" of modernc.org/sqlite`)
	}
	return nil
}

const (
	sqlite     = "SQLite"
	postgreSQL = "PostgreSQL"

	// PostgreSQL's comments nest and SQLite's do not, so only PostgreSQL adds the 1.
	sqlIsPostgreSQL = "SELECT 0 /* /* */ -- */ + 1\n"
)

var errOtherDatabase = errors.New("this transaction can't add tickets, since it is not on comanda's database")

// mustBeOn refuses a transaction on the other engine, and leaves it usable.
func (g guest) mustBeOn(engine string) error {
	var isPostgreSQL int
	err := g.row(sqlIsPostgreSQL).Scan(&isPostgreSQL)
	if err != nil {
		return fmt.Errorf("ask which database the transaction is on: %w", err)
	}
	its := sqlite
	if isPostgreSQL == 1 {
		its = postgreSQL
	}
	if its != engine {
		const advice = "keep both in one database, or use a later step"
		return fmt.Errorf("%w: it is on %s, and comanda on %s: %s", errOtherDatabase, its, engine, advice)
	}
	return nil
}
