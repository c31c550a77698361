package db

import (
	"context"
	"database/sql"
	"regexp"
	"slices"
	"strings"

	"comanda/schema"
)

// An application may keep its own tables in comanda's file. This file keeps an upgrade from taking their names.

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
