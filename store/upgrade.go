package store

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"comanda/schema"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/upgrade"
	"comanda/store/views"
)

// Upgrade is what opening a file with this program does to it.
type Upgrade struct {
	From     int      `json:"from"` // schema versions
	To       int      `json:"to"`
	Steps    []string `json:"steps"`    // still to be applied
	Backup   string   `json:"backup"`   // "" without steps
	Findings []string `json:"findings"` // of TryUpgrade: broken invariants, which stop no upgrade

	// Of TryUpgrade, for a database from before the book of money, or before its present reading or reports.
	Changed  []upgrade.ChangedSums  `json:"changed_sums"`
	Unbooked []upgrade.UnbookedDebt `json:"unbooked_debts"`
}

func newUpgrade(from, to int) Upgrade {
	return Upgrade{From: from, To: to, Steps: []string{}, Findings: []string{}, Changed: []upgrade.ChangedSums{}, Unbooked: []upgrade.UnbookedDebt{}}
}

// Migrated returns the version of the schema that Open has found, and the one that it has left. from is 0 if the database
// was empty.
func Migrated(db *DB) (from, to int) {
	from = outbox.FoundSchemaVersion(db.DB)
	return from, max(from, outbox.SchemaVersion(db.DB)) // a server may have a newer schema that admits this program
}

// WasUpgraded reports whether Open has found the schema of an earlier release.
func WasUpgraded(db *DB) bool {
	from, to := Migrated(db)
	return from > 0 && from < to
}

// unfinishedWork names the interrupted parts of an upgrade that follow its schema steps.
func unfinishedWork(ctx context.Context, queryRow func(context.Context, string, ...any) *sql.Row) []string {
	hasRow := func(query string) bool { return queryRow(ctx, query).Scan(new(int64), new(string)) == nil }
	switch {
	case hasRow(upgrade.SQLBookCursor):
		return []string{"the rest of the book of money"}
	case hasRow(upgrade.SQLScrubCursor):
		return []string{"the removal of secrets from stored addresses"}
	}
	return nil
}

// PlanUpgrade reads a file, which may be in use, and changes nothing. It returns ErrRefused as Open does.
func PlanUpgrade(ctx context.Context, path string, opt db.Options) (u Upgrade, err error) {
	if db.IsURL(path) {
		return planOnServer(ctx, path, opt, false)
	}
	if path, err = db.Resolve(path, true); err != nil {
		return u, err
	}
	steps, err := opt.WithDefaults().Steps()
	if err != nil {
		return u, err
	}
	todo, err := db.Remaining(ctx, path, steps)
	u = newUpgrade(len(steps)-len(todo), len(steps))
	for _, step := range todo {
		u.Steps, u.Backup = append(u.Steps, step.Name), backup.BeforeUpgradeName(path, u.To)
	}
	if err != nil || len(todo) > 0 {
		return u, err
	}
	return u, db.Inspect(ctx, path, func(c *sql.Conn) error {
		u.Steps = append(u.Steps, unfinishedWork(ctx, c.QueryRowContext)...)
		return nil
	})
}

const sqlLastStep = `SELECT max(version) FROM schema_steps`

// planOnServer compares the sums in the database itself, if it is asked to.
func planOnServer(ctx context.Context, url string, opt db.Options, compare bool) (Upgrade, error) {
	if opt.Steps == nil {
		opt.Steps = schema.PostgresSteps
	}
	steps, err := opt.Steps()
	if err != nil {
		return Upgrade{}, err
	}
	u := newUpgrade(0, steps[len(steps)-1].Version)
	var unfinished []string
	unread := db.ReadServerAsItIs(url, func(c *sql.DB) error {
		unfinished = unfinishedWork(ctx, c.QueryRowContext)
		return c.QueryRowContext(ctx, sqlLastStep).Scan(&u.From)
	})
	if len(unfinished) > 0 && u.From == u.To {
		u.Steps = unfinished
		return u, nil
	}
	for ; len(steps) > 1 && unread == nil && steps[len(steps)-1].Version > u.From; steps = steps[:len(steps)-1] {
		u.Steps = slices.Insert(u.Steps, 0, steps[len(steps)-1].Name)
	}
	opt.MustExist, opt.ReadFor, opt.Steps = true, time.Minute, func() ([]schema.Step, error) { return steps, nil }
	db, err := Open(ctx, url, opt) // as the older program would, for the refusals of an empty, foreign or newer database
	if err != nil {
		return u, err
	}
	hasReleasedBook := u.bringsReading() && u.From >= upgrade.OldReadingSchema
	if compare && unread == nil && (u.bringsBook() || hasReleasedBook) {
		unread = u.compareSums(ctx, db)
	}
	if compare && unread == nil {
		unread = u.compareReports(ctx, db)
	}
	return u, errors.Join(unread, db.Close())
}

