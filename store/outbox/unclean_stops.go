package outbox

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"comanda/store/db"
	"comanda/store/platform"
)

// A start finds out whether the processes before it stopped cleanly, and whether the file still has all that they committed. The
// evidence is kept outside the file's bytes: in the witness line of each lock file, and in the watermark.

// Flight is a ticket that a process had claimed when it ended, and how often it had been claimed by then.
type Flight struct {
	Ticket   int64 `json:"ticket"`
	Attempts int64 `json:"attempts"`
}

// UncleanStop describes the processes that a start finds killed, or cut off by a power failure.
type UncleanStop struct {
	ID       int64 // 0: there is nothing to find out
	InFlight []Flight
	// Missing is how many sequence numbers these processes had acknowledged that the file does not hold: the disk lost synced
	// data, or the file was replaced. 0 if they left no witness line.
	Missing int64
}

const (
	// SQLProcesses lists the processes that have arrived and not departed.
	SQLProcesses  = `SELECT holder, pid FROM processes ORDER BY holder`
	sqlArrive     = `INSERT INTO processes (holder, pid, started_at) VALUES ($1, $2, $3)`
	sqlDepart     = `DELETE FROM processes WHERE holder = $1`
	sqlInFlight   = `SELECT id, attempts, coalesce(lease_holder, '') FROM outbox WHERE status = 'processing' ORDER BY +id` // not along the primary key, past all that is done
	sqlOpenStops  = `SELECT id, checker, in_flight, missing FROM unclean_stops WHERE checked_at IS NULL OR damage <> '' OR lost + contradicts > 0 ORDER BY id`
	sqlForgetStop = `DELETE FROM unclean_stops WHERE id = $1`
	sqlNoteStop   = `INSERT INTO unclean_stops (found_at, checker, in_flight, missing) VALUES ($1, $2, $3, $4) RETURNING id`
	sqlTrimStops  = `DELETE FROM unclean_stops WHERE id <= (SELECT max(id) FROM unclean_stops) - 100`
)

type process struct {
	holder string
	pid    int
}

func (tx *Tx) processes() ([]process, error) {
	return db.Collect(tx.sql, SQLProcesses, nil, func(scan func(...any) error, p *process) error { return scan(&p.holder, &p.pid) })
}

// Arrive notes that the process of h works on the file, and returns the processes that ended without Depart, for the
// caller to examine. Of several that start at once, one gets them. An examination that is not finished, or finds a fault,
// is repeated at the next start.
func (d *DB) Arrive(ctx context.Context, h *Holder) (stop UncleanStop, err error) {
	flights := d.inFlight(ctx)
	lines := d.lockWitnessLines()
	if len(lines) == 0 && len(UnreadWitnessLines(d)) == 0 { // another start has noted them meanwhile
		h.missing = 0
	}
	if n := max(h.missing, MissingCommits(ctx, d, lines)); n > 0 { // also if the write below fails
		d.markLoss(n)
	}
	err = d.Update(ctx, func(tx *Tx) (err error) {
		stop, err = d.arrive(tx, h, flights, lines)
		return err
	})
	d.unlockWitnessLines(lines, err == nil)
	if err != nil {
		return UncleanStop{}, fmt.Errorf("look for processes that did not stop: %w", err)
	}
	d.recordCommits(h)
	if d.OnServer() {
		_ = d.server().AwaitWitnesses(ctx, h.ID) // it fails only when this process is stopping
	}
	if len(lines) > 0 {
		_ = d.sweepLocks(ctx) // the rest is swept at the next start
	}
	return stop, nil
}

// inFlight are the claimed tickets by holder, as far as they can be read: a damaged file is examined all the same.
func (d *DB) inFlight(ctx context.Context) map[string][]Flight {
	flights := map[string][]Flight{}
	_ = d.View(ctx, func(tx *Tx) error {
		return tx.sql.Each(sqlInFlight, nil, func(scan func(...any) error) error {
			var f Flight
			var holder string
			if err := scan(&f.Ticket, &f.Attempts, &holder); err != nil {
				return err
			}
			flights[holder] = append(flights[holder], f)
			return nil
		})
	})
	return flights
}

