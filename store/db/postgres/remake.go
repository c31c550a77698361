package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A dump of the schema alone, such as Rails' structure.sql, has comanda's tables without the rows that the steps insert, and
// so without its version. This file drops those tables and applies the steps again, in one transaction.

var errNoVersion = errors.New("the table writer has no row")

const (
	// sqlDoomed names what dropping some parts would drop with them. $1 has a part in each line. It leaves out the
	// objects that the server makes by itself, since their names differ between databases, and the name of the current schema.
	sqlDoomed = withParts + `, doomed (classid, objid, objsubid, deptype) AS (
		SELECT classid, objid, 0, 'n'::"char" FROM parts WHERE part = ANY (string_to_array($1, E'\n'))
		UNION SELECT d.classid, d.objid, d.objsubid, d.deptype FROM doomed JOIN pg_depend AS d ON refclassid = doomed.classid AND refobjid = doomed.objid)
	SELECT DISTINCT replace(pg_describe_object(classid, objid, objsubid), ' ' || quote_ident(current_schema()) || '.', ' ') FROM doomed
	WHERE deptype <> 'i'
		AND NOT (classid = 'pg_class'::regclass AND objid IN (SELECT oid FROM pg_class WHERE relnamespace = 'pg_toast'::regnamespace))
		AND NOT (classid = 'pg_constraint'::regclass AND objid IN (SELECT oid FROM pg_constraint WHERE contype = 'n'))
	ORDER BY 1`

	// sqlSubscribed finds a subscription of logical replication, which is yet to bring the rows.
	sqlSubscribed = `SELECT 1 FROM pg_subscription_rel WHERE srrelid = 'writer'::regclass`

	// sqlGrants has each right of another role on the schema's tables and views: the part, and the GRANT.
	sqlGrants = withParts + ` SELECT part, format('GRANT %s %s ON %s TO %s %s', privilege_type, columns, c.oid::regclass,
		CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
	FROM parts JOIN pg_class AS c ON c.tableoid = classid AND c.oid = objid,
		LATERAL (SELECT relacl, '' UNION ALL SELECT attacl, format('(%I)', attname) FROM pg_attribute WHERE attrelid = c.oid) AS rights (acl, columns),
		aclexplode(acl)
	WHERE grantee <> relowner`
)

// remake answers errNoVersion. It drops only what the steps make, and only if none of that has a row.
func (s *Server) remake(ctx context.Context, c *Conn) error {
	if !s.config.RemakeEmpty {
		return refuse("%s has comanda's tables without their rows, as after a dump of the schema alone: "+
			"load a whole dump into a new database, or run `comanda migrate` to begin with empty tables", s)
	}
	versions, err := c.script(ctx, `BEGIN; LOCK TABLE writer; `+sqlVersions)
	if err != nil {
		return err
	}
	if len(versions.rows) > 0 { // another process has remade them meanwhile
		c.Rollback()
		return s.applyMissing(ctx, c)
	}
	if err := s.limitLockWait(ctx, c); err != nil {
		return err
	}
	made, err := s.learnObjects(ctx, c)
	if err != nil {
		return err
	}
	parts, err := c.texts(ctx, sqlParts)
	if err != nil {
		return err
	}
	parts = slices.DeleteFunc(parts, func(part string) bool { return !made[part] })
	if err := s.refuseRows(ctx, c, parts); err != nil {
		return err
	}
	if err := s.refuseDependents(ctx, c, parts, made); err != nil {
		return err
	}
	if err := s.replaceParts(ctx, c, parts); err != nil {
		return err
	}
	return s.commitMigration(ctx, c)
}

