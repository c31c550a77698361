package claims

import (
	"context"
	"errors"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
)

// HandleWriteFailure handles a claimed ticket whose write has failed. It delays the ticket or parks it, and returns its outcome.
func (c *Claimer) HandleWriteFailure(token string, id int64, cause error) (outcome string, err error) {
	handled, err := c.Opt.DB.HandleWriteFailure(context.Background(), outbox.WriteFailure{Ticket: id, Token: token, Cause: cause}, c.Opt.WriteRetryPolicy())
	return string(handled), err
}

// logWriteFailure logs a ticket that a claim could not take or free.
func (c *Claimer) logWriteFailure(failure outbox.WriteFailure, outcome outbox.Outcome) {
	c.Opt.Log.Error("ticket not claimed", "id", failure.Ticket, "outcome", string(outcome), "error", failure.Cause)
}

// FileUnavailable reports whether err is a fault of the file or the disk, and not of a ticket.
func FileUnavailable(err error) bool {
	if outbox.IsRowFault(err) {
		return false
	}
	return errors.Is(err, db.ErrBusy) || errors.Is(err, db.ErrFull) || errors.Is(err, db.ErrUnknownOutcome) || db.IsDiskFault(err)
}

// Retries of a settlement while the file can't be written: first pause, longest pause, and time in all.
const (
	SettleAgain   = 200 * time.Millisecond
	SettleSlowest = 5 * time.Second
	SettleFor     = 2 * time.Second
)

// MayBeWritten reports whether a transaction that has failed may be on disk all the same.
func MayBeWritten(err error) bool {
	return errors.Is(err, db.ErrUnknownOutcome) && !outbox.IsRowFault(err)
}
