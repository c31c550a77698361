package doctor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"comanda/schema"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/db/postgres"
	"comanda/store/outbox"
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

	// By these a page tells the check, and names it in its own language.
	Code string `json:"-"`
	Of   string `json:"-"` // the setting, target or the like, where one code has several checks
}

// ShopChecks are the codes of the checks that every database gets, though only a shop has what they examine.
var ShopChecks = []string{"both_ways", "balances", "event_decided", "decision_whole", "overpaid", "named_twice", "book_amounts", "refund_booked",
	"refused_bodies", "differing_events", "credit_mode"}

// OnlyForShop reports whether a report without a shop leaves the check out. One that has found something stays.
func (c Check) OnlyForShop() bool { return c.Level == LevelOK && slices.Contains(ShopChecks, c.Code) }

func (c Check) of(subject string) Check {
	c.Of = subject
	return c
}

// Examine is Doctor for a file that was opened for it alone. It sees the file as a start on this machine would, and lets
// running servers know of damage.
func Examine(ctx context.Context, db *DB, machine string) ([]Check, error) {
	outbox.GroundAsAtStart(ctx, db.outboxDB, machine)
	checks, err := db.Checks(ctx)
	if err == nil {
		checks = db.shareVerdict(ctx, append(checks, checkMachineID(db, machine)...))
	}
	return checks, err
}

// WhyClosed tells a file of ours that is damaged or locked away from one that was never ours.
func WhyClosed(ctx context.Context, path string, cause error) ([]Check, error) {
	if ctx.Err() != nil || errors.Is(cause, db.ErrBusy) || errors.Is(cause, postgres.ErrClosedByMove) || postgres.IsURL(path) || !db.MayBeOurs(ctx, path) {
		return nil, cause
	}
	return []Check{{Code: "open", Name: "open", Level: LevelWrong, Answer: cause.Error(), Detail: "if it was a file of comanda, restore it from a backup"}}, nil
}

// Checks checks the file, the disk under it, the clock, the leases and the invariants. It takes no write lock and removes
// nothing. An error means that it could not go on, not that something is wrong.
func (d *DB) Checks(ctx context.Context) ([]Check, error) {
	if d.OnServer() {
		return d.doctorOnServer(ctx)
	}
	all, err := d.run(ctx, checkPragmas, checkSchema, checkIntegrity, CheckTruth, CheckTickets, checkTargets, checkSources, checkReads, checkLogin, checkCentre, checkCreditMode,
		checkAppDB, CheckImpossible, twice(checkLeases), twice(checkStops), checkEpoch, checkTasks, checkDisk, checkMachine, checkClock)
	d.nameRepair(ctx, all)
	return all, err
}

func (d *DB) run(ctx context.Context, checks ...func(context.Context, *DB) []Check) (all []Check, err error) {
	for _, check := range checks {
		all = append(all, check(ctx, d)...)
		if err := ctx.Err(); err != nil {
			return nil, fmt.Errorf("the examination was interrupted: %w", err)
		}
	}
	return all, nil
}

// twice repeats checks that read a list of processes and then ask whether each lives. One that stops cleanly in between
// looks dead, and is gone from the second list.
func twice(check func(context.Context, *DB) []Check) func(context.Context, *DB) []Check {
	return func(ctx context.Context, db *DB) []Check {
		if all := check(ctx, db); !slices.ContainsFunc(all, func(c Check) bool { return c.Level != LevelOK }) {
			return all
		}
		return check(ctx, db)
	}
}

// ask runs a query for a check; judge turns its answer into the check's level, answer and detail. A
// query that fails is wrong by itself. An examination reads the whole file and may take as long as that
// takes: no limit of a read holds for it.
func (d *DB) ask(ctx context.Context, code, name, text string, judge func(db.Answer, *Check)) Check {
	c := Check{Code: code, Name: name, SQL: text, Level: LevelOK}
	if d.OnServer() {
		c.SQL = postgres.Text(text)
	}
	a, err := d.QueryWhole(ctx, text)
	if err != nil {
		c.Level, c.Answer = LevelWrong, "can't be read: "+err.Error()
		return c
	}
	judge(a, &c)
	return c
}

