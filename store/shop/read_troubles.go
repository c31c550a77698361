package shop

import (
	"time"

	"comanda/schema/health"
	"comanda/store/db"
)

// ReadCause is why a read before a refund has failed.
type ReadCause string

// The causes. The first two are a target's, the others a source's.
const (
	ReadDenied ReadCause = "denied"  // the token may not read refunds
	ReadNoList ReadCause = "no list" // the gateway has no list for the payment
	ReadFailed ReadCause = "failed"  // the shop's answer was an error, or could not be used
	ReadLate   ReadCause = "late"    // the shop, or the server that asks it, took too long
)

// ReadProblem says that a gateway's list or a shop's records can't be read. With ReadDenied refunds are held, and otherwise
// they go out without looking. It stands until a read there works.
type ReadProblem struct {
	Name   string // of the target or the source
	Cause  ReadCause
	Detail string // the last answer, without secrets
	Since  int64  // Unix milliseconds
}

// The values of read_troubles.kind.
const (
	troubleOfTarget = "target"
	troubleOfSource = "source"
)

var readCodes = map[ReadCause]health.Code{
	ReadDenied: health.ReadDenied, ReadNoList: health.ReadNoList, ReadFailed: health.ReadFailed, ReadLate: health.ReadLate,
}

// Trouble is its entry in the list of troubles.
func (t ReadProblem) Trouble() health.Problem {
	return health.New(readCodes[t.Cause], t.Name, "Since", t.Since)
}

const (
	sqlNoteReadTrouble = `INSERT INTO read_troubles (kind, name, cause, detail, since, last_at) VALUES ($1, $2, $3, $4, $5, $5)
	ON CONFLICT (kind, name) DO UPDATE SET cause = excluded.cause, detail = excluded.detail, last_at = excluded.last_at`
	sqlEndReadTrouble = `DELETE FROM read_troubles WHERE kind = $1 AND name = $2`
	sqlReadCause      = `SELECT cause FROM read_troubles WHERE kind = $1 AND name = $2`
)

func (tx *Tx) noteReadTrouble(kind, name string, cause ReadCause, detail string) error {
	return tx.sql.Do(sqlNoteReadTrouble, kind, name, string(cause), detail, tx.Now())
}

func (tx *Tx) readCause(kind, name string) (cause ReadCause, err error) {
	_, err = tx.sql.Find(sqlReadCause, []any{kind, name}, (*string)(&cause))
	return cause, err
}

// ListTrouble is the cause of a target's standing trouble, or "".
func (tx *Tx) ListTrouble(target string) (ReadCause, error) {
	return tx.readCause(troubleOfTarget, target)
}

// SetListTrouble notes that a target has refused its list of refunds. The cause "" ends the trouble.
func (tx *Tx) SetListTrouble(target string, cause ReadCause, detail string) error {
	if cause == "" {
		return tx.sql.Do(sqlEndReadTrouble, troubleOfTarget, target)
	}
	return tx.noteReadTrouble(troubleOfTarget, target, cause, detail)
}

// unservedShownFor is how long the trouble of a source is shown that no server has any more. No read would ever end it.
const unservedShownFor = 24 * time.Hour

// The table has a row at most for each target and source.
const sqlReadTroubles = `SELECT name, cause, detail, since FROM read_troubles AS r
	WHERE kind = 'target' AND EXISTS (SELECT 1 FROM targets WHERE name = r.name AND mode = 'real')
	OR kind = 'source' AND (last_at >= $1 OR EXISTS (SELECT 1 FROM sources WHERE name = r.name AND seen_at >= $2)) ORDER BY kind, name`

// ReadTroubles lists the standing troubles of the targets and sources that are in use.
func (tx *Tx) ReadTroubles() ([]ReadProblem, error) {
	args := []any{tx.Now() - unservedShownFor.Milliseconds(), tx.Now() - servedWithin.Milliseconds()}
	return db.Collect(tx.sql, sqlReadTroubles, args, func(scan func(...any) error, t *ReadProblem) error {
		return scan(&t.Name, (*string)(&t.Cause), &t.Detail, &t.Since)
	})
}
