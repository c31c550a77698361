package move

import (
	"context"

	"comanda/store"
	"comanda/store/internal/engine"
)

// toSchema is a move within one database. The tables stay the same ones, so there is nothing to compare or to resume.
func (m *move) toSchema(ctx context.Context) error {
	m.report.From, m.report.To, m.report.InPlace = store.Redact(m.From), store.Redact(m.To), true
	opt := m.Disk
	opt.MustExist, opt.Readers = true, 1
	db, err := store.Open(ctx, m.From, opt)
	if err != nil {
		return err
	}
	defer db.Close()
	if _, err := db.PrepareToLeave(ctx, m.Machine, m.Who, true); err != nil {
		return err
	}
	return engine.Relocate(ctx, m.From, m.To, m.Check)
}
