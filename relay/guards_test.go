package relay

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
)

// stallAfterClaim lets time pass between a claim and its work, under a lease of a minute.
func stallAfterClaim(d time.Duration) func(*Options) {
	return func(o *Options) {
		o.Lease = time.Minute
		o.Crash = func(point string) {
			if point == "relay.claimed" {
				time.Sleep(d)
			}
		}
	}
}

func wantReleased(t *testing.T, db *store.DB, id int64) {
	t.Helper()
	if got := ticket(t, db, id); got.Status != "pending" || got.Failures != 0 || got.DueAt != 0 || len(attempts(t, db, id)) > 0 {
		t.Errorf("%+v with attempts %v, want it pending and not charged", got, attempts(t, db, id))
	}
}

// A request that outlived its lease could run beside that of the next claim.
func TestSendNeedsALeaseThatOutlastsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openRemote(t, "test"), newGateway()
		put(t, db, 1)
		remote := remoteOf(g)
		remote.PlainLetters = false // so that time can pass between claim and attempt
		spare := time.Minute - remote.Timeout
		runOnce(t, remoteRunner(t, db, remote, stallAfterClaim(spare+time.Second)))
		wantReleased(t, db, 1)
		if got := runOnce(t, remoteRunner(t, db, remote, stallAfterClaim(spare-time.Second))); got.Done != 1 {
			t.Errorf("with a second to spare: %+v", got)
		}
	})
}

func TestLocalTicketIsNotBegunAfterItsLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := openRemote(t)
		put(t, db, 2)
		runOnce(t, newRunner(t, db, nil, stallAfterClaim(time.Minute), func(o *Options) { o.Effects["test"] = checked(func(string) error { return nil }) }))
		wantReleased(t, db, 1)

		slow := func(context.Context, outbox.Work) error { time.Sleep(time.Minute); return nil }
		runOnce(t, newRunner(t, db, slow, func(o *Options) { o.Lease, o.Workers = time.Minute, 1 }))
		wantReleased(t, db, 2)
	})
}

func TestEffectCutOffByAStopHasNotFailed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := openRemote(t)
		put(t, db, 1)
		ctx, stop := context.WithCancel(t.Context())
		r := newRunner(t, db, func(ctx context.Context, _ outbox.Work) error { stop(); <-ctx.Done(); return ctx.Err() })
		if _, err := r.RunOnce(ctx); err != nil {
			t.Fatal(err)
		}
		wantReleased(t, db, 1)
	})
}

// The disk fails for a while. The settlement waits for it, but neither beyond its lease nor beyond settleFor.
func TestSettlementIsNotTriedAfterItsLease(t *testing.T) {
	for _, c := range []struct {
		lease, ill time.Duration
		done       int
	}{{time.Minute, time.Second, 1}, {time.Second / 2, time.Second, 0}, {time.Minute, settleFor + time.Second, 0}} {
		synctest.Test(t, func(t *testing.T) {
			db, disk := sickFile(t)
			put(t, db, 1)
			r := newRunner(t, db, func(context.Context, outbox.Work) error {
				disk.Break(failing(new(atomic.Int64), noWrites))
				time.AfterFunc(c.ill, func() { disk.Break(nil) })
				return nil
			}, func(o *Options) { o.Lease = c.lease })
			if got, err := r.RunOnce(t.Context()); got.Done != c.done || (err == nil) != (c.done == 1) {
				t.Errorf("%+v: %+v, %v", c, got, err)
			}
			time.Sleep(c.ill)
			if got := ticket(t, db, 1); got.Failures != 0 {
				t.Errorf("%+v: the disk's fault was charged to the ticket", c)
			}
		})
	}
}

// Faults of the whole file are waited out, and never charged to a ticket.
func TestFaultsOfTheFileAreNoTicketsFault(t *testing.T) {
	for err, waits := range map[error]bool{db.ErrBusy: true, db.ErrFull: true, db.ErrUnknownOutcome: true, db.ErrClosed: false, db.ErrMoved: false} {
		if outbox.IsRowFault(err) || fileUnavailable(err) != waits {
			t.Errorf("%v: a row's fault %t, waited for %t", err, outbox.IsRowFault(err), fileUnavailable(err))
		}
	}
}

