package outbox

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"comanda/store/db"
	"comanda/store/platform"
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

// Summary says what the file may have forgotten, and what follows.
func (e Epoch) Summary() string {
	at := func(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }
	return fmt.Sprintf("this file was %s and may have forgotten orders and refunds: it does not know what happened from %s to %s. "+
		"Tickets that may have been sent then are looked up or need attention. So are those of every new order without a time of its own (or with one, if the clock was not synchronised), "+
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

// epochStart is what the beginning of an epoch knows of its cause.
type epochStart struct {
	cause   string
	knownAt int64 // 0 is taken from the newest rows
	who     string

	isCompared bool  // the replaced file tells what the runs have done since
	promoted   bool  // another PostgreSQL server has taken over
	continues  bool  // it only confirms the failover of the epoch before it
	unbounded  bool  // rows of any age may be missing, or the copy may have sent since the divergence
	unnoticed  bool  // only a person knows that this is a copy, so its newest requests may be its own
	replayedAt int64 // of a promotion: the time of the last commit that came from the former primary; 0 if that is not known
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
	// added_in_gap says that the ticket is younger than the divergence. An application may reach a promoted server before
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
	diverged, err := tx.findDivergence(&start, seq)
	if err != nil {
		return 0, err
	}
	boot, ms := tx.boot()
	_, err = tx.sql.Exec(sqlBeginEpoch, start.cause, start.knownAt, tx.now, boot, ms, Synchronised(tx), seq,
		start.promoted, diverged.wall, diverged.boot, diverged.bootMS, diverged.synchronised, diverged.seq, start.isCompared)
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

const (
	sqlNoProcesses = `DELETE FROM processes`
	sqlNewHome     = `INSERT OR REPLACE INTO home (id, machine) VALUES (1, $1)`
)

// BeginRestored begins the epoch of a private copy that is about to replace the file. madeAt is the time in its manifest,
// or nil. foreign means that the copy is another machine's, and was not adopted. The comparison follows, and may call MarkNotCompared.
func BeginRestored(tx *Tx, madeAt *time.Time, machine string, adopt bool, who string) (foreign bool, err error) {
	a, cause, err := tx.arrivalAs(machine, platform.Identity{Inode: -1}) // no file has this inode
	if err != nil {
		return false, err
	}
	var knownAt int64
	if madeAt != nil {
		knownAt = madeAt.UnixMilli()
	}
	if madeAt != nil || cause == "" {
		cause = ByRestore
	}
	if adopt {
		if _, err := tx.sql.Exec(sqlNewHome, machine); err != nil {
			return false, err
		}
	}
	if err := tx.sql.ExecAll([]string{sqlMoveOut, sqlNoProcesses}); err != nil {
		return false, err
	}
	_, err = tx.beginEpoch(epochStart{cause: cause, knownAt: knownAt, who: who, isCompared: true})
	return a.Foreign && !adopt, err
}

// A restored file gets its identity at its first start.
const sqlHomeOfReplaced = `SELECT coalesce(max(used_by), '') = 'backup', coalesce(max(inode), 0), coalesce(max(born_at), 0),
	EXISTS (SELECT 1 FROM epochs WHERE id > 0 AND ` + awaitsStart + `), (SELECT value FROM sequence) FROM home`

// IsCopyAt reports whether the file at path is not the one that comanda last ran on there. conn reads that file, or its upgraded copy.
func IsCopyAt(ctx context.Context, conn *sql.Conn, path string) (bool, error) {
	watermarks := platform.Watermarks(path)
	var isBackup, isJustRestored bool
	var started platform.Identity
	var seq int64
	err := conn.QueryRowContext(ctx, sqlHomeOfReplaced).Scan(&isBackup, &started.Inode, &started.BornAt, &isJustRestored, &seq)
	isOverwritten := platform.IsWatermarkRestored(path) || slices.ContainsFunc(watermarks, func(mark int64) bool { return mark > seq })
	isElsewhere := !isJustRestored && platform.IdentityOf(path).Differs(started)
	return isBackup || isOverwritten || isElsewhere, err
}

const sqlMarkNotCompared = `UPDATE epochs SET compared = 0 WHERE id = (SELECT max(id) FROM epochs)`

// MarkNotCompared says that no replaced file has told what the runs have done in the latest epoch's gap.
func MarkNotCompared(tx *Tx) error {
	if err := tx.sql.Do(sqlMarkNotCompared); err != nil {
		return err
	}
	return tx.db.runs.GapChanged(tx)
}

// Hold keeps a private copy from working on any machine until it is adopted. See DB.Held.
func (tx *Tx) Hold() error {
	_, err := tx.sql.Exec(sqlNewHome, noMachine)
	return err
}

// IsHeld reads the hold from the file.
func IsHeld(tx *Tx) (bool, error) {
	a, _, err := ArrivalOf(tx, "")
	return a.Held, err
}

// LacksSettings reports whether the file was restored, and no start since has had an address for each real target.
func (tx *Tx) LacksSettings() (bool, error) {
	lines, err := tx.ActsOf("restore", LogSettingsMissing, LogSettingsComplete)
	return len(lines) > 0 && lines[len(lines)-1].Code == LogSettingsMissing, err
}

// StartedWithoutSettings reports whether a process's settings seem to be lost: the database LacksSettings, or it has real targets
// and the process has none, as with a forgotten --config. Such a process must not remove the rules and schedules, since the
// tickets that those would have added meanwhile can't be made up for.
func StartedWithoutSettings(tx *Tx, hasTargets bool) (bool, error) {
	lacks, err := tx.LacksSettings()
	if err != nil {
		return false, err
	}
	if lacks || hasTargets {
		return lacks, nil
	}
	known, err := tx.Targets()
	return len(MissingAddresses(known, nil)) > 0, err
}

const sqlJustRestored = `SELECT 1 FROM epochs WHERE cause <> '` + ByAdoption + `' AND ` + awaitsStart + ` UNION ALL SELECT 1 FROM home WHERE used_by = 'backup'`

// MayLackSettings reports whether a start goes on without the address of a real target. That holds from a restore until the
// first start with all addresses: the settings may have been lost with the box, and the console is where they are typed again.
func (tx *Tx) MayLackSettings() (bool, error) {
	lacks, err := tx.LacksSettings()
	if err != nil {
		return false, err
	}
	if lacks {
		return true, nil
	}
	return tx.sql.Find(sqlJustRestored, nil, new(int64))
}

// noteSettings logs a change of LacksSettings.
func (tx *Tx) noteSettings(missing []string, who string) error {
	lacked, err := tx.LacksSettings()
	if err != nil {
		return err
	}
	lacks := len(missing) > 0
	switch {
	case lacks && !lacked:
		return LogAs(tx, who, LogSettingsMissing, "restore", strings.Join(missing, ", "))
	case lacked && !lacks:
		return LogAs(tx, who, LogSettingsComplete, "restore", "")
	}
	return nil
}

// CountInDoubt is how many unfinished tickets go to real targets. A new epoch gives each a presumed send.
func CountInDoubt(tx *Tx) (int, error) {
	tickets, err := db.Collect(tx.sql, sqlUnfinishedReal, []any{tx.now}, db.ScanID)
	return len(tickets), err
}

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
