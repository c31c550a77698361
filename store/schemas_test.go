package store

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Both lists have a line for each column of a table or view, index and named constraint. It begins with the table.
const (
	partsOfFile = `SELECT s.name || ' ' || s.type || ' ' || c.name || iif(s.type = 'view', '', ' ' || lower(c.type) || iif(c."notnull" OR c.pk, ' not null', ''))
		FROM sqlite_schema AS s, pragma_table_info(s.name) AS c WHERE s.type IN ('table', 'view')
	UNION ALL SELECT s.name || ' index ' || i.name || iif(i."unique", ' unique', '') || iif(i.partial, ' partial', '') || ' ' || (SELECT coalesce(name, 'an expression') FROM pragma_index_info(i.name))
		FROM sqlite_schema AS s, pragma_index_list(s.name) AS i WHERE i.origin = 'c'
	UNION ALL SELECT s.name || ' key ' || (SELECT group_concat(name) FROM pragma_index_info(i.name)) FROM sqlite_schema AS s, pragma_index_list(s.name) AS i WHERE i.origin <> 'c'
	UNION ALL SELECT s.name || ' key ' || c.name FROM sqlite_schema AS s, pragma_table_info(s.name) AS c
		WHERE c.pk AND NOT EXISTS (SELECT 1 FROM pragma_index_list(s.name) WHERE origin = 'pk')
	UNION ALL SELECT 'version ' || max(version) FROM schema_steps`
	partsOfServer = `WITH t AS (SELECT oid, relname::text, relkind FROM pg_class WHERE relnamespace = current_schema()::regnamespace AND relkind IN ('r', 'v'))
	SELECT relname || CASE relkind WHEN 'v' THEN ' view ' || attname ELSE ' table ' || attname || ' '
		|| replace(replace(atttypid::regtype::text, 'bigint', 'integer'), 'bytea', 'blob') || CASE WHEN attnotnull THEN ' not null' ELSE '' END END
		FROM t JOIN pg_attribute ON attrelid = t.oid WHERE attnum > 0 AND NOT attisdropped
	UNION ALL SELECT concat_ws(' ', relname, 'index', indexrelid::regclass, CASE WHEN indisunique THEN 'unique' END, CASE WHEN indpred IS NOT NULL THEN 'partial' END,
		CASE indkey[0] WHEN 0 THEN 'an expression' ELSE pg_get_indexdef(indexrelid, 1, true) END)
		FROM t JOIN pg_index ON indrelid = t.oid WHERE indexrelid NOT IN (SELECT conindid FROM pg_constraint)
	UNION ALL SELECT relname || ' key ' || translate(split_part(pg_get_constraintdef(c.oid), '(', 2), ' ")', '') FROM t JOIN pg_constraint AS c ON conrelid = t.oid WHERE contype IN ('p', 'u')
	UNION ALL SELECT relname || ' constraint ' || conname FROM t JOIN pg_constraint ON conrelid = t.oid
		WHERE contype = 'c' AND conname !~ '_check$' OR contype = 'u' AND conname !~ '_key$'
	UNION ALL SELECT 'version ' || max(version) FROM schema_steps`
)

// The parts that one database has alone.
var (
	onlyInFile   = regexp.MustCompile(`^(sqlite_\w+|sequence|ticket_replaced) `)
	onlyOnServer = regexp.MustCompile(`^(writer|commits|sequence|lost_commits|heartbeats|begun_tickets|arrivals|queue_floors|queue_heads|server_state|timeline_name|origin_proof|comanda_plain_commits|comanda_unfolded\w*|comanda_\w+_counts) | rowid\b`)
)

func TestBothSchemasAgree(t *testing.T) {
	server, _ := openOnServer(t)
	file := openNew(t)
	inFile, onServer := rowsOf(t, file, partsOfFile), rowsOf(t, server, partsOfServer)
	constraint := regexp.MustCompile(`CONSTRAINT\s+(\w+)`)
	for _, row := range rowsOf(t, file, `SELECT name, sql FROM sqlite_schema WHERE type = 'table'`) {
		table, text, _ := strings.Cut(row, " ")
		for _, match := range constraint.FindAllStringSubmatch(text, -1) {
			inFile = append(inFile, table+" constraint "+match[1])
		}
	}
	for _, part := range inFile {
		if !slices.Contains(onServer, part) && !onlyInFile.MatchString(part) {
			t.Errorf("schema/postgres lacks: %s", part)
		}
	}
	for _, part := range onServer {
		if !slices.Contains(inFile, part) && !onlyOnServer.MatchString(part) {
			t.Errorf("schema/steps lacks: %s", part)
		}
	}
}
