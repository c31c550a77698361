package outbox

import (
	"context"
	"errors"
	"time"

	"comanda/store/internal/engine"
)

// NoAnswer is the error of a Probe that ran out of time. Its text says what it waited for.
type NoAnswer string

func (n NoAnswer) Error() string { return string(n) }

// Probe returns why the database can't be used, or nil. It reads, and after a failed commit it tries a small one: an idle
// process would never learn otherwise that the disk works again. It may hang with the disk.
func (db *DB) Probe(within time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	if err := db.View(ctx, func(*Tx) error { return nil }); err != nil {
		return db.explainProbe(err, within)
	}
	if db.LastCommit() != nil {
		if err := db.Update(ctx, (*Tx).Touch); err != nil {
			return db.explainProbe(err, within)
		}
	}
	if db.OnServer() {
		return db.LatelyFull()
	}
	return nil
}

// explainProbe makes a NoAnswer of a probe's error if its time ran out.
func (db *DB) explainProbe(err error, within time.Duration) error {
	if engine.FromServer(err) {
		return err
	}
	late := errors.Is(err, context.DeadlineExceeded)
	serverIsSilent := db.OnServer() && errors.Is(err, engine.ErrTooLong)
	if late || serverIsSilent {
		return NoAnswer(db.Writer().TimedOut(within).String())
	}
	return err
}