func (u Upgrade) bringsBook() bool { return u.From < upgrade.BookSchema && u.To >= upgrade.BookSchema }

// bringsReading reports whether the database has a book, and that was read by the rules of an older release.
func (u Upgrade) bringsReading() bool {
	return u.From >= upgrade.BookSchema && u.From < upgrade.ReadingSchema && u.To >= upgrade.ReadingSchema
}

// TryUpgrade is PlanUpgrade with a rehearsal: it upgrades and checks a private copy, which needs the backup's room. On a
// server it tries no step, and only compares the sums. Unless inspect is nil, it gets the upgraded copy.
func TryUpgrade(ctx context.Context, path string, opt db.Options, inspect func(*DB) error) (Upgrade, error) {
	if db.IsURL(path) {
		return planOnServer(ctx, path, opt, true)
	}
	u, err := PlanUpgrade(ctx, path, opt)
	if err != nil || len(u.Steps) == 0 {
		return u, err
	}
	opt = opt.WithDefaults()
	opt.BeforeUpgrade = backup.NoBackup
	if path, err = db.Resolve(path, true); err != nil {
		return u, err
	}
	s, err := backup.ScratchFor(path, filepath.Dir(path), opt)
	if err != nil {
		return u, fmt.Errorf("%w. %s", err, backup.UpgradeWithoutRoom)
	}
	defer s.Remove()
	if err := db.Copy(ctx, path, s.File, opt.Report); err != nil {
		return u, err
	}
	var db *DB
	if err = u.compareInCopy(ctx, s.File, opt); err == nil {
		db, err = Open(ctx, s.File, opt)
	}
	if err != nil {
		return u, fmt.Errorf("the upgrade fails on a copy, so keep the older comanda: %w", cmp.Or(errors.Unwrap(err), err))
	}
	compared := u.compareReports(ctx, db)
	if compared == nil && inspect != nil {
		compared = inspect(db)
	}
	closed := db.Close()
	findings, err := backup.FindingsIn(ctx, s.File)
	u.Findings = append(u.Findings, findings...)
	return u, errors.Join(compared, closed, err)
}

// compareInCopy brings a private copy up to the schema of the release whose sums it has, and compares the sums there.
func (u *Upgrade) compareInCopy(ctx context.Context, path string, opt db.Options) error {
	steps, err := opt.Steps()
	if err != nil {
		return err
	}
	switch {
	case u.bringsBook():
		steps = steps[:upgrade.BookSchema-1]
	case u.bringsReading():
		steps = steps[:upgrade.ReadingSchema-1]
	default:
		return nil
	}
	opt.ReadFor, opt.Steps = time.Minute, func() ([]schema.Step, error) { return steps, nil }
	database, err := Open(ctx, path, opt)
	if u.From == upgrade.BookSchema-1 && errors.Is(err, db.ErrRefused) { // the step was begun, and has taken the older tables
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(u.compareSums(ctx, database), database.Close())
}

// compareSums fills in Changed and Unbooked.
func (u *Upgrade) compareSums(ctx context.Context, db *DB) error {
	if u.bringsReading() {
		return upgrade.CompareReadings(ctx, db.Shop, func(changed []upgrade.ChangedSums) { u.Changed = append(u.Changed, changed...) })
	}
	return upgrade.CompareSums(ctx, db.Shop, func(changed []upgrade.ChangedSums, unbooked []upgrade.UnbookedDebt) {
		u.Changed, u.Unbooked = append(u.Changed, changed...), append(u.Unbooked, unbooked...)
	})
}

// compareReports adds the orders to Changed whose past sales or profit the upgrade corrects.
func (u *Upgrade) compareReports(ctx context.Context, db *DB) error {
	if u.From != upgrade.OldProfitSchema || u.To == u.From {
		return nil
	}
	corrected, err := views.CorrectedReports(ctx, db.Views)
	if err != nil {
		return fmt.Errorf("compare the profit of past orders: %w", err)
	}
	for _, c := range corrected {
		unchanged := upgrade.OrderSums{Total: c.GivenBack.Total, Left: c.GivenBack.Left, InDoubt: c.GivenBack.InDoubt}
		u.Changed = append(u.Changed, upgrade.ChangedSums{
			OrderID: c.OrderID, Currency: c.Currency, Before: unchanged, After: unchanged,
			Sales:  upgrade.Correction{Before: c.Before.Sales, After: c.After.Sales},
			Profit: upgrade.Correction{Before: c.Before.Profit, After: c.After.Profit},
			Cause:  "past reports are corrected to agree with its money and its stock",
		})
	}
	return nil
}