// A failure that is settled after another relay has taken the ticket is not counted as a retry.
func TestLateFailureIsLost(t *testing.T) {
	db := openFile(t)
	put(t, db, 1)
	r := newRunner(t, db, func(context.Context, outbox.Work) error {
		setTicket(t, db, `claim_token = 'another'`, 1)
		return context.DeadlineExceeded
	})
	if got := runOnce(t, r); got != (Tally{Claimed: 1}) || ticket(t, db, 1).Status != "processing" {
		t.Errorf("%+v, %+v", got, ticket(t, db, 1))
	}
}

// Each of these pasts forbids a plain repeat, although the key is fresh.
func TestPlanAfterAnAnswerThatSaysMore(t *testing.T) {
	for name, c := range map[string]struct {
		past          outbox.Past
		blind, asking stepKind // without a lookup, and with one
	}{
		"pending":          {outbox.Past{Accepted: true}, stepAwait, stepLookup},
		"made before":      {outbox.Past{MadeBefore: true}, stepPark, stepLookup},
		"a stored failure": {outbox.Past{LastReplayed: true}, stepPark, stepLookup},
		"doubtful":         {outbox.Past{NeedsPerson: true}, stepPark, stepPark},
		"awaits the clock": {outbox.Past{Age: outbox.AgeAwaitsClock}, stepClock, stepLookup},
	} {
		c.past.Unknown, c.past.KeyTTL = 1, time.Hour.Milliseconds()
		followed := c.blind
		if c.past.Accepted {
			followed = stepLookup
		}
		for i, r := range []Remote{{}, {CanLookup: true}, {CanFollow: true}} {
			r.KeyTTL = time.Hour
			if got, want := r.plan(outbox.Ticket{}, c.past, 12).do, []stepKind{c.blind, c.asking, followed}[i]; got != want {
				t.Errorf("%s, lookup %t, follow %t: %s, want %s", name, r.CanLookup, r.CanFollow, got, want)
			}
		}
	}
}

// Only a 4xx to a repeat, other than a time-out, is a refusal that a lookup must clear up.
func TestRefusedRepeat(t *testing.T) {
	for status, want := range map[int]bool{0: false, 200: false, 400: true, 408: false, 422: true, 500: false} {
		if refused(outbox.Past{Unknown: 2, LastStatus: status}) != want || refused(outbox.Past{Unknown: 1, LastStatus: status}) {
			t.Errorf("status %d: want %t for a repeat, and false for a first send", status, want)
		}
	}
}

// The same reply means different things after different pasts.
func TestReplyInLightOfItsPast(t *testing.T) {
	for name, c := range map[string]struct {
		past    outbox.Past
		reply   outbox.Reply
		outcome outbox.Evidence
		do      verdictKind
	}{
		"a 404 about its own payment":     {outbox.Past{}, outbox.Reply{Evidence: outbox.NoPlace, OwnPlace: true}, outbox.NoPlace, doPark},
		"a failure after an unknown send": {outbox.Past{Unknown: 1}, outbox.Reply{Evidence: outbox.Failed}, outbox.Unknown, doPark},
		"a stored refusal":                {outbox.Past{}, outbox.Reply{Evidence: outbox.Rejected, Replayed: true}, outbox.Rejected, doBury},
		"a proxy's 404, never proven":     {outbox.Past{}, outbox.Reply{Evidence: outbox.NoPlace, Unreachable: true}, outbox.NoPlace, doRequeue},
		"made before":                     {outbox.Past{}, outbox.Reply{Evidence: outbox.Unknown, MadeBefore: true}, outbox.Unknown, doRequeue},
	} {
		if v := (Remote{}).judge(outbox.Ticket{}, c.past, Remote{}.inLightOf(c.past, c.reply), time.Second, outbox.Blame{}); v.outcome != c.outcome || v.do != c.do {
			t.Errorf("%s: %+v", name, v)
		}
	}
}
