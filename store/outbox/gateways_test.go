package outbox_test

import (
	"sync/atomic"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

// An outage leaves thousands of refunds due. A gateway's claim reads few of them, and stays a draft if it must read all.
func TestClaimOfOneGatewayInABacklog(t *testing.T) {
	pgtest.Long(t)
	url := pgtest.URL(t)
	p := pgtest.Proxy(t, url)
	db := layer.Open(t, p.URL(), db.Options{Heartbeat: time.Hour})
	mustExec(t, raw(t, url), `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		SELECT n, 'issue_refund', json_build_object('note', repeat('x', 200), 'refs', json_build_object('gateway', CASE WHEN n < 2000 THEN 'busy' ELSE 'last' END)),
		'refund:' || n FROM generate_series(1, 2000) AS n`)
	mustExec(t, raw(t, url), `SELECT admit_tickets() FROM generate_series(1, 4)`)
	var received atomic.Int64
	p.CutWhen(func(toServer bool, data []byte) bool {
		if !toServer {
			received.Add(int64(len(data)))
		}
		return false
	})
	claimOf := func(name string) int {
		serves := func(gateway string) bool { return gateway == name }
		return len(claim(t, db, outbox.ClaimRequest{Limit: 4, Scope: outbox.LocalEffects().Serving(serves)}).Tickets)
	}
	if n := claimOf("busy"); n != 4 || received.Load() > 100_000 {
		t.Errorf("%d tickets of the busy gateway, for %d bytes", n, received.Load())
	}
	if n := claimOf("last"); n != 1 || db.OptimisticCounts().Locked > 0 {
		t.Errorf("%d tickets behind the backlog, by %+v", n, db.OptimisticCounts())
	}
}
