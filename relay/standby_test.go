package relay

import (
	"context"
	"testing"
	"testing/synctest"

	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

func TestLoneOrderIsClaimedInItsOwnCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := openFile(t)
		_, stop := startLoop(t, newRunner(t, db, func(context.Context, outbox.Work) error {
			if c := counts(t, db); c.Processing != 3 {
				t.Errorf("%+v during an effect, want its claim committed", c)
			}
			return nil
		}))
		defer stop()
		synctest.Wait()
		before := db.Commits()
		put(t, db, 3)
		synctest.Wait()
		if c, commits := counts(t, db), db.Commits()-before; c.Done != 3 || commits != 2 {
			t.Errorf("%+v after %d commits, want 3 done after 2", c, commits)
		}
	})
}

func putOnStandby(ctx context.Context, t *testing.T, r *Runner, n int) outbox.Claim {
	end := r.onStandby(ctx)
	put(t, r.opt.DB, n)
	return end()
}

func TestFaultyClaimFailsNoOrder(t *testing.T) {
	for name, body := range map[string]pgtest.Action{"refused": abort, "ignored": ignore, "at the commit": dangle} {
		t.Run(name, func(t *testing.T) {
			db := openFile(t)
			outside(t, db, pgtest.Trigger("own", `BEFORE UPDATE ON outbox`, `true`, body)+tableReport)
			claim := putOnStandby(t.Context(), t, newRunner(t, db, nil), 3)
			if c := counts(t, db); c.Pending != 3 || len(claim.Tickets) > 0 {
				t.Errorf("%+v and a claim of %d, want 3 pending and none", c, len(claim.Tickets))
			}
		})
	}
}

func TestStandbyLeavesNoTicketClaimed(t *testing.T) {
	db := openFile(t)
	r := newRunner(t, db, nil)
	wantPending := func(when string, n int64) {
		t.Helper()
		if c := counts(t, db); c.Pending != n {
			t.Errorf("%s: %+v, want %d pending", when, c, n)
		}
	}
	r.onStandby(t.Context())()
	put(t, db, 1)
	wantPending("after the standby", 1)

	r.local <- struct{}{}
	putOnStandby(t.Context(), t, r, 2)
	r.unlockLocal()
	wantPending("beside another pass", 2)

	ctx, stop := context.WithCancel(t.Context())
	claim := putOnStandby(ctx, t, r, 3)
	wantPending("on standby", 0)
	stop()
	if err := r.runClaimed(ctx, claim); err != nil {
		t.Fatal(err)
	}
	wantPending("after a stop", 3)
}
