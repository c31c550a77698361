package outbox

import (
	"math"
	"time"

	"comanda/store/db"
)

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
