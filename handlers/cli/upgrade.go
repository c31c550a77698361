package cli

import (
	"fmt"
	"strings"

	"comanda/handlers/ops/changelog"
	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/diff"
)

type upgradeCmd struct {
	Check    bool `env:"-" help:"Only try the upgrade on a copy, and list the steps that you must take, and the orders that would change. The server can keep running."`
	NoBackup bool `env:"-" help:"Skip the backup before the upgrade."`
	fileFlag
	jsonFlag
}

func (c *upgradeCmd) Run(s *session) error {
	opt, done := s.withProgress()
	defer done()
	outcome := "was upgraded"
	if c.Check && db.IsURL(c.DB) {
		outcome = "is unchanged, and no step was tried; it would be upgraded"
	} else if c.Check {
		outcome = "is unchanged; tried on a copy, it can be upgraded"
	}
	u, failures, err := c.plan(s, opt)
	if err != nil {
		return err
	}
	installation := changelog.Installation{Database: c.DB, Schema: u.From, Line: s.serverLine(c.fileFlag, ""), Failures: failures}
	steps := changelog.Steps(s.ctx, installation) // before the upgrade changes the database

	if c.NoBackup {
		opt.BeforeUpgrade, u.Backup = backup.NoBackup, ""
	}
	if !c.Check && len(u.Steps) > 0 {
		if db.IsURL(c.DB) && !c.NoBackup {
			return settings.NeedsFile(c.DB, "the backup before an upgrade", usePgDump+", then add --no-backup")
		}
		opt.Log = settings.LogConfig{Level: "warn"}.Logger(s.program.Stderr)
		if err := s.openToUpgrade(c.DB, opt, func(*store.DB) error { return nil }); err != nil {
			return err
		}
	}
	switch {
	case c.JSON:
		return s.json(struct {
			store.Upgrade
			Changelog []changelog.Step `json:"changelog"`
			Failures  []diff.Failure   `json:"failing_expressions"`
		}{u, steps, failures})
	case len(u.Steps) == 0:
		s.printf("%s is up to date (schema %d)\n", s.show(db.Redact(c.DB)), u.To)
		s.printSteps(steps)
		return nil
	}
	s.printf("%s %s from schema %d to %d\nmigrations: %s\n", s.show(db.Redact(c.DB)), outcome, u.From, u.To, strings.Join(u.Steps, ", "))
	if u.Backup != "" {
		s.printf("the upgrade's backup: %s\n", s.show(u.Backup))
	}
	for _, finding := range u.Findings {
		s.printf("%s: run `comanda doctor`\n", finding)
	}
	s.printSums(u)
	s.printSteps(steps)
	return nil
}

// plan replays the newest runs for --check. That needs this program's schema, so on PostgreSQL it works only after the migration.
func (c *upgradeCmd) plan(s *session, opt db.Options) (u store.Upgrade, failures []diff.Failure, err error) {
	failures = []diff.Failure{}
	if !c.Check {
		u, err = store.PlanUpgrade(s.ctx, c.DB, opt)
		return u, failures, err
	}
	deployed, _ := s.deployed() // `comanda config check` tells of faults in the settings, and the stored workflows serve instead
	deployed.Runs = diff.DefaultRuns
	replay := func(upgraded *store.DB) (err error) {
		failures, err = diff.FailuresAfterUpgrade(s.ctx, upgraded.DB, deployed)
		return err
	}
	u, err = store.TryUpgrade(s.ctx, c.DB, opt, replay)
	if err == nil && len(u.Steps) == 0 {
		err = s.withFile(c.DB, replay)
	}
	return u, failures, err
}

// printSums lists the orders whose money an upgrade sees otherwise.
func (s *session) printSums(u store.Upgrade) {
	if len(u.Changed) > 0 {
		s.printf("\norders whose sums change (%d):\n", len(u.Changed))
	}
	for _, c := range u.Changed {
		var changes []string
		for _, sum := range [][3]string{{"given back", c.Before.Total, c.After.Total}, {"left", c.Before.Left, c.After.Left}, {"in doubt", c.Before.InDoubt, c.After.InDoubt},
			{"sales", c.Sales.Before, c.Sales.After}, {"profit", c.Profit.Before, c.Profit.After}} {
			if sum[1] != sum[2] {
				changes = append(changes, fmt.Sprintf("%s %s, was %s", sum[0], sum[2], sum[1]))
			}
		}
		s.printf("  %s (%s): %s: %s\n", s.show(c.OrderID), s.show(c.Currency), strings.Join(changes, "; "), c.Cause)
	}
	if len(u.Unbooked) > 0 {
		s.printf("\norders that were delivered unpaid and are on no account (%d); if one is still owed, note it with `comanda credit charge`:\n", len(u.Unbooked))
	}
	for _, d := range u.Unbooked {
		s.printf("  %s: %s %s of %s\n", s.show(d.OrderID), d.Amount, s.show(d.Currency), s.show(d.CustomerID))
	}
}
