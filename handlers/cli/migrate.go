package cli

import (
	"comanda/handlers/ops/changelog"
	"comanda/handlers/settings"
	"comanda/store"
)

type migrateCmd struct {
	fileFlag
	jsonFlag
}

// migration is the result of the command. From is 0 if the tables were created.
type migration struct {
	From int `json:"from"`
	To   int `json:"to"`
}

// Run opens the database as a server would, and closes it. So it has a start's refusals, locks and backup.
func (c *migrateCmd) Run(s *session) error {
	opt, done := s.withProgress()
	defer done()
	opt.Log = settings.LogConfig{Level: "warn"}.Logger(s.program.Stderr)
	opt.RemakeEmpty = true
	var m migration
	var path string
	err := s.openToUpgrade(c.DB, opt, func(db *store.DB) error {
		path = s.show(db.Path()) // absolute, so that a pipeline's log shows a forgotten --db
		m.From, m.To = store.Migrated(db)
		if store.WasUpgraded(db) { // the servers will find nothing to upgrade, and so name no step
			deployed, _ := s.deployed() // as in `comanda upgrade --check`
			installation := changelog.Installation{Database: c.DB, Line: s.serverLine(c.fileFlag, "")}
			changelog.LogAfterUpgrade(s.ctx, opt.Log, db, installation, deployed)
		}
		return nil
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return s.json(m)
	case m.From == 0:
		s.printf("created the tables in %s (schema %d)\n", path, m.To)
	case m.From < m.To:
		s.printf("migrated %s from schema %d to %d\n", path, m.From, m.To)
	default:
		s.printf("%s is up to date (schema %d)\n", path, m.To)
	}
	return nil
}
