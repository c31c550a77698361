package outbox

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"comanda/store/db"
)

// On PostgreSQL, the first send of an own effect, its success, and a run that goes forward are plain work: see store/DESIGN.md.
// This file has what all of it rests on. Its statements are in plain_claim.go and plain_send.go, and in store/runs/plain.go.

// Plain is a transaction of plain work. Its Tx can only write, and has no hooks.
type Plain struct {
	*Tx
	facts   *facts
	targets map[string]bool // those on whose rows it rests
	ends    bool            // it makes tickets done
	samples []Sample
}

// facts are the rows that concern all tickets of a target. A process reads them once, and each plain commit checks that they are
// unchanged. So the rules about them are those of any other transaction, and stay in Go.
type facts struct {
	readAt   time.Time
	text     string // of factsText
	isPaused bool
	epoch    Epoch
	shop     string
	clock    storedClock
	ordered  []string
	targets  map[string]Target
	versions map[string]string // of the targets' rows
}

// plainState is what a process remembers for its plain work.
type plainState struct {
	reading sync.Mutex
	facts   atomic.Pointer[facts]
	minute  atomic.Int64 // in which Hooks.BeforeDone was last called for it
}

const (
	factsText = `concat((SELECT paused FROM relay_state WHERE id = 1), (SELECT (id, caught_up_seq) FROM epochs ORDER BY id DESC LIMIT 1), (` + SQLShop + `),
	(SELECT (boot, offset_ms) FROM clock WHERE id = 1), ARRAY(SELECT effect_type FROM ordered_types ORDER BY 1))`
	targetVersion = `name || ' ' || xmin`

	sqlFacts          = `SELECT /*SQLite*/ '' /*PostgreSQL ` + factsText + `*/`
	sqlTargetVersions = `SELECT name, /*SQLite*/ '' /*PostgreSQL ` + targetVersion + `*/ FROM targets`
	sqlAllOrdered     = `SELECT effect_type FROM ordered_types`

	// It also stores the samples, which saves a statement.
	sqlCheckFacts = `INSERT INTO samples (seq, at, lines) SELECT ` + db.NextSeq + `, $1, $2 WHERE CASE WHEN ` + factsText + ` = $3
	AND ARRAY(SELECT ` + targetVersion + ` FROM targets WHERE name = ANY (ARRAY(SELECT jsonb_array_elements_text($4::text::jsonb))) ORDER BY name)
	= ARRAY(SELECT jsonb_array_elements_text($5::text::jsonb)) THEN $2 <> '' ELSE overtaken() END`
)

func (tx *Tx) readFacts() (*facts, error) {
	f := &facts{readAt: time.Now(), versions: map[string]string{}}
	var targets []Target
	err := tx.Together(
		func() error { _, err := tx.sql.Find(sqlFacts, nil, &f.text); return err },
		db.Into(&f.isPaused, tx.Paused), db.Into(&f.epoch, tx.Epoch), db.Into(&f.shop, tx.Shop), db.Into(&f.clock, tx.storedClock),
		db.CollectInto(&f.ordered, tx.sql, sqlAllOrdered, nil, db.ScanText), db.Into(&targets, tx.Targets),
		func() error {
			return tx.sql.Each(sqlTargetVersions, nil, func(scan func(...any) error) error {
				var name, version string
				err := scan(&name, &version)
				f.versions[name] = version
				return err
			})
		})
	f.targets = byName(targets)
	return f, err
}

