package job

import (
	"context"
	"errors"
	"time"

	"comanda/store/outbox"
)

// LookupResult is a lookup that has ended.
type LookupResult struct {
	outbox.Finding
	Arrived     Arrival
	Interrupted bool          // the process was stopped or paused during it
	GraceLeft   time.Duration // how much of Remote.LookupGrace was left; while any is, "absent" proves nothing

	HasNoControl bool // it is Unclear only because there is no finished ticket to test it with
}

// Lookup asks the target once what has become of a key. It writes nothing.
func (t *Target) Lookup(ctx context.Context, o outbox.Outgoing) LookupResult {
	began := time.Now()
	askedAt := t.Uptime()
	interrupted := t.TimeRequest(ctx)
	ctx, cancel := context.WithTimeout(ctx, t.Remote.Timeout)
	defer cancel()
	f := t.Remote.Client.Lookup(ctx, o)
	f = f.Hiding(o.Hide)
	t.Opt.Observe.Sent(t.Remote.Name, "lookup", string(f.Lookup), time.Since(began))
	return LookupResult{Finding: f, Arrived: t.ArrivedNow(askedAt), Interrupted: f.Lookup == outbox.CouldNotAsk && interrupted()}
}

// Control tests a "not found" by asking for a key that is known to be done: a mistyped lookup address finds no key at
// all, and another account finds none from before the change.
func (t *Target) Control(ctx context.Context, j *Job, a LookupResult) LookupResult {
	instead := func(k outbox.LookupResult, reason outbox.Reason) LookupResult {
		return LookupResult{Finding: outbox.Finding{Lookup: k, Status: a.Status}.Saying(reason), Interrupted: ctx.Err() != nil}
	}
	done, err := t.controlTicket(j)
	if errors.Is(err, outbox.ErrNotFound) {
		const detail = "the lookup says that it never happened, and there is no finished one to test the lookup with"
		untested := instead(outbox.Unclear, outbox.NewReason(detail, outbox.CauseLookup, "kind", "no_control"))
		untested.HasNoControl = true
		return untested
	}
	if err != nil {
		return instead(outbox.CouldNotAsk, outbox.NewReason("no key to test the lookup with could be read from the file", outbox.CauseLookup, "kind", "control_unread"))
	}
	if t.NoTimeLeft(ctx, j.Claim) {
		return instead(outbox.CouldNotAsk, outbox.NewReason("no time was left to test the lookup", outbox.CauseLookup, "kind", "no_time_to_test"))
	}
	receipt := done.Receipt
	done.Receipt = "" // it must be found in the same way, by its key
	test := t.Lookup(ctx, done)
	// A payment that was refunded since is no longer done, and the lookup has found it all the same.
	hasChangedSince := test.Lookup != outbox.Absent && receipt != "" && test.Receipt == receipt
	switch {
	case test.Lookup == outbox.CouldNotAsk:
		return test
	case test.Lookup == outbox.Found, test.Lookup == outbox.FoundPending, hasChangedSince:
		return a
	}
	detail := "the lookup says that it never happened, but it does not find " + done.Key + " either, which is done"
	return instead(outbox.Unclear, outbox.NewReason(detail, outbox.CauseLookup, "kind", "control_missing", "key", done.Key))
}

func (t *Target) controlTicket(j *Job) (done outbox.Outgoing, err error) {
	err = t.Opt.DB.View(context.Background(), func(tx *outbox.Tx) error {
		id, err := tx.ControlTicket(j.Ticket, t.Remote.Name, t.Remote.Address, t.Remote.LookupGrace.Milliseconds())
		if err != nil {
			return err
		}
		done, err = tx.Outgoing(id, j.Outgoing.LedgerType)
		return err
	})
	return done, err
}
