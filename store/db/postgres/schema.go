package postgres

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"comanda/schema"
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
			"tables and functions before its own: run `ALTER ROLE comanda SET search_path = public` as that role, and start again"
		return refuse(refusal, s, table)
	}
	return nil
}

// sqlRemedy writes the statement that lets this role set up the schema $1, and names the schema's owner. The statement is NULL
// if the schema has tables already, or if the role lacks some other right. It has no AUTHORIZATION, which only a member of this
// role could give.
const sqlRemedy = `SELECT CASE WHEN n.oid IS NULL THEN format('CREATE SCHEMA %I; GRANT USAGE, CREATE ON SCHEMA %1$I TO %I', name, current_user)
	WHEN has_schema_privilege(n.oid, 'USAGE') AND has_schema_privilege(n.oid, 'CREATE') THEN NULL
	WHEN NOT EXISTS (SELECT 1 FROM pg_class WHERE relnamespace = n.oid AND relkind = 'r')
	THEN format('GRANT USAGE, CREATE ON SCHEMA %I TO %I', name, current_user) END,
	nullif(pg_get_userbyid(nspowner), 'pg_database_owner')::text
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
		who := "the database's owner"
		if owner := remedy.text(1); owner != "" {
			who = fmt.Sprintf("the schema's owner %q", owner)
		}
		return refuse("%s can't be set up (%v): have %s run `%s` in it, and start again", s, cause, who, statement)
	}
	return refuse("%s can't be set up (%v): use the role that owns the tables of the schema %q, or name another with ?search_path=NAME", s, cause, c.schema)
}

// SQLObjects names the schema's objects as Objects does. It leaves out an invalid index, a trigger that is switched off,
// and an unlogged table, which a crash would empty.
const SQLObjects = `WITH t AS (SELECT oid, relname, relkind FROM pg_class WHERE relnamespace = ` + ourSchema + ` AND relpersistence = 'p')
	SELECT CASE relkind WHEN 'v' THEN 'view ' ELSE 'table ' END || relname FROM t WHERE relkind IN ('r', 'v')
	UNION ALL SELECT 'index ' || relname FROM t JOIN pg_index ON indexrelid = t.oid WHERE indisvalid
	UNION ALL SELECT 'trigger ' || tgname FROM t JOIN pg_trigger ON tgrelid = t.oid WHERE tgenabled IN ('O', 'A') AND NOT tgisinternal
	UNION ALL SELECT 'constraint ' || conname FROM t JOIN pg_constraint ON conrelid = t.oid
	UNION ALL SELECT 'key ' || row_number() OVER (PARTITION BY relname) || ' of ' || relname FROM t JOIN pg_constraint ON conrelid = t.oid WHERE contype IN ('p', 'u')
	UNION ALL SELECT 'function ' || proname FROM pg_proc WHERE prokind = 'f' AND pronamespace = ` + ourSchema

// Objects names the objects that the steps make, such as "index outbox_pending". Unique keys mostly have no name, and are
// counted. It reads the steps' text, since a role may have no right to apply them a second time.
func Objects(steps []schema.Step) (all []string) {
	const skipped = `--.*|CREATE UNLOGGED TABLE (?s:.*?)\);\n`
	clause := regexp.MustCompile(skipped + `|\b(CREATE|ALTER|DROP) (?:OR REPLACE |UNIQUE |CONSTRAINT )?(TABLE|VIEW|INDEX|TRIGGER|FUNCTION|CONSTRAINT) (\w+)|\bCONSTRAINT (\w+)|\b(PRIMARY KEY|UNIQUE)\b`)
	table, keys := "", map[string]int{}
	for _, step := range steps {
		for _, m := range clause.FindAllStringSubmatch(step.SQL, -1) {
			if m[2] == "TABLE" {
				table = m[3]
			}
			switch verb, object, constraint, key := m[1], strings.ToLower(m[2])+" "+m[3], m[4], m[5]; {
			case verb == "CREATE":
				all = append(all, object)
			case verb == "DROP" && object == "constraint "+table+"_pkey": // the name that the server gives a primary key
				last := fmt.Sprintf("key %d of %s", keys[table], table)
				all = slices.DeleteFunc(all, func(o string) bool { return o == last })
				keys[table]--
			case verb == "DROP":
				all = slices.DeleteFunc(all, func(o string) bool { return o == object || (m[2] == "TABLE" && partOf(table, o)) })
			case constraint != "":
				all = append(all, "constraint "+constraint)
			case key != "":
				keys[table]++
				all = append(all, fmt.Sprintf("key %d of %s", keys[table], table))
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// partOf reports whether an object goes with a table. The steps begin its name with the table's.
func partOf(table, object string) bool {
	kind, name, _ := strings.Cut(object, " ")
	return strings.HasSuffix(name, " of "+table) || (strings.HasPrefix(name, table+"_") && slices.Contains([]string{"index", "trigger", "constraint"}, kind))
}

// withParts has the current schema's parts: its tables, views, routines and operators. Indexes, triggers and sequences follow
// their tables. A part is named as DROP and ALTER do, such as "TABLE outbox".
const withParts = `WITH RECURSIVE parts (classid, objid, part) AS (
	SELECT tableoid, oid, CASE relkind WHEN 'v' THEN 'VIEW ' ELSE 'TABLE ' END || oid::regclass::text FROM pg_class
		WHERE relkind IN ('r', 'v') AND relnamespace = ` + ourSchema + `
	UNION ALL SELECT tableoid, oid, format('ROUTINE %I(%s)', proname, oidvectortypes(proargtypes)) FROM pg_proc WHERE pronamespace = ` + ourSchema + `
	UNION ALL SELECT tableoid, oid, format('OPERATOR %s (%s, %s)', oprname, CASE oprleft WHEN 0 THEN 'NONE' ELSE oprleft::regtype::text END, oprright::regtype)
		FROM pg_operator WHERE oprnamespace = ` + ourSchema + `)`

const sqlParts = withParts + ` SELECT part FROM parts`

// texts returns the first column of a query.
func (c *Conn) texts(ctx context.Context, query string, args ...any) (all []string, err error) {
	r, err := c.one(ctx, query, args...)
	for _, row := range r.rows {
		all = append(all, fmt.Sprint(row[0]))
	}
	return all, err
}

// Logical replication copies rows, and leaves every sequence at its start. This sets each identity column's sequence to the
// largest id that was given, unless it is beyond that. A role that may not set a sequence leaves it as it is.
const sqlAdvanceSequences = `DO $$
DECLARE
  col record;
  drawn bigint;
  given bigint;
