package store

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"comanda/schema"
	"comanda/store/internal/engine"
)

const (
	beforeSchema       = ".before-schema-"
	upgradeWithoutRoom = "Or run `comanda backup` to another disk, and then `comanda upgrade --no-backup`"
)

func upgradeBackup(path string, to int) string { return fmt.Sprint(path, beforeSchema, to) }

// backUpForUpgrade is the usual Options.BeforeUpgrade. It keeps one backup, that of the latest upgrade. A damaged file
// is saved as it is, since only the upgraded one can be examined and mended.
func backUpForUpgrade(ctx context.Context, path string, from, to int, opt Options) error {
	name := upgradeBackup(path, to)
	if m, err := readManifest(name); err == nil && sizeOf(name) == m.Bytes && (m.Schema < from || m.Verified && sameState(ctx, name, path)) {
		return nil // an interrupted upgrade goes on
	}
	opt.Report("making a backup before the upgrade: " + name)
	m, err := backUp(ctx, path, name, opt, nil, true)
	if err != nil {
		return fmt.Errorf("the file was not upgraded, since its backup failed: %w. %s", err, upgradeWithoutRoom)
	}
	if !m.Verified {
		opt.Report("the backup is not verified: " + strings.Join(m.Findings, "; "))
		return nil
	}
	for _, old := range withPrefix(path + beforeSchema) {
		if _, err := readManifest(old); err == nil && old != name {
			_ = removeBackup(old) // it only takes room
		}
	}
	return nil
}

// sameState reports whether a file has not changed since its backup.
func sameState(ctx context.Context, backup, path string) bool {
	then, unread := describeFile(ctx, backup)
	now, err := describeFile(ctx, path)
	return unread == nil && err == nil && then.Schema == now.Schema && then.Seq == now.Seq && then.Shop == now.Shop && then.Orders == now.Orders
}

// NoBackup is the Options.BeforeUpgrade for a file that is a copy itself.
func NoBackup(context.Context, string, int, int, Options) error { return nil }

// Upgrade is what opening a file with this program does to it.
type Upgrade struct {
	From     int      `json:"from"` // schema versions
	To       int      `json:"to"`
	Steps    []string `json:"steps"`    // still to be applied
	Backup   string   `json:"backup"`   // "" without steps
	Findings []string `json:"findings"` // of TryUpgrade: broken invariants, which stop no upgrade
}

// PlanUpgrade reads a file, which may be in use, and changes nothing. It returns ErrRefused as Open does.
func PlanUpgrade(ctx context.Context, path string, opt Options) (u Upgrade, err error) {
	if IsURL(path) {
		return planOnServer(ctx, path, opt)
	}
	if path, err = engine.Resolve(path, true); err != nil {
		return u, err
	}
	steps, err := opt.WithDefaults().Steps()
	if err != nil {
		return u, err
	}
	todo, err := engine.Remaining(ctx, path, steps)
	u = Upgrade{From: len(steps) - len(todo), To: len(steps), Steps: []string{}, Findings: []string{}}
	for _, step := range todo {
		u.Steps, u.Backup = append(u.Steps, step.Name), upgradeBackup(path, u.To)
	}
	return u, err
}

const sqlLastStep = `SELECT max(version) FROM schema_steps`

func planOnServer(ctx context.Context, url string, opt Options) (Upgrade, error) {
	if opt.Steps == nil {
		opt.Steps = schema.PostgresSteps
	}
	steps, err := opt.Steps()
	if err != nil {
		return Upgrade{}, err
	}
	u := Upgrade{To: steps[len(steps)-1].Version, Steps: []string{}, Findings: []string{}}
	unread := engine.ReadServerAsItIs(url, forPostgres, func(c *sql.DB) error { return c.QueryRowContext(ctx, sqlLastStep).Scan(&u.From) })
	for ; len(steps) > 1 && unread == nil && steps[len(steps)-1].Version > u.From; steps = steps[:len(steps)-1] {
		u.Steps = slices.Insert(u.Steps, 0, steps[len(steps)-1].Name)
	}
	opt.MustExist, opt.Steps = true, func() ([]schema.Step, error) { return steps, nil }
	db, err := Open(ctx, url, opt) // as the older program would, for the refusals of an empty, foreign or newer database
	if err != nil {
		return u, err
	}
	return u, errors.Join(unread, db.Close())
}

// TryUpgrade is PlanUpgrade with a rehearsal: it upgrades and checks a private copy, which needs the backup's room.
func TryUpgrade(ctx context.Context, path string, opt Options) (Upgrade, error) {
	u, err := PlanUpgrade(ctx, path, opt)
	if err != nil || len(u.Steps) == 0 {
		return u, err
	}
	opt = opt.WithDefaults()
	opt.BeforeUpgrade = NoBackup
	s, err := newScratch(filepath.Dir(u.Backup), roomForCopy(path, filepath.Dir(u.Backup), opt), opt)
	if err != nil {
		return u, fmt.Errorf("%w. %s", err, upgradeWithoutRoom)
	}
	defer s.remove()
	if err := engine.Copy(ctx, path, s.file, opt.Report); err != nil {
		return u, err
	}
	db, err := Open(ctx, s.file, opt)
	if err != nil {
		return u, fmt.Errorf("the upgrade fails on a copy, so keep the older comanda: %w", cmp.Or(errors.Unwrap(err), err))
	}
	var m Manifest
	err = errors.Join(db.Close(), engine.Inspect(ctx, s.file, func(c *sql.Conn) error { return m.check(ctx, c) }))
	u.Findings = append(u.Findings, m.Findings...)
	return u, err
}
