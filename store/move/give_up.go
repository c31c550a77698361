package move

import (
	"context"
	"errors"

	"comanda/store/db"
)

// GivenUp is the result of GiveUp. The source is open.
type GivenUp struct {
	From    string `json:"from"`
	Emptied bool   `json:"target_emptied"`
	Epoch   bool   `json:"epoch"` // the source's next start begins one
}

// GiveUp opens the source again, and empties the target if it can be reached. A sealed source opens only if its target
// is seen to be still closed, or if the operator states that the target is lost. It then counts as a restored backup:
// even a closed target may have been open, and have sent refunds, before a failover.
func GiveUp(ctx context.Context, r Request, targetLost bool) (g GivenUp, err error) {
	m := &move{Request: r}
	defer func() { err = errors.Join(err, m.close()) }()
	if err := m.openSource(ctx, noWork); err != nil {
		return g, err
	}
	var unreached error
	m.to, unreached = openSide(ctx, m.To)
	if errors.Is(unreached, errInUse) {
		return g, unreached
	}
	ours := unreached == nil && m.targetIsOurs()
	if unreached == nil {
		if arrived, err := m.arrived(ctx); err != nil {
			return g, err
		} else if arrived {
			return g, db.Refuse("the move is finished, and %s may have taken new work: move the database back from there instead", m.to.name)
		}
	}
	if g = (GivenUp{From: m.from.name, Epoch: m.from.progress.state == left}); g.Epoch && !ours && !targetLost {
		return g, errors.Join(db.Refuse("the database has moved to %s, which may be taking new work: give that as --to, or add --target-lost if it is gone for good", m.from.progress.other), unreached)
	}
	if err := m.reopenSource(ctx, g.Epoch); err != nil || !ours {
		return g, err
	}
	m.Progress("emptying the target")
	err = m.to.step(ctx, progress{state: givenUp, other: m.from.name}, func() error { return inTurn(ctx, m.checkVersions, m.plan, m.emptyTarget) })
	g.Emptied = err == nil // it stays closed either way
	return g, nil
}

func (m *move) reopenSource(ctx context.Context, asBackup bool) error {
	if m.from.progress.state == open {
		return nil
	}
	return m.from.step(ctx, progress{}, func() error {
		if asBackup {
			return m.from.countAsBackup(ctx)
		}
		return nil
	})
}
