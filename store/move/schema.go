package move

import (
	"context"

	"comanda/store"
	"comanda/store/db"
)

// toSchema is a move within one database. The tables stay the same ones, so there is nothing to compare or to resume.
func (m *move) toSchema(ctx context.Context) error {
	m.report.From, m.report.To, m.report.InPlace = db.Redact(m.From), db.Redact(m.To), true
	opt := m.Disk
	opt.MustExist, opt.Readers = true, 1
	database, err := store.Open(ctx, m.From, opt)
	if err != nil {
		return err
	}
	defer database.Close()
	if _, err := database.Backups.PrepareToLeave(ctx, m.Machine, m.Who, true); err != nil {
		return err
	}
	return db.Relocate(ctx, m.From, m.To, m.Check)
}