// firstValue is the first value of an answer as text.
func firstValue(a db.Answer) string {
	if len(a.Rows) == 0 || len(a.Rows[0]) == 0 {
		return ""
	}
	return fmt.Sprint(a.Rows[0][0])
}

// firstRows shows the first rows of an answer in one line.
func firstRows(a db.Answer, shown int) string {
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

func checkPragmas(ctx context.Context, database *DB) []Check {
	var all []Check
	steps, err := schema.Steps()
	if err != nil {
		return []Check{{Code: "schema", Name: "schema", Level: LevelWrong, Answer: err.Error()}}
	}
	ours := []db.Pragma{
		{Name: "page_size", Want: strconv.Itoa(schema.PageSize)}, {Name: "application_id", Want: strconv.Itoa(schema.ApplicationID)},
		{Name: "user_version", Want: strconv.Itoa(len(steps))}, {Name: "query_only", Want: "1"},
	}
	for _, p := range ours {
		all = append(all, database.ask(ctx, "pragma", "pragma "+p.Name, "PRAGMA "+p.Name, func(a db.Answer, c *Check) { judgePragma(p, firstValue(a), c) }).of(p.Name))
	}
	for _, p := range db.WantPragmas("FULL") { // as the writer of this process has them, like every other's
		c := Check{Code: "pragma", Of: p.Name, Name: "pragma " + p.Name, SQL: "PRAGMA " + p.Name, Level: LevelOK}
		var got string
		err := database.Update(ctx, func(tx *Tx) error { // the writer's connection has one user
			_, err := tx.sql.Find("PRAGMA "+p.Name, nil, &got)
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

func judgePragma(p db.Pragma, got string, c *Check) {
	c.Answer = got
	if got != p.Want {
		c.Level, c.Detail = LevelWrong, "comanda needs "+p.Want+": the file was changed by another program; restore it from a backup"
	}
}

func checkIntegrity(ctx context.Context, database *DB) []Check {
	return []Check{
		database.ask(ctx, "integrity", "integrity", "PRAGMA integrity_check", func(a db.Answer, c *Check) {
			if c.Answer = firstRows(a, 5); c.Answer != "ok" {
				c.Level, c.Detail = LevelWrong, integrityAdvice(a)
			}
		}),
		database.ask(ctx, "foreign_keys", "foreign keys", backup.SQLOrphans(), noRow("a row points to one that is not there")),
	}
}

func integrityAdvice(a db.Answer) string {
	var found db.Findings
	for _, row := range a.Rows {
		found.Add(fmt.Sprint(row[0]))
	}
	switch {
	case found.None():
		return "no page is broken, and work goes on; correct a row that breaks a rule with any SQLite client"
	case len(found.Pages) == 0 && len(found.Indexes) > 0:
		return "an index disagrees with its table; if a running server does not rebuild it, stop it and run `comanda repair`"
	}
	return "the file is damaged: " + db.WayOut
}

// noRow judges a query that must find nothing.
func noRow(detail string) func(db.Answer, *Check) {
	return func(a db.Answer, c *Check) {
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

// shareVerdict lets running servers know of damage that the doctor's checks point to, and reports known damage as one more
// check. It rebuilds nothing, so beside a wrong index it leaves the verdict on missing rows open.
func (d *DB) shareVerdict(ctx context.Context, checks []Check) []Check {
	wrong := func(name string) bool {
		return slices.ContainsFunc(checks, func(c Check) bool { return c.Level == LevelWrong && strings.HasPrefix(c.Name, name) })
	}
	if wrong("integrity") || wrong("invariant") || d.Damage() != nil {
		if v, err := d.Verify(ctx); err == nil && (v.Damage != "" || !wrong("integrity")) {
			_ = outbox.JudgeDamage(ctx, d.outboxDB, v.Damage, v.Lost) // the checks have said what can't be read
		}
	}
	if err := d.Damage(); err != nil {
		checks = append(checks, Check{Code: "damage", Name: "damage", Level: LevelWrong, Answer: "new work is refused", Detail: err.Error()})
	}
	return checks
}
