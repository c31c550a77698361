package outbox_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

// Six tickets are due, and a claim has one worker and room for three more. On PostgreSQL the last way is plain work.
func TestPrefetchTakesOnlyWhatMayWait(t *testing.T) {
	const address = "https://service.example"
	ways := map[string]func(*testing.T, *outbox.DB, outbox.ClaimRequest) (outbox.Claim, error){
		"a claim alone": func(t *testing.T, db *outbox.DB, r outbox.ClaimRequest) (outbox.Claim, error) {
			return db.Claim(t.Context(), r)
		},
		"a joined claim": func(t *testing.T, db *outbox.DB, r outbox.ClaimRequest) (outbox.Claim, error) {
			r.Template = &outbox.Begin{Kind: "send", Target: "hook", Address: address, Timeout: 1000}
			if pgtest.On() {
				_, err := db.Claim(t.Context(), outbox.ClaimRequest{Limit: 1, Holder: "test", Lease: time.Minute, Scope: outbox.RealTarget("other", address)})
				outboxtest.NoError(t, err) // it has stored the clock
				return db.ClaimPlainly(r)
			}
			return db.ClaimWith(t.Context(), r, nil, func(*outbox.Tx, outbox.Claim) error { return nil })
		},
	}
	cases := map[string]struct {
		delivery outbox.DeliveryMode
		change   string // of ticket 3
		want     []int64
	}{
		"at-least-once":    {outbox.AtLeastOnce, `attempts = 0`, []int64{1, 2, 3, 4}},
		"the default mode": {outbox.ExactlyOnce, `attempts = 0`, []int64{1}},
		"a retry":          {outbox.AtLeastOnce, `attempts = 1`, []int64{1, 2}},
		"a step of a run":  {outbox.AtLeastOnce, `idempotency_key = 'comanda.step:run:mail:0'`, []int64{1, 2}},
		"a large payload":  {outbox.AtLeastOnce, `payload = '{"a":"` + strings.Repeat("x", 16<<10) + `"}'`, []int64{1, 2}},
	}
	for way, claim := range ways {
		for name, c := range cases {
			t.Run(way+", "+name, func(t *testing.T) {
				db, _ := openAt(t)
				outboxtest.Update(t, db, func(tx *outbox.Tx) error {
					effect := outbox.TargetAddress{Name: "hook", URL: address, EffectPolicy: outbox.EffectPolicy{Delivery: c.delivery}}
					if _, err := tx.MakeReal([]outbox.TargetAddress{effect}, "test"); err != nil {
						return err
					}
					var tickets []outbox.NewTicket
					for i := range 6 {
						tickets = append(tickets, outbox.NewTicket{AggregateID: "user", EffectType: "hook", Payload: "{}", Key: fmt.Sprint("hook:", i)})
					}
					if _, err := tx.InsertTickets(tickets...); err != nil {
						return err
					}
					return outbox.SQL(tx).Do(`UPDATE outbox SET ` + c.change + ` WHERE id = 3`)
				})
				got, err := claim(t, db, outbox.ClaimRequest{Limit: 1, Prefetch: 3, Holder: "test", Lease: time.Minute,
					Scope: outbox.RealTarget("hook", address), TargetOf: map[string]string{"hook": "hook"}})
				outboxtest.NoError(t, err)
				outboxtest.WantIDs(t, "the claim", got.Tickets, c.want...)
			})
		}
	}
}

// An outage leaves thousands of refunds due. A gateway's claim reads few of them, and stays optimistic if it must read all.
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
