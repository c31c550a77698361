package outbox

import (
	"context"
	"errors"
	"time"

	"comanda/store/db"
)

// NoAnswer is the error of a Probe that ran out of time. Its text says what it waited for.
type NoAnswer string

func (n NoAnswer) Error() string { return string(n) }

// Probe returns why the database can't be used, or nil. It reads, and after a failed commit it tries a small one: an idle
// process would never learn otherwise that the disk works again. It may hang with the disk.
func (d *DB) Probe(within time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	if err := d.View(ctx, func(*Tx) error { return nil }); err != nil {
		return d.explainProbe(err, within)
	}
	if d.LastCommit() != nil {
		if err := d.Update(ctx, (*Tx).Touch); err != nil {
			return d.explainProbe(err, within)
		}
	}
	if d.OnServer() {
		return d.LatelyFull()
	}
	return nil
}

// explainProbe makes a NoAnswer of a probe's error if its time ran out.
func (d *DB) explainProbe(err error, within time.Duration) error {
	if db.FromServer(err) {
		return err
	}
	late := errors.Is(err, context.DeadlineExceeded)
	serverIsSilent := d.OnServer() && errors.Is(err, db.ErrTooLong)
	if late || serverIsSilent {
		return NoAnswer(d.Writer().TimedOut(within).String())
	}
	return err
}
