package whole

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"comanda/store/wake"
)

const (
	tryAgain    = time.Minute // the first pause after a failure
	restPerRead = 50          // times as long as the check for a change took
)

// Run writes the scheduled backups until ctx ends. It does not wait for a stick that hangs.
func (k *Keeper) Run(ctx context.Context) { k.schedule.Run(ctx, k.turn) }

// turn runs soon after each commit. It touches the stick only at a start, while that is missing, and for a backup.
func (k *Keeper) turn(ctx context.Context, why wake.Cause) wake.Next {
	k.readNote()
	s, err := k.standing(ctx)
	if err != nil {
		return wake.Pause(tryAgain)
	}
	if s.Stick.Detail == "" {
		k.noteFailure(ctx, nil)
		return wake.Asleep().NotBefore(MostLost) // choosing one rings
	}
	wasGone := errors.Is(s.note.Fault, ErrStickGone)
	if wasGone || why.Has(wake.Start) {
		if err := k.reach(ctx, s.Record); err != nil {
			k.noteFailure(ctx, err)
			return wake.Pause(tryAgain)
		}
	}
	now := k.db.Now()
	dueAt := s.note.Pace.dueAt(s.closed)
	clockWentBack := now.Before(s.note.MadeAt)
	stopLeftUnsaved := why.Has(wake.Start) && s.note.Stop.LeftUnsaved()
	began := time.Now()
	switch {
	case wasGone, !s.stickHasShop(): // the stick that has come back may be another
		dueAt = now
	case !k.lacksChange(ctx, s):
		// Large tables of an application are read again only after a rest, however often another process commits.
		return wake.Asleep().NotBefore(min(restPerRead*time.Since(began), MostLost))
	case clockWentBack, stopLeftUnsaved:
		dueAt = now
	}
	if due, next := k.schedule.DueAt(dueAt); !due {
		return next
	}
	return k.writeScheduled(ctx, s)
}

func (k *Keeper) writeScheduled(ctx context.Context, s standing) wake.Next {
	if !k.writing.TryLock() {
		return wake.Pause(tryAgain) // a person's backup is being written, and rings when it has ended
	}
	defer k.writing.Unlock()
	path, _ := k.writeToChosen(ctx, s, scheduled) // Failure tells
	if path == "" {
		k.failures++
		return wake.Pause(min(k.Interval(), tryAgain<<min(k.failures-1, 10)))
	}
	k.failures = 0
	loggedToday := k.db.Now().Sub(time.UnixMilli(s.Daily.At)).Abs() < day && s.Daily.ID > max(s.Key.ID, s.Stick.ID)
	if !loggedToday {
		_ = k.log(ctx, k.lineOf("upkeep", scheduled, path)) // the backup is there all the same
	}
	return wake.Asleep() // trade that came meanwhile has woken it already
}

// stickHasShop reports whether the chosen stick has a backup of this database that today's key opens.
func (s standing) stickHasShop() bool {
	return s.noted && s.note.Key == s.Key.Detail && filepath.Dir(s.note.File) == s.Stick.Detail
}

// Interval is how often the stick gets a backup while there is trade.
func (k *Keeper) Interval() time.Duration { return interval(k.note.Load().Bytes) }
