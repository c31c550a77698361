package outbox

import (
	"math"
	"time"

	"comanda/store/db"
	"comanda/store/db/postgres"
)

// The divergence is the moment from which the histories of the original and of its copy differ. Every send that the copy
// does not know of began after it. An epoch records a lower bound: a moment that is too early only sends tickets to a person
// sooner, while one that is too late would repeat a key that the service has forgotten.
//
// So the bound rests only on what the original has written. The newest ticket or commit would not do, as it does for
// Epoch.KnownAt: an application or a command may have written to the copy before its epoch began.

// divergence is that lower bound. The zero value says that none is known.
type divergence struct {
	stamp
	seq int64 // the copy has every change up to this sequence number from before the divergence
}

func (p *divergence) fields() []any {
	return []any{&p.wall, &p.boot, &p.bootMS, &p.synchronised, &p.seq}
}

func (p divergence) isKnown() bool { return p.wall != 0 }

const (
	divergenceColumns = `parted_at, parted_boot, parted_boot_ms, parted_synchronised <> 0, parted_seq`

	// The last column says that the copy has not served since that epoch began.
	sqlEpochBefore = `SELECT ` + divergenceColumns + `, promoted <> 0, caught_up_seq IS NULL, (` + notStarted + `)
	FROM epochs ORDER BY id DESC LIMIT 1`
)

// findDivergence returns the bound for a new epoch. It sets start.continues and start.promoted for an epoch that follows another
// before the copy has served, such as the adoption of a restored file.
func (tx *Tx) findDivergence(start *epochStart, seq int64) (divergence, error) {
	var before divergence
	var promoted, open, unstarted bool
	_, err := tx.sql.Find(sqlEpochBefore, nil, append(before.fields(), &promoted, &open, &unstarted)...)
	if err != nil {
		return divergence{}, err
	}
	if open && unstarted && !start.promoted {
		start.continues = true
	}
	if start.continues {
		start.promoted = promoted
	}
	switch {
	case start.unbounded:
		return divergence{}, nil
	case open, start.continues: // tickets that the first copy has lost may still be added again
		return before, nil
	case start.unnoticed:
		return divergence{}, nil
	}
	bounds, err := tx.divergenceBounds(start.replayedAt, seq)
	if err != nil {
		return divergence{}, err
	}
	var latest divergence
	for _, bound := range bounds {
		if bound.wall > latest.wall {
			latest = bound
		}
	}
	return tx.againstOwnClock(latest), nil
}

const (
	// A copy makes no request before its epoch has begun. The range of ids keeps the search short.
	sqlLastRequestStamp = `SELECT begun_at, boot, boot_ms, clock_synchronised <> 0, seq FROM attempts
	WHERE id > (SELECT max(id) FROM attempts) - 1000 AND kind <> 'claim' AND NOT ` + IsPresumed + ` ORDER BY id DESC LIMIT 1`

	sqlBackupStamp = `SELECT backup_at, backup_boot, backup_boot_ms, backup_synchronised <> 0, backup_seq FROM clock WHERE id = 1`

	// SQLStampBackup writes into a backup the moment before it was copied. $5 and $6 are the identity of the source: a source
	// that is itself a copy has diverged earlier. It must run before SQLMarkBackup. The outer born_at stands in for the column
	// in an older schema, as in the backup before an upgrade.
	SQLStampBackup = `UPDATE clock SET backup_at = $1, backup_boot = $2, backup_boot_ms = $3, backup_synchronised = $4,
	backup_seq = (SELECT value FROM sequence)
	WHERE EXISTS (SELECT 1 FROM (SELECT 0 AS born_at) AS older WHERE EXISTS (
		SELECT 1 FROM home WHERE inode = $5 AND inode <> 0 AND born_at IN (0, $6) AND used_by <> 'backup' AND machine <> '` + noMachine + `'))`
)

