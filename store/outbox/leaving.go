package outbox

import "comanda/store/db"

// Leaving has the facts that an operator needs before a shop moves to another database.
type Leaving struct {
	UnknownSends int64 `json:"unknown_sends"` // tickets with a send of unknown outcome, whose age no other clock can prove
	Copy         bool  `json:"copy"`          // the source is a backup or a copy of a running shop
}

const sqlUnknownSends = `SELECT count(DISTINCT ticket_id) FROM attempts JOIN outbox ON outbox.id = ticket_id WHERE ` + IsUnknown + `
	AND outbox.status <> 'done' AND outbox.status <> 'discarded'`

// Leave refuses a file that NeedsAnswer, and has any other copy begin its epoch unless onlyCheck is set.
func Leave(tx *Tx, machine, who string, onlyCheck bool) (l Leaving, err error) {
	a, cause, err := ArrivalOf(tx, machine)
	if err != nil {
		return l, err
	}
	if a.Foreign {
		return l, db.Refuse("%s comes from another machine: give --machine as for serve, or run `comanda restore --adopt` first; %s", tx.db.Path(), OldBoxOff)
	}
	if a.Unconfirmed {
		return l, db.Refuse("%s", UnconfirmedCopy)
	}
	l.Copy = a.Copied
	if tx.db.OnServer() {
		l.Copy, err = tx.fromDump()
		if err != nil {
			return l, err
		}
	}
	if l.Copy && !onlyCheck {
		if err := tx.beginEpochOfCopy(cause, who); err != nil {
			return l, err
		}
	}
	_, err = tx.sql.Find(sqlUnknownSends, nil, &l.UnknownSends)
	return l, err
}

// beginEpochOfCopy begins the epoch that the copy's first start would, and keeps that start from beginning another.
func (tx *Tx) beginEpochOfCopy(cause, who string) error {
	if tx.db.OnServer() {
		return tx.adoptRestored(who)
	}
	if _, err := BeginEpoch(tx, cause, 0, who); err != nil {
		return err
	}
	return tx.sql.ExecAll([]string{sqlMoveOut})
}

// CheckAtRest returns ErrRefused while a server or a relay runs on the database.
func CheckAtRest(tx *Tx) error {
	all, err := tx.processes()
	for _, p := range all { // after an error, those that could be read
		if HolderLives(tx.db, p.holder) {
			return db.Refuse("%s is in use by a running comanda (process %d): stop every server and relay first", tx.db.Path(), p.pid)
		}
	}
	return err
}
