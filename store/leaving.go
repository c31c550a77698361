package store

import (
	"cmp"
	"context"
	"slices"

	"comanda/store/internal/engine"
)

// Leaving has the facts that an operator needs before a shop moves to another database.
type Leaving struct {
	UnknownSends int64 `json:"unknown_sends"` // tickets with a send of unknown outcome, whose age no other clock can prove
	Copy         bool  `json:"copy"`          // the source is a backup or a copy of a running shop
}

const sqlUnknownSends = `SELECT count(DISTINCT ticket_id) FROM attempts JOIN outbox ON outbox.id = ticket_id WHERE ` + isUnknown + `
	AND outbox.status <> 'done' AND outbox.status <> 'discarded'`

// PrepareToLeave makes the checks of a start, since their evidence lies beside the file and does not move. It returns
// ErrRefused for a shop that runs, is damaged or is another machine's. A copy begins its epoch, unless onlyCheck is set.
func (db *DB) PrepareToLeave(ctx context.Context, machine, who string, onlyCheck bool) (l Leaving, err error) {
	if err := db.View(ctx, (*Tx).checkAtRest); err != nil {
		return l, err
	}
	if _, err := db.CheckFile(ctx, false); err != nil {
		return l, err
	}
	if err := db.Damage(); err != nil {
		return l, engine.Refuse("nothing was moved: %v", err)
	}
	err = db.Update(ctx, func(tx *Tx) error {
		a, cause, err := tx.arrival(machine, db.Inode())
		if a.Foreign {
			return engine.Refuse("%s comes from another machine: give --machine as for serve, or run `comanda restore --adopt` first; %s", db.Path(), OldBoxOff)
		}
		if err == nil && db.OnServer() {
			a.Copied, err = tx.fromDump()
		}
		switch l.Copy = a.Copied; {
		case !a.Copied || onlyCheck:
		case db.OnServer():
			err = tx.adoptRestored(who)
		default:
			_, err = tx.beginEpoch(cause, 0, who)
			err = cmp.Or(err, tx.execAll([]string{sqlMoveOut}))
		}
		if err == nil {
			_, err = tx.find(sqlUnknownSends, nil, &l.UnknownSends)
		}
		return err
	})
	return l, err
}

func (tx *Tx) checkAtRest() error {
	all, err := tx.processes()
	if i := slices.IndexFunc(all, func(p process) bool { return tx.db.lives(p.holder) }); i >= 0 {
		return engine.Refuse("%s is in use by a running comanda (process %d): stop every server and relay first", tx.db.Path(), all[i].pid)
	}
	return err
}