// divergenceBounds lists moments that surely lie before the divergence. seq is the number of the new epoch.
func (tx *Tx) divergenceBounds(replayedAt, seq int64) ([]divergence, error) {
	var request, backup divergence
	if _, err := tx.sql.Find(sqlLastRequestStamp, nil, request.fields()...); err != nil {
		return nil, err
	}
	if _, err := tx.sql.Find(sqlBackupStamp, nil, backup.fields()...); err != nil {
		return nil, err
	}
	bounds := []divergence{request, backup}
	if !tx.db.OnServer() {
		return bounds, nil
	}

	var madeAt int64
	if _, err := tx.sql.Find(postgres.SQLClockSinceCreation, nil, &madeAt); err != nil {
		return nil, err
	}
	// The first write after a promotion begins the epoch, so no setting was changed between the two.
	return append(bounds, tx.onServerClock(madeAt, 0), tx.onServerClock(replayedAt, seq)), nil
}

// onServerClock makes a bound of a time that the server's clock has told. It is unknown if that clock has jumped since.
func (tx *Tx) onServerClock(at, seq int64) divergence {
	name, namedAt := tx.sql.ClockOffset()
	const rounding = 200 // of the offset, whose two clocks are read one after the other
	sinceNamed := at - namedAt
	isInFuture := at > tx.now+tx.db.AgeSlack()
	if at == 0 || name == "" || sinceNamed < -rounding || isInFuture {
		return divergence{}
	}
	return divergence{stamp{boot: name, bootMS: sinceNamed - rounding, wall: at}, seq}
}

// againstOwnClock moves a bound back by as much as the server's clock is behind this machine's. No process may have run to
// see the jump when a server with a slow clock took over, and the divergence would look recent.
func (tx *Tx) againstOwnClock(p divergence) divergence {
	followsServer := tx.db.AgeSlack() > 0
	if followsServer && p.isKnown() {
		p.bootMS -= max(0, time.Now().UnixMilli()-tx.now)
	}
	return p
}

// lastReplayedCommit is epochStart.replayedAt for the promotion that this transaction has found.
func (tx *Tx) lastReplayedCommit() (at int64, err error) {
	// After two promotions the last commit is one of the server in between, which had diverged earlier.
	if !tx.db.server().Writer.PromotedOnce() {
		return 0, nil
	}
	mayAsk, err := tx.sql.Find(postgres.SQLMayReadReplay, nil, new(int64))
	if err != nil {
		return 0, err
	}
	if !mayAsk {
		return 0, nil
	}
	_, err = tx.sql.Find(postgres.SQLLastReplayedCommit, nil, &at)
	return at, err
}

const sqlDivergencesSince = `SELECT ` + divergenceColumns + ` FROM epochs WHERE caught_up_seq IS NULL OR caught_up_seq > $1 ORDER BY id`

// gapAge is the time since the earliest divergence of some epochs.
type gapAge struct {
	ms    int64
	proof Proof // never AgeLikely
	seq   int64 // as in divergence
}

// ageOfGap is the gapAge of the epochs that were open at the sequence number seq, or have begun since.
func (tx *Tx) ageOfGap(seq int64) (gapAge, error) {
	all, err := db.Collect(tx.sql, sqlDivergencesSince, []any{seq}, func(scan func(...any) error, p *divergence) error {
		return scan(p.fields()...)
	})
	if err != nil {
		return gapAge{}, err
	}
	unproven := gapAge{proof: AgeUnproven}
	if len(all) == 0 {
		return unproven, nil
	}
	gap := gapAge{proof: AgeProven, seq: seq}
	for _, p := range all {
		ms, proof := tx.ageOf(p.stamp)
		if !p.isKnown() || proof == AgeUnproven || proof == AgeLikely {
			return unproven, nil
		}
		if proof == AgeAwaitsClock {
			gap.proof = proof
		}
		gap.ms = max(gap.ms, ms)
		gap.seq = min(gap.seq, p.seq)
	}
	return gap, nil
}