// arrive is the transaction of Arrive.
func (d *DB) arrive(tx *Tx, h *Holder, flights map[string][]Flight, lines []WitnessLine) (UncleanStop, error) {
	var stop UncleanStop
	found := len(lines) > 0 // a clean stop leaves none, and a file that lost data may have lost the rows
	all, err := tx.processes()
	if err != nil {
		return stop, err
	}
	reached, err := tx.sql.CommittedSeq()
	if err != nil {
		return stop, err
	}
	stop.Missing = max(h.missing, missing(lines, reached)) // before any write hides the gap
	if stop.Missing > 0 {
		if _, err := tx.sql.Exec(sqlNoteMissing, stop.Missing); err != nil {
			return stop, err
		}
	}
	for _, p := range all {
		// This process has the locks of the dead ones in lines, so those would seem to live.
		if !hasWitnessLine(lines, p.holder) && HolderLives(d, p.holder) {
			continue
		}
		if _, err := tx.sql.Exec(sqlDepart, p.holder); err != nil {
			return stop, err
		}
		found = true
		stop.InFlight = append(stop.InFlight, flights[p.holder]...)
	}
	unexamined, err := d.addUnexamined(tx, &stop)
	if err != nil {
		return stop, err
	}
	if _, err := tx.sql.Exec(sqlArrive, h.ID, os.Getpid(), tx.now); err != nil {
		return stop, err
	}
	if !found && !unexamined {
		return stop, nil
	}
	err = tx.noteStop(&stop, h)
	return stop, err
}

// addUnexamined adds to stop the earlier ones whose examination a dead process has not finished, or has found a fault in.
// It reports whether there were any.
func (d *DB) addUnexamined(tx *Tx, stop *UncleanStop) (found bool, err error) {
	type open struct {
		id                int64
		checker, inFlight string
		missing           int64
	}
	all, err := db.Collect(tx.sql, sqlOpenStops, nil, func(scan func(...any) error, o *open) error {
		return scan(&o.id, &o.checker, &o.inFlight, &o.missing)
	})
	if err != nil {
		return found, err
	}
	for _, o := range all {
		if HolderLives(d, o.checker) {
			continue
		}
		var flights []Flight
		_ = json.Unmarshal([]byte(o.inFlight), &flights) // an unreadable list counts as empty
		if _, err := tx.sql.Exec(sqlForgetStop, o.id); err != nil {
			return found, err
		}
		found = true
		stop.InFlight = append(stop.InFlight, flights...)
		stop.Missing = max(stop.Missing, o.missing) // "at least": the same note may have been read before
	}
	return found, nil
}

func (tx *Tx) noteStop(stop *UncleanStop, h *Holder) error {
	flights, err := json.Marshal(append([]Flight{}, stop.InFlight...))
	if err != nil {
		return err
	}
	if _, err := tx.sql.Find(sqlNoteStop, []any{tx.now, h.ID, string(flights), stop.Missing}, &stop.ID); err != nil {
		return err
	}
	tx.sql.Wrote()
	_, err = tx.sql.Exec(sqlTrimStops)
	return err
}

// Depart undoes Arrive: the process of h stops. If that fails the file may have been replaced, so h leaves its witness
// line for the next start.
func (d *DB) Depart(ctx context.Context, h *Holder) error {
	d.OnSeq(nil)
	h.watermark.end() // or it could overwrite the newer one of this commit
	err := d.Update(ctx, func(tx *Tx) error {
		if _, err := tx.sql.Exec(sqlDepart, h.ID); err != nil {
			return err
		}
		return tx.moveOut()
	})
	if err != nil {
		h.witness = true
		return fmt.Errorf("note that this process stops: %w", err)
	}
	return nil
}

const sqlWhereabouts = `SELECT count(*) FILTER (WHERE o.attempts > f.attempts OR o.status = 'done'),
	count(*) FILTER (WHERE o.attempts <= f.attempts AND o.status IN ('review', 'dead', 'discarded'))
	FROM (SELECT CAST(json_extract(value, '$.ticket') AS BIGINT) AS ticket, CAST(json_extract(value, '$.attempts') AS BIGINT) AS attempts
		FROM json_each($1, '$')) AS f JOIN outbox AS o ON o.id = f.ticket`

// Whereabouts says how many tickets that were in flight have been taken up again or are done, and how many wait
// for a person. The others wait for a relay.
func (tx *Tx) Whereabouts(flights []Flight) (resumed, parked int, err error) {
	if len(flights) == 0 {
		return 0, 0, nil
	}
	list, err := json.Marshal(flights)
	if err != nil {
		return 0, 0, err
	}
	_, err = tx.sql.Find(sqlWhereabouts, []any{string(list)}, &resumed, &parked)
	return resumed, parked, err
}

