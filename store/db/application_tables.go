package db

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash"
	"regexp"
	"slices"
	"strings"
	"sync"

	"comanda/schema"
)

// An application may keep tables of its own in the file. Its writes to them take no sequence number, and it may write while
// comanda is stopped, so only their contents can tell whether they have changed.

// A virtual table has no root page, and its rows are in ordinary tables. Litestream writes to its own while nothing happens.
const sqlOtherTables = `SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 0 AND name <> 'schema_steps'
	AND substr(name, 1, 7) <> 'sqlite_' AND substr(name, 1, 12) <> '_litestream_'`

// A generated column follows from the others, and may need a function that only the application has.
const sqlStoredColumns = `SELECT name FROM pragma_table_xinfo($1) WHERE hidden = 0 ORDER BY cid`

const (
	sqlDefinitions = `SELECT sql FROM sqlite_schema WHERE tbl_name = $1 ORDER BY name`
	// The star stands for a table's columns, and outbox for its name. An index would change the order of the rows.
	sqlEveryRow = `SELECT * FROM outbox NOT INDEXED`
)

// DigestApplicationTables hashes the definitions and the rows of the tables that are not comanda's. It is "" without any.
func DigestApplicationTables(ctx context.Context, c *sql.Conn) (string, error) {
	notOurs := ` AND name NOT IN (` + ownTables() + `) ORDER BY name`
	tables, err := Texts(ctx, c, sqlOtherTables+notOurs)
	if err != nil {
		return "", err
	}
	if len(tables) == 0 {
		return "", nil
	}
	digest := sha256.New()
	for _, table := range tables {
		if err := digestTable(ctx, c, digest, table); err != nil {
			return "", fmt.Errorf("read the table %s: %w", table, err)
		}
	}
	return hex.EncodeToString(digest.Sum(nil)), nil
}

func digestTable(ctx context.Context, c *sql.Conn, digest hash.Hash, table string) error {
	columns, err := Texts(ctx, c, sqlStoredColumns, table)
	if err != nil {
		return err
	}
	for i, name := range columns {
		columns[i] = "+" + Quote(name) // without its declared type, by which the driver would parse a text as a time
	}
	if err := digestRows(ctx, c, digest, sqlDefinitions, table); err != nil {
		return err
	}
	named := strings.NewReplacer("*", strings.Join(columns, ", "), "outbox", Quote(table))
	return digestRows(ctx, c, digest, named.Replace(sqlEveryRow))
}

func digestRows(ctx context.Context, c *sql.Conn, digest hash.Hash, query string, args ...any) error {
	rows, err := c.QueryContext(ctx, query, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return err
	}
	values := make([]any, len(columns))
	into := make([]any, len(columns))
	for i := range values {
		into[i] = &values[i]
	}
	var encoded []byte
	for rows.Next() {
		if err := rows.Scan(into...); err != nil {
			return err
		}
		encoded = encoded[:0]
		for _, value := range values {
			encoded = appendValue(encoded, value)
		}
		digest.Write(encoded)
	}
	return rows.Err()
}

// appendValue writes a value with its type and length, so that two different rows never give the same bytes.
func appendValue(to []byte, value any) []byte {
	switch v := value.(type) {
	case string:
		return append(binary.AppendUvarint(append(to, 't'), uint64(len(v))), v...)
	case []byte:
		return append(binary.AppendUvarint(append(to, 'b'), uint64(len(v))), v...)
	case int64:
		return binary.AppendVarint(append(to, 'i'), v)
	}
	return fmt.Appendf(to, "%T %v;", value, value)
}

// DigestCache holds the digest of an open file's application tables until another connection or a function commits.
type DigestCache struct {
	mu      sync.Mutex
	valid   bool
	version int64 // see sqlOthers; with the shared commits
	digest  string
}

// Of returns the present DigestApplicationTables of db, which must be a file.
func (cache *DigestCache) Of(ctx context.Context, db *DB) (string, error) {
	cache.mu.Lock()
	defer cache.mu.Unlock()
	var version int64
	var unread error
	// The version comes first, so a commit during the read makes the next call read again.
	if err := db.asWriter(ctx, func() {
		version, unread = db.seam.others()
		version += db.sharing.commits
	}); err != nil {
		return "", err
	}
	if unread != nil {
		return "", unread
	}
	if cache.valid && cache.version == version {
		return cache.digest, nil
	}
	cache.valid = false
	c, done, err := db.OwnReader(ctx)
	if err != nil {
		return "", err
	}
	defer func() { _ = done() }() // nothing was written
	cache.digest, err = DigestApplicationTables(ctx, c)
	if err != nil {
		return "", err
	}
	cache.valid = true
	cache.version = version
	return cache.digest, nil
}

// An upgrade must not take a name that the application uses. refuseTakenNames checks that before the first step.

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

// AndOwnTable adds the condition that a column names a table of comanda's, and none that an application keeps in the file.
func AndOwnTable(column string) string { return ` AND ` + column + ` IN (` + ownTables() + `)` }

var ownTables = sync.OnceValue(func() string {
	steps, _ := schema.Steps() // no file is open if they can't be read
	var names []string
	made := regexp.MustCompile(`(?m)^CREATE TABLE (\w+)`)
	for _, step := range steps {
		for _, m := range made.FindAllStringSubmatch(step.SQL, -1) {
			names = append(names, `'`+m[1]+`'`)
		}
	}
	return strings.Join(names, ", ")
})
