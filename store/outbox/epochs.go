package outbox

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"comanda/store/db"
)

// Epoch begins when a copy takes the place of the original file. It is never part of a key: the copy must make the keys
// that the original made.
type Epoch struct {
	Number   int64  `json:"number"` // 0 in a file that never was a copy
	Cause    string `json:"cause"`
	KnownAt  int64  `json:"known_at"` // the file knows nothing from then until BeganAt; Unix milliseconds
	BeganAt  int64  `json:"began_at"`
	CaughtUp bool   `json:"caught_up"`
	Promoted bool   `json:"promoted,omitempty"` // another PostgreSQL server has taken over, and no backup was restored
}

// The causes of an epoch. Each completes "this file was".
const (
	ByRestore     = "restored from a backup"
	ByHandCopy    = "copied from a running shop"
	ByOverwriting = "overwritten with an older copy"
	ByAdoption    = "adopted from another machine"
	ByFailover    = "taken over by an asynchronous standby"
	ByRecovery    = "recovered to an earlier time or taken over by an unverified standby"
	ByLoss        = "found to lack acknowledged changes"

	ByRepair        = "repaired with a loss of rows"
	ByRepairOfMoney = "repaired with a loss of rows about money"
)

// Open reports whether orders without a time of their own still count as perhaps carried out.
func (e Epoch) Open() bool { return e.Number > 0 && !e.CaughtUp }

// FollowsDamage reports whether the file itself has gone on after it lost rows, and no copy has taken its place.
func (e Epoch) FollowsDamage() bool { return e.FollowsRepair() || (e.Cause == ByLoss && !e.Promoted) }

// FollowsRepair reports whether a repair has lost rows. They may be of any age.
func (e Epoch) FollowsRepair() bool { return e.Cause == ByRepair || e.Cause == ByRepairOfMoney }

// Words says what the file may have forgotten, and what follows.
func (e Epoch) Words() string {
	at := func(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }
	return fmt.Sprintf("this file was %s and may have forgotten orders and refunds: it does not know what happened from %s to %s. "+
		"Tickets that may have been sent then are looked up or left to a person. So are those of every new order without a time of its own (or with one, if the clock was not synchronised), "+
		"until the senders have repeated their old orders and you run `comanda restore --caught-up`. Refunds among them that the gateway does not know wait until then", e.Cause, at(e.KnownAt), at(e.BeganAt))
}

// SQLEpoch is the query of Tx.Epoch.
const SQLEpoch = `SELECT id, cause, (SELECT known_at FROM epochs AS together WHERE together.caught_up_seq IS NOT DISTINCT FROM epochs.caught_up_seq
	ORDER BY together.id LIMIT 1), began_at, caught_up_seq IS NOT NULL, promoted <> 0 FROM epochs ORDER BY id DESC LIMIT 1`

// Epoch returns the latest epoch. Its gap includes those of earlier epochs that are still open, or were closed with it. It
// begins with the first of them: a restore knows when its backup was made, and the adoption after it only guesses.
func (tx *Tx) Epoch() (Epoch, error) {
	return tx.lastEpoch.Get(tx.sql, struct{}{}, func() (e Epoch, err error) {
		_, err = tx.sql.Find(SQLEpoch, nil, &e.Number, &e.Cause, &e.KnownAt, &e.BeganAt, &e.CaughtUp, &e.Promoted)
		return e, err
	})
}

const (
	lastKnown = `max(coalesce((SELECT created_at FROM outbox ORDER BY id DESC LIMIT 1), (SELECT min(applied_at) FROM schema_steps)),
	coalesce((SELECT begun_at FROM attempts ORDER BY id DESC LIMIT 1), 0))`
	sqlBeginEpoch = `INSERT INTO epochs (cause, known_at, began_at, boot, boot_ms, synchronised, seq, addresses,
	promoted, parted_at, parted_boot, parted_boot_ms, parted_synchronised, parted_seq, compared)
	VALUES ($1, coalesce(nullif($2, 0), ` + lastKnown + `), $3, $4, $5, $6, $7, (SELECT json_group_object(name, url) FROM targets WHERE mode = 'real'),
	$8, $9, $10, $11, $12, $13, $14)`
	// A ticket that is scheduled for later is judged before its first request, when the epoch's time is known better.
	unfinishedReal = ` FROM outbox WHERE status IN ('pending', 'processing', 'dead', 'review') AND ` + ofRealTarget + `
	AND NOT (status = 'pending' AND attempts = 0 AND not_before > $1 AND ` + isOwnType + `)`
	sqlUnfinishedReal = `SELECT id` + unfinishedReal
	// added_in_gap says that the ticket is younger than the parting. An application may reach a promoted server before
	// comanda does. If the epoch continues another ($2), the tickets of the copy are in doubt already.
	sqlDoubtTickets = `INSERT INTO attempts ` + presumedColumns + ` SELECT id, $4, $4, ` + presumedValues + `, new_seq, new_seq, added_in_gap, 0, attempts
	FROM (SELECT id, attempts, $5 - 1 + row_number() OVER (ORDER BY ` + db.Sorted + `id) AS new_seq,
		CASE WHEN ($2 OR attempts = 0 AND created_at > $3) AND ` + ofApplication + ` THEN 1 ELSE 0 END AS added_in_gap
		FROM outbox WHERE ` + isAmong + `) AS unfinished`
)

// BeginEpoch returns how many tickets it has put in doubt. A knownAt of 0 is taken from the newest rows.
func BeginEpoch(tx *Tx, cause string, knownAt int64, who string) (doubted int, err error) {
	return tx.beginEpoch(epochStart{cause: cause, knownAt: knownAt, who: who})
}

