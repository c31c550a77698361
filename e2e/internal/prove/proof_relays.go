package prove

import (
	"context"
	"errors"
	"fmt"
	"time"

	"comanda/e2e/internal/harness"
)

const claimRelays message = "relays.claim"

// The sizes of proof relays, in tickets.
const (
	relayTickets = 10_000
	Portion      = 5_000             // in one transaction of the client that inserts them
	batch        = 250               // in one claim
	killedAt     = 4*batch + batch/2 // relay 1 dies in the middle of its fifth claim
)

// SQLBurst puts tickets on the rail as an outside client would: refunds and stock movements in turn.
func SQLBurst(from, to int) string {
	return fmt.Sprintf(`WITH RECURSIVE n(i) AS (SELECT %d UNION ALL SELECT i + 1 FROM n WHERE i < %d),
kinds(odd, effect, payload, head, tail) AS (VALUES
  (1, 'issue_refund', '{"amount":2154.00,"currency":"MXN"}', 'refund:ORD-', ''),
  (0, 'inventory_sync', '{"sku":"CF-ARA-500","quantity":12}', 'inventory:ORD-', ':CF-ARA-500'))
INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status)
SELECT 'ORD-' || digits, effect, payload, head || digits || tail, 'pending'
FROM (SELECT i, substr(CAST(100000 + i AS TEXT), 2) AS digits FROM n) AS numbers CROSS JOIN kinds
WHERE odd = i %% 2 ORDER BY i
ON CONFLICT (idempotency_key) DO NOTHING;`, from, to)
}

// proveRelays lets no clock decide which relay gets which claim. A relay is dead or stopped while its claim is counted, the
// kill comes before any lease can run out, and only the sleeper has a short lease. Otherwise the sleeper's tickets may be in
// the very claim that dies with relay 1: harmless, but they would count three attempts.
func proveRelays(ctx context.Context, p *Proof) error {
	if err := p.MakeFile(ctx); err != nil {
		return err
	}
	p.say("relays.burst", "Tickets", Thousands(relayTickets), "Portion", Thousands(Portion))
	if err := PutBurst(ctx, p, relayTickets); err != nil {
		return err
	}
	p.measure(ctx, "measure.by-state", sqlByStatus, fmt.Sprintf("pending | %d", relayTickets))
	if err := proveKilledInTheBurst(ctx, p); err != nil {
		return err
	}
	relays, err := proveSeparateClaims(ctx, p)
	if err != nil {
		return err
	}
	if err := proveSideBySide(ctx, p, relays[0], relays[1]); err != nil {
		return err
	}
	if err := proveSleeper(ctx, p, relays[2]); err != nil {
		return err
	}
	p.say("relays.measure")
	p.measure(ctx, "measure.open", SQLNotDone, "0")
	p.measure(ctx, "measure.effects", "SELECT count(*) FROM external_effects_log;", fmt.Sprint(relayTickets))
	p.Invariants(ctx)
	if err := errors.Join(p.noLocksLeft(len(relays)), p.EndAll(ctx, relays...)); err != nil {
		return err
	}
	if p.onServer() { // the control is in SQLite's words; TestLessonSQL has PostgreSQL's
		return nil
	}
	return proveWithoutAtomicClaim(ctx, p)
}

// PutBurst inserts tickets, a multiple of portion, as another client.
func PutBurst(ctx context.Context, p *Proof, tickets int) error {
	o, err := harness.OpenOutside(p.File)
	if err != nil {
		return err
	}
	for from := 1; from <= tickets; from += Portion {
		text := SQLBurst(from, from+Portion-1)
		n, err := o.Exec(ctx, text)
		if err != nil {
			return errors.Join(fmt.Errorf("put tickets on the rail: %w", err), o.Close())
		}
		p.add(Step{label: p.text("measure.by-hand"), SQL: text, Answer: p.rowsChanged(n), Want: p.rowsChanged(Portion), OK: n == Portion, silent: from > 1})
	}
	return o.Close()
}

const (
	sqlByStatus = "SELECT status, count(*) FROM outbox GROUP BY status;"
	sqlClaims   = "SELECT min(id), max(id), count(*), max(attempts) FROM outbox\nWHERE status='processing' GROUP BY lease_holder ORDER BY 1;"
)

// The first tickets of three claims in a row: the one that dies with relay 1, relay 2's first, and the sleeper's.
const (
	killedClaim  = killedAt/batch*batch + 1
	secondClaim  = killedClaim + batch
	sleeperClaim = secondClaim + batch
)

// claimRow is the row of sqlClaims for a full claim.
func claimRow(first, attempts int) string {
	return fmt.Sprintf("%d | %d | %d | %d", first, first+batch-1, batch, attempts)
}

// longLease outlasts every proof.
const longLease = "10m"

