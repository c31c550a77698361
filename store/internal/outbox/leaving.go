package outbox

import (
	"cmp"
	"slices"

	"comanda/store/internal/engine"
)

// Leaving has the facts that an operator needs before a shop moves to another database.
type Leaving struct {
	UnknownSends int64 `json:"unknown_sends"` // tickets with a send of unknown outcome, whose age no other clock can prove
	Copy         bool  `json:"copy"`          // the source is a backup or a copy of a running shop
}

const sqlUnknownSends = `SELECT count(DISTINCT ticket_id) FROM attempts JOIN outbox ON outbox.id = ticket_id WHERE ` + IsUnknown + `
	AND outbox.status <> 'done' AND outbox.status <> 'discarded'`

// Leave refuses another machine's file, and has a copy begin its epoch unless onlyCheck is set.
func Leave(tx *Tx, machine, who string, onlyCheck bool) (l Leaving, err error) {
	a, cause, err := ArrivalOf(tx, machine, tx.db.Inode())
	if a.Foreign {
		return l, engine.Refuse("%s comes from another machine: give --machine as for serve, or run `comanda restore --adopt` first; %s", tx.db.Path(), OldBoxOff)
	}
	if err == nil && tx.db.OnServer() {
		a.Copied, err = tx.fromDump()
	}
	l.Copy = a.Copied
	switch {
	case !a.Copied || onlyCheck:
	case tx.db.OnServer():
		err = tx.adoptRestored(who)
	default:
		_, err = BeginEpoch(tx, cause, 0, who)
		err = cmp.Or(err, tx.sql.ExecAll([]string{sqlMoveOut}))
	}
	if err == nil {
		_, err = tx.sql.Find(sqlUnknownSends, nil, &l.UnknownSends)
	}
	return l, err
}

// CheckAtRest returns ErrRefused while a server or a relay runs on the database.
func CheckAtRest(tx *Tx) error {
	all, err := tx.processes()
	if i := slices.IndexFunc(all, func(p process) bool { return HolderLives(tx.db, p.holder) }); i >= 0 {
		return engine.Refuse("%s is in use by a running comanda (process %d): stop every server and relay first", tx.db.Path(), all[i].pid)
	}
	return err
}