func (tx *Tx) beginEpoch(start epochStart) (doubted int, err error) {
	seq, err := tx.sql.Seq()
	if err != nil {
		return 0, err
	}
	parted, err := tx.findParting(&start, seq)
	if err != nil {
		return 0, err
	}
	boot, ms := tx.boot()
	_, err = tx.sql.Exec(sqlBeginEpoch, start.cause, start.knownAt, tx.now, boot, ms, Synchronised(tx), seq,
		start.promoted, parted.wall, parted.boot, parted.bootMS, parted.synchronised, parted.seq, start.isCompared)
	if err != nil {
		return 0, err
	}
	if err := tx.db.runs.EpochBegins(tx); err != nil {
		return 0, err
	}
	if err := tx.hooks.EpochBegins(); err != nil {
		return 0, err
	}
	doubted, err = tx.doubtUnfinished(start)
	if err != nil {
		return 0, err
	}
	return doubted, LogSaying(tx, start.who, "epoch begun", "", "the file was "+start.cause, Says("epoch", "how", start.cause))
}

// doubtUnfinished gives the unfinished tickets their presumed sends, and counts them.
func (tx *Tx) doubtUnfinished(start epochStart) (int, error) {
	tickets, err := db.Collect(tx.sql, sqlUnfinishedReal, []any{tx.now}, db.ScanID)
	if err != nil {
		return 0, err
	}
	const batchSize = 2000 // a server's statement has a timeout
	for batch := range slices.Chunk(tickets, batchSize) {
		firstSeq, err := tx.sql.Seqs(int64(len(batch)))
		if err != nil {
			return 0, err
		}
		ids := db.IDList(batch)
		_, err = tx.sql.Exec(tx.db.orders.Fill(sqlDoubtTickets), ids, start.continues, cmp.Or(start.replayedAt, math.MaxInt64), tx.now, firstSeq)
		if err != nil {
			return 0, err
		}
		if err := tx.warnOfGap(ids); err != nil {
			return 0, err
		}
	}
	return len(tickets), nil
}

// An epoch whose clock was never synchronised, or plainly wrong, has no better beginning than this moment.
const sqlCatchUp = `UPDATE epochs SET caught_up_at = $1, caught_up_seq = $2, began_at = CASE WHEN began_at < known_at OR synchronised = 0 THEN $1 ELSE began_at END
	WHERE caught_up_seq IS NULL`

// The second case is an epoch that this very transaction has begun, as the first after a failover.
const (
	notStarted     = awaitsStart + ` OR seq > (SELECT value FROM sequence)`
	sqlAwaitsStart = `SELECT 1 FROM epochs WHERE caught_up_seq IS NULL AND (` + notStarted + `)`
)

// EarlyCatchUp is the cost of catching up too early.
const EarlyCatchUp = "an old order without a time that is repeated after --caught-up counts as new, and its refund may go out twice"

// CloseEpochs ends the open epochs, and counts them. It returns ErrRefused before the copy's first start.
func CloseEpochs(tx *Tx) (int64, error) {
	early, err := tx.sql.Find(sqlAwaitsStart, nil, new(int64))
	if err != nil {
		return 0, err
	}
	if early {
		return 0, db.Refuse("this file has not been started on its own machine since it was restored, adopted or taken over: start comanda (on a new machine with --adopt), "+
			"and have the senders repeat their old orders first; %s", EarlyCatchUp)
	}
	if err := tx.dateEpochs(); err != nil {
		return 0, err
	}
	if err := tx.doubtUnnumbered(); err != nil {
		return 0, err
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return 0, err
	}
	closed, err := tx.sql.Exec(sqlCatchUp, tx.now, seq)
	if err != nil {
		return 0, err
	}
	return closed, tx.dropArrivedSent()
}

const sqlDateEpochs = `UPDATE epochs SET began_at = $1 - ($3 - boot_ms), synchronised = 1 WHERE synchronised = 0 AND boot = $2 AND boot <> ''`

// dateEpochs corrects the beginning of this boot's epochs once the clock is right. A new box often starts in the past,
// and old orders would pass for new ones.
func (tx *Tx) dateEpochs() error {
	boot, ms := tx.boot()
	if !Synchronised(tx) {
		return nil
	}
	_, err := tx.sql.Exec(sqlDateEpochs, tx.now, boot, ms)
	return err
}

const (
	sqlTakeOver = `UPDATE epochs SET began_at = CASE WHEN $4 = 1 THEN $1 ELSE max($1, began_at) END, boot = $2, boot_ms = $3, synchronised = $4 WHERE ` + awaitsStart
	awaitsStart = `cause NOT IN ('` + ByLoss + `', '` + ByFailover + `', '` + ByRecovery + `')
	AND NOT EXISTS (SELECT 1 FROM operator_log AS l WHERE subject = '' AND act = '` + string(LogTookOver) + `' AND l.seq > epochs.seq)`
)

// TakeOver moves an epoch's beginning to the first start after it. The original may have sold on since the restore.
func TakeOver(tx *Tx) error {
	boot, ms := tx.boot()
	n, err := tx.sql.Exec(sqlTakeOver, tx.now, boot, ms, Synchronised(tx))
	if err != nil {
		return err
	}
	if n == 0 {
		return nil
	}
	if err := tx.db.runs.GapChanged(tx); err != nil {
		return err
	}
	return LogAs(tx, "start", LogTookOver, "", "")
}