// factsBesides returns the facts, and reads them anew if they are still the outdated ones.
func (d *DB) factsBesides(outdated *facts) (f *facts, err error) {
	if f = d.plain.facts.Load(); f != nil && f != outdated {
		return f, nil
	}
	d.plain.reading.Lock()
	defer d.plain.reading.Unlock()
	if f = d.plain.facts.Load(); f != nil && f != outdated {
		return f, nil
	}
	err = d.View(context.Background(), func(tx *Tx) (err error) {
		f, err = tx.readFacts()
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %v", db.ErrNotPlain, err)
	}
	d.plain.facts.Store(f)
	return f, nil
}

// refusalsTrustedFor is how long facts are believed that speak against plain work, since no commit checks those.
const refusalsTrustedFor = 100 * time.Millisecond

// MayBePlain reports whether UpdatePlain is worth a try.
func (d *DB) MayBePlain() bool { return db.MayBePlain(d.file) && !d.IsGrounded() }

// UpdatePlain commits plain work for an effect or a workflow. fn may run more than once, and sees no result. It returns nil,
// db.ErrUnknownOutcome, or db.ErrNotPlain, after which the caller does the same work by any other transaction.
func (d *DB) UpdatePlain(name string, fn func(*Plain) error) error {
	backoff := &d.stateOf(name).plainBackoff
	if !d.MayBePlain() || backoff.skips() {
		return db.ErrNotPlain
	}
	f, err := d.factsBesides(nil)
	if err != nil {
		return err
	}
	wasSent, err := d.tryPlain(f, fn)
	if !wasSent && time.Since(f.readAt) > refusalsTrustedFor {
		if f, err = d.factsBesides(f); err != nil {
			return err
		}
		wasSent, err = d.tryPlain(f, fn)
	}
	if !wasSent {
		return err
	}
	backoff.note(err == nil)
	if err != nil { // outdated facts may be the cause
		d.plain.facts.CompareAndSwap(f, nil)
	}
	return err
}

var errNotCalm = errors.New("the relays are paused, a restore is not caught up, or the clock was set")

func (d *DB) tryPlain(f *facts, fn func(*Plain) error) (wasSent bool, err error) {
	return db.UpdatePlain(d.file, func(sql *db.Tx) error {
		tx := &Tx{sql: sql, db: d, now: sql.Now(), hooks: noHooks{}}
		clock := f.clock.compare(sql.ClockOffset())
		if f.isPaused || f.epoch.Open() || clock.newBoot || clock.step != 0 {
			return errNotCalm
		}
		p := &Plain{Tx: tx, facts: f, targets: map[string]bool{}}
		if err := fn(p); err != nil {
			return err
		}
		if tx.wake {
			sql.OnCommit(d.signal)
		}
		return p.finish()
	})
}

func (p *Plain) finish() error {
	if minute := p.now / time.Minute.Milliseconds(); p.ends && p.db.plain.minute.Load() != minute {
		err := p.db.UpdateOptimistic(context.Background(), nil, func(tx *Tx) error { return tx.hooks.BeforeDone() })
		if err != nil {
			return err
		}
		p.db.plain.minute.Store(minute)
	}
	names := slices.Sorted(maps.Keys(p.targets))
	versions := make([]string, len(names))
	for i, name := range names {
		versions[i] = p.facts.versions[name]
	}
	return p.sql.Do(sqlCheckFacts, p.now, encodeSamples(p.samples), p.facts.text, db.TextList(names), db.TextList(versions))
}

// EpochNumber is that of the latest epoch, which is caught up.
func (p *Plain) EpochNumber() int64 { return p.facts.epoch.Number }

// AddSample stores a sample with the commit.
func (p *Plain) AddSample(s Sample) { p.samples = append(p.samples, s) }

// realTarget returns the target of an own effect or a workflow whose tickets stand in no line, and has the commit rest on its row.
func (p *Plain) realTarget(name string) (Target, error) {
	t := p.facts.targets[name]
	if !IsOwnEffect(name) || !t.Real() || slices.Contains(p.facts.ordered, name) {
		return t, fmt.Errorf("the tickets of %s need more than plain work", name)
	}
	p.targets[name] = true
	return t, nil
}

// openTarget is realTarget for one that takes requests at an address, and whose row no success would change.
func (p *Plain) openTarget(name, address string) (Target, error) {
	t, err := p.realTarget(name)
	if err != nil {
		return t, err
	}
	if (Begin{Target: name, Address: address}).halted(p.facts.targets, p.now) || !t.isHealthy() {
		return t, fmt.Errorf("%s is halted, or has failed lately", name)
	}
	return t, nil
}

func (p *Plain) countDone(ticketType string) {
	p.ends = true
	p.sql.ChangeCount(ticketType, StatusDone, 1)
}

// plainBackoff spares the work that the server keeps refusing most of its round trips in vain.
type plainBackoff struct{ refusals, toSkip atomic.Int64 }

func (b *plainBackoff) skips() bool { return b.toSkip.Load() > 0 && b.toSkip.Add(-1) >= 0 }

func (b *plainBackoff) note(isCommitted bool) {
	const mostDoublings = 6
	if isCommitted {
		b.refusals.Store(0)
		return
	}
	b.toSkip.Store(1<<min(b.refusals.Add(1)-1, mostDoublings) - 1)
}
