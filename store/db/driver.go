package db

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"modernc.org/sqlite"
)

// The driver called "sqlite" belongs to the program around comanda, which may give it functions, collations and connection hooks.

// DriverName is database/sql's name for a driver of SQLite that has none of those.
const DriverName = "comanda-sqlite"

func init() { sql.Register(DriverName, &sqlite.Driver{}) }

// sharedConnector opens the connections that run the program's statements or check its tables, and so need its functions and
// collations. A hook runs after the settings of the DSN, so those are made again.
type sharedConnector struct {
	driver.Connector
	pragmas  []string
	mayWrite bool
}

func newSharedConnector(dsn string) (driver.Connector, error) {
	connector, err := sqlite.NewConnector(dsn)
	if err != nil {
		return nil, err
	}
	_, query, _ := strings.Cut(dsn, "?")
	settings, err := url.ParseQuery(query)
	c := sharedConnector{Connector: connector, mayWrite: settings.Get("mode") != "ro"}
	for _, name := range []string{"busy_timeout", "auto_vacuum", "journal_mode", "synchronous", "foreign_keys"} {
		if value := settings.Get("_" + name); value != "" {
			c.pragmas = append(c.pragmas, name+" = "+value)
		}
	}
	c.pragmas = append(c.pragmas, settings["_pragma"]...)
	return c, err
}

func openShared(dsn string) (*sql.DB, error) {
	connector, err := newSharedConnector(dsn)
	if err != nil {
		return nil, err
	}
	return sql.OpenDB(connector), nil
}

// Connect implements driver.Connector.
func (c sharedConnector) Connect(ctx context.Context) (driver.Conn, error) {
	conn, err := c.Connector.Connect(ctx)
	if err != nil {
		return nil, err
	}
	if err := c.setAgain(ctx, conn.(sqlite.ExecQuerierContext)); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

func (c sharedConnector) setAgain(ctx context.Context, conn sqlite.ExecQuerierContext) error {
	for _, pragma := range c.pragmas {
		if _, err := conn.ExecContext(ctx, "PRAGMA "+pragma, nil); err != nil {
			return fmt.Errorf("PRAGMA %s: %w", pragma, err)
		}
	}
	if !c.mayWrite {
		return nil
	}
	// auto_vacuum is stored in the file, where a hook can only change it to FULL. Setting it waits for the write lock, so this asks first.
	rows, err := conn.QueryContext(ctx, `PRAGMA auto_vacuum`, nil)
	if err != nil {
		return err
	}
	mode := make([]driver.Value, 1)
	if err := errors.Join(rows.Next(mode), rows.Close()); err != nil {
		return err
	}
	const full = int64(1)
	if mode[0] == full {
		_, err = conn.ExecContext(ctx, `PRAGMA auto_vacuum = INCREMENTAL`, nil)
	}
	return err
}
