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
	pragmas []string
}

func newSharedConnector(dsn string) (driver.Connector, error) {
	connector, err := sqlite.NewConnector(dsn)
	if err != nil {
		return nil, err
	}
	_, query, _ := strings.Cut(dsn, "?")
	settings, err := url.ParseQuery(query)
	c := sharedConnector{Connector: connector}
	for _, name := range []string{"busy_timeout", "journal_mode", "synchronous", "foreign_keys"} {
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
	for _, pragma := range c.pragmas {
		if _, err := conn.(driver.ExecerContext).ExecContext(ctx, "PRAGMA "+pragma, nil); err != nil {
			return nil, errors.Join(fmt.Errorf("PRAGMA %s: %w", pragma, err), conn.Close())
		}
	}
	return conn, nil
}
