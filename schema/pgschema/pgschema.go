// Package pgschema says which schema of a PostgreSQL database has comanda's tables, if nobody has named one. comanda's own
// sessions and an application's transactions follow the same rule.
package pgschema

// Default is the schema of a new database.
const Default = "comanda"

// SQLInstalled lists the schemas that comanda was set up in, as nspname. It knows them by a function, which is still there
// if a table is missing, and whose name no application has.
const SQLInstalled = `SELECT nspname FROM pg_proc JOIN pg_namespace AS n ON n.oid = pronamespace WHERE proname = 'tables_origin'`

// SQLOnPath is an expression of one line. It gives the first such schema on the session's search_path, or NULL.
const SQLOnPath = `(` + SQLInstalled + ` AND nspname = ANY (current_schemas(false))` +
	` ORDER BY array_position(current_schemas(false), nspname) LIMIT 1)`