// LossSummary says what is known of acknowledged commits after an unclean stop. lost is how many were found missing, and
// copied that the database is a copy. It claims no more than was checked.
func (d *DB) LossSummary(lost int64, copied bool) string {
	const mayLack = ", and may have forgotten acknowledged orders and refunds"
	counted := fmt.Sprintf("acknowledged lost AT LEAST %d (checked)", lost)
	switch {
	case lost > 0 && copied && !d.OnServer(): // the count may be a small part of what the copy lacks
		return counted + " · THE FILE IS A COPY" + mayLack
	case lost > 0:
		return counted
	case copied && d.OnServer():
		return "THE DATABASE WAS LOADED FROM A DUMP" + mayLack
	case copied:
		return "THE FILE IS A COPY" + mayLack
	case !d.OnServer():
		return "acknowledged lost 0 (checked)"
	}
	if err := d.Damage(); err != nil {
		return err.Error()
	}
	return "acknowledged lost 0 (checked), unless the database has failed over meanwhile" // the dead process has left no note of its last commit
}

// witnessPrefix begins the witness line of a lock file: the last sequence number that its process acknowledged. No
// ticket's id begins so.
const witnessPrefix = "s"

// writeWitnessLine writes the witness line after each commit, before any caller is answered. The line is not synced and not in the
// database. It outlives a kill, and then says how far the file must reach at least.
func (h *Holder) writeWitnessLine(seq int64) {
	line := fmt.Appendf(nil, "%s%0*d\n", witnessPrefix, slotWidth-2, seq)
	_, _ = h.file.WriteAt(line, int64(h.slots*slotWidth)) // a note that fails proves nothing, and breaks nothing
}

// WitnessLine is the witness line of a dead process, with the lock on its file, so that only one starting process reads it.
type WitnessLine struct {
	Holder string
	seq    int64
	lock   platform.Lock
}

// lockWitnessLines returns the witness lines of dead processes that no start has read yet, and locks their files. The caller
// must pass them to unlockWitnessLines.
func (d *DB) lockWitnessLines() (lines []WitnessLine) {
	names := LockFiles(d)
	for _, name := range names {
		if seq, _ := witnessIn(name); seq == 0 {
			continue
		}
		lock := lockOfDead(name)
		if lock == nil {
			continue
		}
		seq, _ := witnessIn(name) // again, under the lock: another start may have read and removed it
		if seq == 0 {
			_ = lock.Unlock()
			continue
		}
		lines = append(lines, WitnessLine{Holder: d.holderOf(name), seq: seq, lock: lock})
	}
	return lines
}

// sharersWait is how long a start waits for the processes that share a dead holder's lock. The slowest of them frees that
// holder's tickets, which takes one commit.
const sharersWait = 5 * time.Second

// lockOfDead takes the lock of a dead process for this one alone. It returns nil if the holder lives, or if another start
// keeps the lock. Only a dead holder's lock can be shared, so sharers are waited for. A start that sweeps has the lock
// for a moment only, so it is tried three times.
func lockOfDead(name string) platform.Lock {
	lock := platform.NewLock(name, os.O_RDWR)
	began := time.Now()
	for refusals := 0; refusals < 3 && time.Since(began) < sharersWait; {
		if tryLock(lock) {
			return lock
		}
		if !canShare(lock) {
			refusals++
		}
		time.Sleep(2 * time.Millisecond)
	}
	_ = lock.Unlock()
	return nil
}

// canShare reports whether a lock is free or shared. It does not keep the lock.
func canShare(lock platform.Lock) bool {
	shared, err := lock.TryRLock()
	if err != nil {
		return false
	}
	_ = lock.Unlock()
	return shared
}

// unlockWitnessLines gives the locks back. If the lines were noted in the database, it removes them from their files.
func (d *DB) unlockWitnessLines(lines []WitnessLine, noted bool) {
	for _, t := range lines {
		if _, at := witnessIn(t.lock.Path()); noted && at >= 0 {
			_ = os.Truncate(t.lock.Path(), at)
		}
		_ = t.lock.Unlock()
	}
}

// missing is how far the witness lines reach beyond the file.
func missing(lines []WitnessLine, reached int64) (n int64) {
	for _, t := range lines {
		n = max(n, t.seq-reached)
	}
	return n
}

func hasWitnessLine(lines []WitnessLine, holder string) bool {
	return slices.ContainsFunc(lines, func(t WitnessLine) bool { return t.Holder == holder })
}