// keyLifetime is an own effect's key-ttl as the last start has recorded it.
type keyLifetime struct {
	target string
	ms     int64
	format string // as EffectPolicy.KeyFormat
	seq    int64  // since when it holds. Before, the effect had another address or format, or a shorter or unknown key-ttl
}

func scanKeyLifetime(scan func(...any) error, l *keyLifetime) error {
	return scan(&l.target, &l.ms, &l.format, &l.seq)
}

// since is the key-ttl that has held for the whole gap, in milliseconds, or 0.
func (l keyLifetime) since(gap gapAge) int64 {
	if l.seq > gap.seq {
		return 0
	}
	return l.ms
}

const (
	selectKeyLifetimes = `SELECT name, key_ttl_ms, key_format, key_ttl_seq FROM targets WHERE key_ttl_ms IS NOT NULL`
	sqlKeyLifetime     = selectKeyLifetimes + ` AND name = $1`
	sqlKeyLifetimes    = selectKeyLifetimes + ` AND key_ttl_ms > 0 AND mode = 'real' ORDER BY name`
	sqlSetKeyLifetime  = `UPDATE targets SET key_ttl_ms = $2, key_format = $3, key_ttl_seq = $4 WHERE name = $1`
)

// keyLifetime has no target and a lifetime of 0 if none is recorded.
func (tx *Tx) keyLifetime(target string) (keyLifetime, error) {
	l, _, err := db.First(tx.sql, sqlKeyLifetime, []any{target}, scanKeyLifetime)
	return l, err
}

// noteKeyLifetime records an own effect's key-ttl. A start on a copy may do that before the epoch begins, so the sequence
// number tells whether the original had the same settings.
func (tx *Tx) noteKeyLifetime(m TargetAddress, hasMoved bool) error {
	if !IsOwnEffect(m.Name) {
		return nil
	}
	was, err := tx.keyLifetime(m.Name)
	if err != nil {
		return err
	}
	now := keyLifetime{target: m.Name, ms: m.KeyTTL.Milliseconds(), format: m.KeyFormat, seq: was.seq}
	if m.Delivery == AtLeastOnce { // it needs no memory of keys, and promises none
		now.ms = 0
	}
	// An effect without a recorded lifetime reads as 0. The original of a copy may have set it up in any way.
	promisesMore := now.ms > was.ms || now.format != was.format
	if hasMoved || promisesMore {
		now.seq, err = tx.sql.Seq()
		if err != nil {
			return err
		}
	}
	if now == was {
		return nil
	}
	_, err = tx.sql.Exec(sqlSetKeyLifetime, now.target, now.ms, now.format, now.seq)
	return err
}

// KeyMemory says for how long an own effect's new tickets still go out by themselves while an epoch is open.
type KeyMemory struct {
	Target  string
	Trusted time.Duration // half of its key-ttl, as the relay trusts it
	Left    time.Duration // of that; 0 if it is over, or can't be proven
}

// AlertIn is the time until a person is asked to catch up, which is when half of the trusted time is left; 0 from then on.
func (m KeyMemory) AlertIn() time.Duration { return max(0, m.Left-m.Trusted/2) }

// KeyMemories lists the own effects whose services remember keys. It is empty unless an epoch is open.
func KeyMemories(tx *Tx) ([]KeyMemory, error) {
	epoch, err := tx.Epoch()
	if err != nil {
		return nil, err
	}
	if !epoch.Open() {
		return nil, nil
	}
	gap, err := tx.ageOfGap(math.MaxInt64)
	if err != nil {
		return nil, err
	}
	lifetimes, err := db.Collect(tx.sql, sqlKeyLifetimes, nil, scanKeyLifetime)
	if err != nil {
		return nil, err
	}
	var all []KeyMemory
	for _, l := range lifetimes {
		m := KeyMemory{Target: l.target, Trusted: time.Duration(l.ms/2) * time.Millisecond}
		if gap.proof == AgeProven {
			m.Left = time.Duration(max(0, l.since(gap)/2-gap.ms)) * time.Millisecond
		}
		all = append(all, m)
	}
	return all, nil
}
