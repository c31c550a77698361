package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"

	"comanda/schema/pgschema"
)

// sqlFindSchema chooses the schema for an address without the parameter search_path. It takes the first of these:
//
//   - the schema on the role's path that comanda is in;
//   - one on that path that comanda has left by Relocate, so that the start is refused;
//   - that of a search_path in the parameter options or in PGOPTIONS, which is NULL if it does not exist;
//   - the default. A search_path of the role or the database does not count, since it may be the application's.
const sqlFindSchema = `SELECT coalesce(` + pgschema.SQLOnPath + `,
	(SELECT min(schemaname) FROM pg_views WHERE viewname = 'move_progress' AND schemaname = ANY (current_schemas(false))),
	CASE source WHEN 'client' THEN current_schema() ELSE '` + pgschema.Default + `' END) FROM pg_settings WHERE name = 'search_path'`

// findSchema returns the schema of the address's sessions, or "" if the client's own search_path leads nowhere. The first
// session decides for all later ones, so that a process never works in two schemas.
func (a address) findSchema(ctx context.Context, session *pgconn.PgConn) (string, error) {
	if a.schema != "" {
		return a.schema, nil
	}
	if a.foundSchema.Load() == nil {
		name, err := oneText(ctx, session, sqlFindSchema)
		if err != nil {
			return "", err
		}
		a.foundSchema.CompareAndSwap(nil, &name)
	}
	return *a.foundSchema.Load(), nil
}

const (
	sqlInstalledElsewhere = pgschema.SQLInstalled + ` AND nspname <> $1 ORDER BY 1 LIMIT 1`

	// PostgreSQL's default search_path begins with "$user". So a role's namesake schema hides that role's tables in public.
	sqlHiddenTable = `SELECT tablename FROM pg_tables WHERE schemaname = 'public' AND tableowner = current_user AND current_user = $1
	AND (SELECT strpos(reset_val, '$user') > 0 FROM pg_settings WHERE name = 'search_path') ORDER BY 1 LIMIT 1`
)

// checkDefaultSchema refuses to set up an empty schema that nobody has named, where that would do harm.
func (s *Server) checkDefaultSchema(ctx context.Context, c *Conn) error {
	if s.address.schema != "" || c.schema != pgschema.Default {
		return nil
	}
	all, err := c.Send(ctx, Statement{sqlInstalledElsewhere, []any{c.schema}}, Statement{sqlHiddenTable, []any{c.schema}})
	if err != nil {
		return err
	}
	if other := all[0].text(0); other != "" {
		const refusal = "%s has comanda's tables in the schema %q, which is not on this role's search_path: " +
			"add search_path=%[2]s to the address, or search_path=comanda for a second, empty comanda"
		return refuse(refusal, s, other)
	}
	if table := all[1].text(0); table != "" {
		const refusal = "%s can't be set up, because the role comanda also owns the table %q in public, and would find comanda's " +
			"tables and functions before its own: run `ALTER ROLE comanda SET search_path = public`, and start again"
		return refuse(refusal, s, table)
	}
	return nil
}

// sqlRemedy writes the statement that lets this role set up the schema $1. It is NULL if the schema has tables already, or
// if the role lacks some other right.
const sqlRemedy = `SELECT CASE WHEN n.oid IS NULL THEN format('CREATE SCHEMA %I AUTHORIZATION %I', name, current_user)
	WHEN has_schema_privilege(n.oid, 'USAGE') AND has_schema_privilege(n.oid, 'CREATE') THEN NULL
	WHEN NOT EXISTS (SELECT 1 FROM pg_class WHERE relnamespace = n.oid AND relkind = 'r')
	THEN format('GRANT USAGE, CREATE ON SCHEMA %I TO %I', name, current_user) END
	FROM (SELECT $1::text AS name) AS wanted LEFT JOIN pg_namespace AS n ON nspname = name`

// refuseRights says what to do after a migration has failed for lack of a right or of a schema.
func (s *Server) refuseRights(ctx context.Context, c *Conn, cause error) error {
	if c.schema == "" {
		return refuse("%s can't be set up (%v): create the schema that its options or PGOPTIONS name", s, cause)
	}
	c.Rollback()
	remedy, err := c.one(ctx, sqlRemedy, c.schema)
	if err != nil {
		return fmt.Errorf("%w; ask for the role's rights: %w", cause, err)
	}
	if statement := remedy.text(0); statement != "" {
		return refuse("%s can't be set up (%v): have the database's owner run `%s` in it, and start again", s, cause, statement)
	}
	return refuse("%s can't be set up (%v): use the role that owns the tables of the schema %q, or name another with ?search_path=NAME", s, cause, c.schema)
}