// witnessIn reads a lock file's witness line and its offset; 0 and -1 without one.
func witnessIn(name string) (seq, at int64) {
	text, err := os.ReadFile(name) // a lock file of ours, not the database
	if err != nil {
		return 0, -1
	}
	at = int64(bytes.LastIndex(text, []byte(witnessPrefix)))
	if at < 0 {
		return 0, -1
	}
	digits, _, _ := bytes.Cut(text[at+int64(len(witnessPrefix)):], []byte("\n"))
	seq, err = strconv.ParseInt(string(digits), 10, 64)
	if err != nil {
		return 0, at
	}
	return max(seq, 0), at
}

// UnreadWitnessLines reads the witness lines of dead processes, and leaves them for the next start.
func UnreadWitnessLines(db *DB) (all []WitnessLine) {
	names := LockFiles(db)
	for _, name := range names {
		if seq, _ := witnessIn(name); seq > 0 && !HolderLives(db, db.holderOf(name)) {
			all = append(all, WitnessLine{Holder: db.holderOf(name), seq: seq})
		}
	}
	return all
}

// MissingCommits is how many acknowledged sequence numbers the witness lines name beyond the file's.
func MissingCommits(ctx context.Context, db *DB, lines []WitnessLine) (n int64) {
	_ = db.View(ctx, func(tx *Tx) error {
		reached, err := tx.sql.CommittedSeq()
		if err != nil {
			return err
		}
		n = missing(lines, reached)
		return nil
	})
	return n
}

// watermarksPerSecond bounds the cost under load. The last commits before a kill may lack a watermark, but not a witness line.
const watermarksPerSecond = 20

// behindWatermark reports whether an older copy was written over the file. The watermarks are read before the snapshot, since
// another process may commit and watermark in between.
func (d *DB) behindWatermark(ctx context.Context) (behind bool) {
	if platform.IsWatermarkRestored(d.Path()) {
		return true
	}
	all := platform.Watermarks(d.Path())
	if len(all) == 0 {
		return false
	}
	_ = d.View(ctx, func(tx *Tx) error { // other checks report a file that can't be read
		seq, err := tx.sql.CommittedSeq()
		if err != nil {
			return err
		}
		behind = seq < slices.Max(all)
		return nil
	})
	return behind
}

// watermarkOnCommit watermarks the file with the state before this transaction.
func (tx *Tx) watermarkOnCommit() error {
	seq, err := tx.sql.CommittedSeq()
	if err != nil {
		return err
	}
	tx.sql.OnCommit(func() { platform.SetWatermark(tx.db.Path(), seq) })
	return nil
}

// recordCommits has each commit noted outside the file's bytes: in h's witness line, and in a watermark.
func (d *DB) recordCommits(h *Holder) {
	if d.OnServer() {
		return
	}
	h.watermark.begin(d.Path())
	var pace watermarkPace
	d.OnSeq(func(seq int64) {
		h.writeWitnessLine(seq)
		if d.movedIn.Load() && pace.allow() {
			h.watermark.set(seq)
		}
	})
}

// backgroundWatermark keeps the watermark's system calls out of a commit's latency: see BenchmarkWatermark.
type backgroundWatermark struct {
	pending atomic.Int64 // the sequence number to set, or 0

	mu        sync.Mutex
	watermark *platform.Watermark // nil before begin and after end
}

func (b *backgroundWatermark) begin(path string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.watermark = platform.NewWatermark(path)
}

func (b *backgroundWatermark) set(seq int64) {
	b.pending.Store(seq)
	go b.flush()
}

func (b *backgroundWatermark) flush() {
	b.mu.Lock()
	defer b.mu.Unlock()
	seq := b.pending.Swap(0)
	if seq > 0 && b.watermark != nil {
		b.watermark.Set(seq)
	}
}

// end sets a pending watermark. Nothing is written after its return.
func (b *backgroundWatermark) end() {
	b.flush()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.watermark = nil
}

// watermarkPace is a token bucket for one second's watermarks. It spares a program on package queue a module.
type watermarkPace struct {
	mu     sync.Mutex
	fullAt time.Time
}

func (p *watermarkPace) allow() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	debt := max(0, p.fullAt.Sub(now)) + time.Second/watermarksPerSecond
	if debt > time.Second {
		return false
	}
	p.fullAt = now.Add(debt)
	return true
}
