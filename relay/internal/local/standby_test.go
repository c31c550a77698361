package local

import (
	"context"
	"testing"

	"comanda/relay/internal/relaytest"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

func putOnStandby(ctx context.Context, t *testing.T, r *Runner, n int) outbox.Claim {
	end := r.OnStandby(ctx)
	relaytest.Put(t, r.opt.DB, n)
	return end()
}

func TestFaultyClaimFailsNoOrder(t *testing.T) {
	const tableReport = `CREATE TABLE report (ticket BIGINT REFERENCES outbox DEFERRABLE INITIALLY DEFERRED)`
	faults := map[string]pgtest.Action{"refused": pgtest.Refuse("no such stock"), "ignored": pgtest.Ignore(), "at the commit": `INSERT INTO report VALUES (99)`}
	for name, body := range faults {
		t.Run(name, func(t *testing.T) {
			db := relaytest.OpenFile(t)
			relaytest.Outside(t, db, pgtest.Trigger("own", `BEFORE UPDATE ON outbox`, `true`, body)+tableReport)
			claim := putOnStandby(t.Context(), t, newRunner(t, db, nil), 3)
			if c := relaytest.Counts(t, db); c.Pending != 3 || len(claim.Tickets) > 0 {
				t.Errorf("%+v and a claim of %d, want 3 pending and none", c, len(claim.Tickets))
			}
		})
	}
}

func TestStandbyLeavesNoTicketClaimed(t *testing.T) {
	db := relaytest.OpenFile(t)
	r := newRunner(t, db, nil)
	wantPending := func(when string, n int64) {
		t.Helper()
		if c := relaytest.Counts(t, db); c.Pending != n {
			t.Errorf("%s: %+v, want %d pending", when, c, n)
		}
	}
	r.OnStandby(t.Context())()
	relaytest.Put(t, db, 1)
	wantPending("after the standby", 1)

	r.turn <- struct{}{}
	putOnStandby(t.Context(), t, r, 2)
	r.unlock()
	wantPending("beside another pass", 2)

	ctx, stop := context.WithCancel(t.Context())
	claim := putOnStandby(ctx, t, r, 3)
	wantPending("on standby", 0)
	stop()
	if err := r.RunClaimed(ctx, claim); err != nil {
		t.Fatal(err)
	}
	wantPending("after a stop", 3)
}
