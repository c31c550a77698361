package store

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"comanda/schema"
	"comanda/store/internal/engine"
	"comanda/store/internal/engine/postgres"
)

// Level says how bad the answer of a check is.
type Level string

// Levels of a check.
const (
	LevelOK      Level = "ok"
	LevelWarning Level = "warning" // worth a look; nothing is broken
	LevelWrong   Level = "wrong"   // an invariant, the file's integrity, a setting, a lease that can't be freed, or no space
)

// Check is one finding of the doctor.
type Check struct {
	Name   string `json:"name"`
	SQL    string `json:"sql"` // the query; "" if the file was not asked
	Level  Level  `json:"level"`
	Answer string `json:"answer"`
	Detail string `json:"detail"` // the meaning or the remedy; "" if the answer says it
}

// Examine opens the file at path, runs Doctor and closes it. A file of ours that can't be opened is an answer too: one
// check that is wrong. A foreign file returns the error of Open (ErrRefused). For machine see Machine.
func Examine(ctx context.Context, path, machine string, opt Options) ([]Check, error) {
	if IsURL(path) {
		opt.Synchronous = "OFF" // a server that does not sync is a finding, not a refusal
	}
	db, err := Open(ctx, path, opt)
	if err != nil {
		return whyClosed(ctx, path, err)
	}
	db.groundIfForeign(ctx, machine)
	checks, err := db.Doctor(ctx)
	if err == nil {
		checks = db.shareVerdict(ctx, checks)
	}
	if closeErr := db.Close(); err == nil && closeErr != nil {
		checks = append(checks, Check{Name: "close", Level: LevelWrong, Answer: closeErr.Error()})
	}
	return checks, err
}

// whyClosed tells a file of ours that is damaged or locked away from one that was never ours.
func whyClosed(ctx context.Context, path string, cause error) ([]Check, error) {
	if ctx.Err() != nil || errors.Is(cause, ErrBusy) || errors.Is(cause, postgres.ErrClosedByMove) || IsURL(path) || !engine.MayBeOurs(ctx, path) {
		return nil, cause
	}
	return []Check{{Name: "open", Level: LevelWrong, Answer: cause.Error(), Detail: "if it was a file of comanda, restore it from a backup"}}, nil
}

// Doctor checks the file, the disk under it, the clock, the leases and the invariants. It takes no write lock and removes
// nothing. An error means that it could not go on, not that something is wrong.
func (db *DB) Doctor(ctx context.Context) ([]Check, error) {
	if db.OnServer() {
		return db.doctorOnServer(ctx)
	}
	return runChecks(ctx, db.checkPragmas, db.checkSchema, db.checkIntegrity, db.checkTruth, db.checkTickets, db.checkTargets, db.checkCentre,
		db.checkImpossible, db.checkLeases, db.checkStops, db.checkEpoch, db.checkTasks, db.checkDisk, db.checkClock)
}

func runChecks(ctx context.Context, checks ...func(context.Context) []Check) (all []Check, err error) {
	for _, check := range checks {
		all = append(all, check(ctx)...)
		if err := ctx.Err(); err != nil {
			return nil, fmt.Errorf("the examination was interrupted: %w", err)
		}
	}
	return all, nil
}

// ask runs a query for a check; judge turns its answer into the check's level, answer and detail. A
// query that fails is wrong by itself. An examination reads the whole file and may take as long as that
// takes: no limit of a read holds for it.
func (db *DB) ask(ctx context.Context, name, text string, judge func(Answer, *Check)) Check {
	c := Check{Name: name, SQL: text, Level: LevelOK}
	if db.OnServer() {
		c.SQL = forPostgres(text)
	}
	a, err := db.QueryWhole(ctx, text)
	if err != nil {
		c.Level, c.Answer = LevelWrong, "can't be read: "+err.Error()
		return c
	}
	judge(a, &c)
	return c
}

// firstValue is the first value of an answer as text.
func firstValue(a Answer) string {
	if len(a.Rows) == 0 || len(a.Rows[0]) == 0 {
		return ""
	}
	return fmt.Sprint(a.Rows[0][0])
}

// firstRows shows the first rows of an answer in one line.
func firstRows(a Answer, shown int) string {
	var parts []string
	for i, row := range a.Rows {
		if i == shown {
			parts = append(parts, "…")
			break
		}
		parts = append(parts, strings.Trim(fmt.Sprint(row), "[]"))
	}
	return strings.Join(parts, "; ")
}

func (db *DB) checkPragmas(ctx context.Context) []Check {
	var all []Check
	steps, err := schema.Steps()
	if err != nil {
		return []Check{{Name: "schema", Level: LevelWrong, Answer: err.Error()}}
	}
	ours := []engine.Pragma{
		{Name: "page_size", Want: strconv.Itoa(schema.PageSize)}, {Name: "application_id", Want: strconv.Itoa(schema.ApplicationID)},
		{Name: "user_version", Want: strconv.Itoa(len(steps))}, {Name: "query_only", Want: "1"},
	}
	for _, p := range ours {
		all = append(all, db.ask(ctx, "pragma "+p.Name, "PRAGMA "+p.Name, func(a Answer, c *Check) { judgePragma(p, firstValue(a), c) }))
	}
	for _, p := range engine.WantPragmas("FULL") { // as the writer of this process has them, like every other's
		c := Check{Name: "pragma " + p.Name, SQL: "PRAGMA " + p.Name, Level: LevelOK}
		var got string
		err := db.Update(ctx, func(tx *Tx) error { // the writer's connection has one user
			_, err := tx.find("PRAGMA "+p.Name, nil, &got)
			return err
		})
		if err != nil {
			c.Level, c.Answer = LevelWrong, err.Error()
		} else {
			judgePragma(p, got, &c)
		}
		all = append(all, c)
	}
	return all
}

func judgePragma(p engine.Pragma, got string, c *Check) {
	c.Answer = got
	if got != p.Want {
		c.Level, c.Detail = LevelWrong, "comanda needs "+p.Want+": the file was changed by another program; restore it from a backup"
	}
}

func (db *DB) checkIntegrity(ctx context.Context) []Check {
	return []Check{
		db.ask(ctx, "integrity", "PRAGMA integrity_check", func(a Answer, c *Check) {
			if c.Answer = firstRows(a, 5); c.Answer != "ok" {
				c.Level, c.Detail = LevelWrong, integrityAdvice(a)
			}
		}),
		db.ask(ctx, "foreign keys", "PRAGMA foreign_key_check", noRow("a row points to one that is not there")),
	}
}

func integrityAdvice(a Answer) string {
	var found engine.Findings
	for _, row := range a.Rows {
		found.Add(fmt.Sprint(row[0]))
	}
	switch {
	case found.None():
		return "no page is broken, and orders go on; correct a row that breaks a rule with any SQLite client"
	case len(found.Pages) == 0 && len(found.Indexes) > 0:
		return "an index disagrees with its table; if a running server does not rebuild it, stop it and run REINDEX with sqlite3"
	}
	return "the file is damaged: " + WayOut
}

// noRow judges a query that must find nothing.
func noRow(detail string) func(Answer, *Check) {
	return func(a Answer, c *Check) {
		c.Answer = "no row"
		if n := len(a.Rows) + a.More; n > 0 {
			c.Level, c.Answer, c.Detail = LevelWrong, fmt.Sprintf("%s: %s", rowCount(n), firstRows(a, 5)), detail
		}
	}
}

func rowCount(n int) string {
	if n == 1 {
		return "1 row"
	}
	return strconv.Itoa(n) + " rows"
}