BEGIN
  FOR col IN SELECT relname, attname, pg_get_serial_sequence(c.oid::regclass::text, attname) AS counter
    FROM pg_class AS c JOIN pg_attribute ON attrelid = c.oid
    WHERE relnamespace = ` + ourSchema + ` AND relname = ANY ('{TABLES}') AND attidentity <> '' AND NOT attisdropped
  LOOP
    CONTINUE WHEN NOT (has_sequence_privilege(col.counter, 'UPDATE') AND has_sequence_privilege(col.counter, 'SELECT, USAGE'));
    drawn := coalesce(pg_sequence_last_value(col.counter), 0);
    EXECUTE format('SELECT max(%I) FROM %I', col.attname, col.relname) INTO given;
    -- A pruned ticket keeps its id. These tables have no index for it, so they are read only if the sequence is in doubt.
    IF col.relname = 'outbox' AND (drawn = 0 OR drawn < given) THEN
      given := greatest(given, (SELECT max(ticket_id) FROM pruned_keys), (SELECT max(ticket_id) FROM pruned_tickets));
    END IF;
    IF drawn < given THEN
      PERFORM setval(col.counter, given);
    END IF;
  END LOOP;
END $$`

// SQLAdvanceSequences is the statement that moves the sequences of comanda's tables past their rows. It sets none back, and
// leaves an application's tables in the same schema alone.
func (s *Server) SQLAdvanceSequences() string {
	var tables []string
	for _, object := range Objects(s.config.Steps) {
		if name, isTable := strings.CutPrefix(object, "table "); isTable {
			tables = append(tables, name)
		}
	}
	return strings.Replace(sqlAdvanceSequences, "TABLES", strings.Join(tables, ","), 1)
}

// advanceIfCopied is for a start, which writes rows before it begins the epoch of a copy.
func (s *Server) advanceIfCopied(ctx context.Context, c *Conn) error {
	if !s.config.Serves {
		return nil
	}
	copied, err := c.one(ctx, SQLRestored)
	if err != nil {
		return err
	}
	if len(copied.rows) == 0 {
		return nil
	}
	if _, err := c.script(ctx, s.SQLAdvanceSequences()); err != nil {
		return fmt.Errorf("advance the sequences: %w", err)
	}
	return nil
}
