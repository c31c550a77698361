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
	err := db.View(ctx, func(*Tx) error { return nil })
	if err == nil && db.LastCommit() != nil {
		err = db.Update(ctx, (*Tx).Touch)
	}
	late, writer := errors.Is(err, context.DeadlineExceeded), db.Writer()
	switch {
	case err == nil && db.OnServer():
		return db.LatelyFull()
	case engine.FromServer(err):
		return err
	case db.OnServer() && (late || errors.Is(err, engine.ErrTooLong)), late && writer.Doing != engine.Idle:
		return NoAnswer(writer.Silence(within))
	case late:
		return NoAnswer("the file is busy: neither its readers nor its writer came free within " + within.String())
	}
	return err
}