// learnObjects returns the parts and their dependents that the schema has after any step, since the dump may be of any release.
// It applies the steps in a schema of its own, and undoes that.
func (s *Server) learnObjects(ctx context.Context, c *Conn) (map[string]bool, error) {
	trial := "comanda_trial_" + strings.ToLower(rand.Text())
	_, err := c.script(ctx, `SAVEPOINT trial; CREATE SCHEMA `+trial+`; SET LOCAL search_path = `+trial)
	if slices.Contains(lacksRights, sqlState(err)) {
		return nil, refuse("%s has comanda's tables without their rows, and this role may not create the schema that it takes to make them anew: "+
			"grant it CREATE on the database, or leave comanda's schema out of the dump with pg_dump's --exclude-schema", s)
	}
	if err != nil {
		return nil, err
	}
	made := map[string]bool{}
	for i, step := range s.config.Steps {
		if err := apply(ctx, c, step, i == 0); err != nil {
			return nil, fmt.Errorf("schema step %s: %w", step.Name, err)
		}
		parts, err := c.texts(ctx, sqlParts)
		if err != nil {
			return nil, err
		}
		dependents, err := c.texts(ctx, sqlDoomed, strings.Join(parts, "\n"))
		if err != nil {
			return nil, err
		}
		for _, name := range slices.Concat(parts, dependents) {
			made[name] = true
		}
	}
	_, err = c.script(ctx, `ROLLBACK TO trial`)
	return made, err
}

// refuseRows locks the tables, so that they stay empty.
func (s *Server) refuseRows(ctx context.Context, c *Conn, parts []string) error {
	subscribed, err := c.one(ctx, sqlSubscribed)
	if err != nil {
		return err
	}
	if len(subscribed.rows) > 0 {
		return refuse("%s is waiting for its rows from a subscription, and nothing was dropped: "+
			"let the replication finish, and run `comanda restore --adopt`", s)
	}
	for _, part := range parts {
		table, isTable := strings.CutPrefix(part, "TABLE ")
		if !isTable {
			continue
		}
		found, err := c.script(ctx, `LOCK TABLE `+table+`; SELECT 1 FROM `+table+` LIMIT 1`)
		if err != nil {
			return err
		}
		if len(found.rows) > 0 {
			return refuse("%s has rows in the table %s but none in writer, so it is only a part of a dump, and nothing was dropped: "+
				"load a whole dump into a new database", s, table)
		}
	}
	return nil
}

func (s *Server) refuseDependents(ctx context.Context, c *Conn, parts []string, made map[string]bool) error {
	doomed, err := c.texts(ctx, sqlDoomed, strings.Join(parts, "\n"))
	if err != nil {
		return err
	}
	others := slices.DeleteFunc(doomed, func(name string) bool { return made[name] })
	if len(others) == 0 {
		return nil
	}
	const shown = 5
	if len(others) > shown {
		others = append(others[:shown], fmt.Sprint(len(others)-shown, " more"))
	}
	return refuse("%s has comanda's tables without their rows, as after a dump of the schema alone, and nothing was dropped, "+
		"because other objects depend on them (%s): drop those, run `comanda migrate`, and create them again", s, strings.Join(others, "; "))
}

// replaceParts keeps the rights that other roles have on the tables, such as an application's INSERT.
func (s *Server) replaceParts(ctx context.Context, c *Conn, parts []string) error {
	grants, err := c.one(ctx, sqlGrants)
	if err != nil {
		return err
	}
	var drops strings.Builder
	for _, part := range parts {
		kind, name, _ := strings.Cut(part, " ")
		fmt.Fprintf(&drops, "DROP %s IF EXISTS %s.%s CASCADE;\n", kind, quoteName(c.schema), name) // pg_catalog has a now() too
	}
	if _, err := c.script(ctx, drops.String()); err != nil {
		return err
	}
	if err := applyAll(ctx, c, s.config.Steps, true); err != nil {
		return err
	}
	now, err := c.texts(ctx, sqlParts)
	if err != nil {
		return err
	}
	for _, row := range grants.rows {
		part, grant := fmt.Sprint(row[0]), fmt.Sprint(row[1])
		if !slices.Contains(parts, part) || !slices.Contains(now, part) {
			continue
		}
		if _, err := c.script(ctx, grant); err != nil {
			return err
		}
	}
	return nil
}