// proveKilledInTheBurst kills relay 1 inside a settlement.
func proveKilledInTheBurst(ctx context.Context, p *Proof) error {
	r, err := p.Relay("relay 1", fmt.Sprintf("effect.before_commit:%d", killedAt), "--batch", fmt.Sprint(batch), "--lease", longLease)
	if err != nil {
		return err
	}
	if err := r.WaitKilled(ctx); err != nil {
		return err
	}
	p.say("relays.killed", "Batch", batch, "Ticket", Thousands(killedAt))
	p.measure(ctx, "measure.claims", sqlClaims, claimRow(killedClaim, 1))
	p.measure(ctx, "measure.effects", "SELECT count(*) FROM external_effects_log;", fmt.Sprint(killedClaim-1))
	return nil
}

// proveSeparateClaims starts three relays and returns them stopped, each with its first claim. The last is the sleeper.
func proveSeparateClaims(ctx context.Context, p *Proof) (relays []*harness.Child, err error) {
	p.say("relays.start")
	for i, lease := range []string{longLease, longLease, "2s"} {
		r, err := p.Relay(fmt.Sprint("relay ", i+1), "relay.claimed:stop", "--batch", fmt.Sprint(batch), "--lease", lease)
		if err != nil {
			return nil, err
		}
		if err := r.WaitStopped(ctx); err != nil {
			return nil, err
		}
		relays = append(relays, r)
	}
	p.measure(ctx, "measure.claims", sqlClaims, claimRow(killedClaim, 2)+"\n"+claimRow(secondClaim, 1)+"\n"+claimRow(sleeperClaim, 1))
	return relays, nil
}

// proveSideBySide continues two relays, which race for the remaining tickets and take over the sleeper's.
func proveSideBySide(ctx context.Context, p *Proof, first, second *harness.Child) error {
	began := time.Now()
	first.Resume()
	second.Resume()
	if err := p.Until(ctx, `SELECT EXISTS (SELECT 1 FROM outbox WHERE status = 'pending')`, "0"); err != nil {
		return err
	}
	p.say("relays.race", "Seconds", fmt.Sprintf("%.1f", time.Since(began).Seconds()))
	p.say("relays.sleeps")
	if err := p.UntilDrained(ctx); err != nil {
		return err
	}
	p.measure(ctx, "measure.sleeper", fmt.Sprintf("SELECT status, attempts, count(*) FROM outbox\nWHERE id BETWEEN %d AND %d GROUP BY status, attempts;", sleeperClaim, sleeperClaim+batch-1),
		fmt.Sprintf("done | 2 | %d", batch))
	p.say("relays.once")
	p.measure(ctx, "measure.by-attempts", "SELECT attempts, count(*) FROM outbox GROUP BY attempts ORDER BY 1;", fmt.Sprintf("1 | %d\n2 | %d", relayTickets-2*batch, 2*batch))
	return nil
}

// A summary of tickets, ledger and effects that any write of a relay would change.
const sqlFingerprint = "SELECT count(*), sum(attempts), sum(ended_seq), max(processed_at),\n" +
	"  (SELECT count(*) FROM ledger), (SELECT count(*) FROM external_effects_log) FROM outbox;"

// proveSleeper continues the relay whose tickets were taken over.
func proveSleeper(ctx context.Context, p *Proof, sleeper *harness.Child) error {
	before := p.Show(ctx, sqlFingerprint)
	p.say("relays.woken")
	outcome := sleeper.Watch(`"msg":"ticket"`)
	sleeper.Resume()
	if _, err := sleeper.Await(ctx, outcome, "the end of its claim"); err != nil {
		return err
	}
	p.measure(ctx, "measure.unchanged", sqlFingerprint, before)
	return nil
}

// proveKillsInARow kills more relays on one claim than a ticket may be charged with.
func proveKillsInARow(ctx context.Context, p *Proof) error {
	const kills, tickets = 6, 20
	p.say("relays.in-a-row", "Kills", kills, "Tickets", tickets)
	if err := errors.Join(p.MakeFile(ctx), p.ExecOutside(ctx, SQLBurst(1, tickets), tickets)); err != nil {
		return err
	}
	for range kills {
		r, err := p.Relay("relay", "effect.before_commit")
		if err != nil {
			return err
		}
		if err := r.WaitKilled(ctx); err != nil {
			return err
		}
	}
	r, err := p.Relay("relay", "")
	if err != nil {
		return err
	}
	if err := p.UntilDrained(ctx); err != nil {
		return err
	}
	p.measure(ctx, "measure.crashes", "SELECT status, attempts, crashes, count(*) FROM outbox GROUP BY 1, 2, 3;", fmt.Sprintf("done | %d | 0 | %d", kills+1, tickets))
	p.measure(ctx, "measure.effects", "SELECT count(*) FROM external_effects_log;", fmt.Sprint(tickets))
	return p.EndAll(ctx, r)
}
