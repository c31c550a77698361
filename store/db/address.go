package db

import (
	"database/sql"

	"comanda/store/db/postgres"
)

// IsURL reports whether the value of --db names a PostgreSQL database rather than a file.
func IsURL(db string) bool { return postgres.IsURL(db) }

// Redact returns the value of --db as logs and pages may show it: a URL loses its password.
func Redact(db string) string {
	if IsURL(db) {
		return postgres.Redact(db)
	}
	return db
}

// CheckURL finds the fault of a PostgreSQL address without connecting. The path of a file has none.
func CheckURL(db string) error {
	if !IsURL(db) {
		return nil
	}
	return ReadServerAsItIs(db, func(*sql.DB) error { return nil })
}

// Client opens a PostgreSQL database as another program would, for proofs and tests. Arguments and values have SQLite's types.
func Client(url string) (*sql.DB, error) { return postgres.Client(url) }
