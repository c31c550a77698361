package whole

import (
	"context"
	"time"

	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
)

// standing is how the database stands to the newest backup on its stick.
type standing struct {
	Record
	note  stickNote
	epoch int64 // when the database's began

	noted  bool // that backup is of this database, and not of one that it has replaced
	traded bool // the database is known to have changed since: see knownChangeSince
	closed bool // a drawer was closed since
}

func (k *Keeper) standing(ctx context.Context) (s standing, err error) {
	err = k.db.View(ctx, func(tx *outbox.Tx) (err error) { s, err = k.readStanding(tx); return err })
	return s, err
}

func (k *Keeper) readStanding(tx *outbox.Tx) (standing, error) {
	return k.standingTo(tx, *k.note.Load())
}

func (k *Keeper) standingTo(tx *outbox.Tx, note stickNote) (s standing, err error) {
	s = standing{note: note, traded: true}
	s.Record, err = k.Record(tx)
	if err != nil {
		return s, err
	}
	ofSeries := s.Series != "" && s.note.Series == s.Series
	if k.ofFile != nil { // tx is of the stand-in
		s.epoch, s.noted = s.note.Epoch, ofSeries
		return s, nil
	}
	epoch, err := tx.Epoch()
	if err != nil {
		return s, err
	}
	s.epoch, s.noted = epoch.BeganAt, ofSeries && s.note.Epoch == epoch.BeganAt
	if !s.noted {
		return s, nil
	}
	s.traded, err = k.knownChangeSince(tx, s.note.Mark)
	if err != nil {
		return s, err
	}
	// Closings are listed by their time, and one that a wrong clock has dated ahead must not hide the others.
	closings, err := journal.In(tx).TillEntries(journal.JournalFilter{Kind: till.Closing, Until: tx.Now() + time.Minute.Milliseconds(), Limit: 1})
	s.closed = len(closings) > 0 && closings[0].Seq > s.note.Seq
	return s, err
}

// lacksChange is s.traded after a fresh look at the application's tables. Tables that can't be read count as changed, so the
// backup reports the error.
func (k *Keeper) lacksChange(ctx context.Context, s standing) bool {
	if k.ofFile != nil { // that file takes no write
		return !k.hasWritten.Load()
	}
	if s.traded {
		return true
	}
	changed, err := k.ChangedSince(ctx, s.note.Mark)
	if err != nil {
		return true
	}
	return changed
}

// Recent is how long a backup counts once the shop has changed.
const Recent = 7 * day

// Newest is a shop's newest backup that has left its disk and opens with today's key.
type Newest struct {
	At       time.Time // zero if there is none
	Download bool      // nobody knows where it lies now
	Current  bool      // the shop has not changed since
}

// Age is that by the clock, which may have been set back since.
func (n Newest) Age(now time.Time) time.Duration { return now.Sub(n.At).Abs() }

// Counts reports whether the shop has a backup that is worth the name.
func (n Newest) Counts(now time.Time) bool { return n.Current || n.Age(now) < Recent }

// Or returns the better of two.
func (n Newest) Or(other Newest, now time.Time) Newest {
	if !n.Current && other.Age(now) < n.Age(now) {
		return other
	}
	return n
}

// Status is what a page says of the whole backups.
type Status struct {
	Record
	Newest    Newest
	WrittenAt int64 // of the newest backup on the stick, in Unix milliseconds; 0 if there is none
}

// Status does not touch the stick.
func (k *Keeper) Status(tx *outbox.Tx) (Status, error) {
	s, err := k.readStanding(tx)
	if err != nil {
		return Status{}, err
	}
	status := Status{Record: s.Record, WrittenAt: s.Written.At}
	if s.noted {
		status.WrittenAt = s.note.MadeAt.UnixMilli()
	}
	if s.noted && s.note.Key == s.Key.Detail && !s.note.Here {
		status.Newest = Newest{At: s.note.MadeAt, Current: !s.traded}
	}
	lines := []outbox.OperatorAction{s.Command, s.Download}
	if status.Newest.At.IsZero() {
		lines = append(lines, s.Written)
	}
	for _, line := range lines {
		if line.ID > s.Key.ID && !isHere(line) {
			status.Newest = status.Newest.Or(Newest{At: time.UnixMilli(line.At), Download: line.Code == downloaded}, time.UnixMilli(tx.Now()))
		}
	}
	return status, nil
}
