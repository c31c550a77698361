package lane

import (
	"bytes"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"comanda/relay/internal/job"
	"comanda/relay/internal/relaytest"
	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/outbox"
)

type plain struct{ *relaytest.Plain }

func newPlain(t *testing.T) plain { return plain{relaytest.NewPlain(t)} }

func (s plain) newLane() *Lane { return laneOf(s.T, s.DB, s.Remote) }

// claim makes one claim of a lane, and starts none of its jobs.
func (s plain) claim(l *Lane, workers int) claimed {
	s.Helper()
	c, err := l.claimBy(room{workers: workers}, func(want outbox.ClaimRequest) (claimed, error) { return l.claim(s.Context(), want) })
	if err != nil {
		s.Fatal(err)
	}
	return c
}

// warmLane returns a lane whose statements are prepared, and whose process has read the facts. It has recorded one success in
// each of its claims, and holds one ticket that was sent.
func (s plain) warmLane() (*Lane, *job.Job) {
	l := s.newLane()
	sent := s.claim(l, 1).jobs[0]
	for range 3 {
		sent = s.recordAndClaim(l, sent, 1).jobs[0]
	}
	return l, sent
}

func (s plain) recordAndClaim(l *Lane, sent *job.Job, workers int) claimed {
	s.Helper()
	sent.Result.Reply = s.Gateway.Perform(sent.Next.Attempt.Request)
	c, err := l.claimBy(room{workers: workers}, func(want outbox.ClaimRequest) (claimed, error) {
		return l.claimAfter(s.Context(), want, []*job.Job{sent})
	})
	if err != nil {
		s.Fatal(err)
	}
	return c
}

func TestBatchTakesOneRoundTrip(t *testing.T) {
	s := newPlain(t)
	relaytest.Put(t, s.DB, 140)
	// The bubble's clock stands still while a call waits for the server, so the listener's timer causes no poll.
	synctest.Test(t, func(t *testing.T) {
		s.T = t
		s.DB = relaytest.OpenWithoutHeartbeat(t, s.Proxy.URL())
		if _, err := s.DB.Listen(t.Context(), listenEvery); err != nil { // as a relay does, or each claim would poll first
			t.Fatal(err)
		}
		l, sent := s.warmLane()
		// A notification can still cause a poll, so the best of some batches counts.
		fewest := pglab.Count{Trips: 100}
		for range 12 {
			var c claimed
			batch := s.Proxy.CountOf(func() { c = s.recordAndClaim(l, sent, relaytest.SetWorkers) })
			if batch.Trips < fewest.Trips {
				fewest = batch
			}
			sent = c.jobs[0]
			if len(c.jobs) != relaytest.SetWorkers || !sent.HasAttempt() {
				t.Fatalf("%d tickets were claimed; begun: %t", len(c.jobs), sent.HasAttempt())
			}
		}
		if fewest != (pglab.Count{Trips: 1, Statements: 6}) { // two write, one reads the tickets, and three frame them
			t.Errorf("a result and the next claim took %+v", fewest)
		}
	})
}

// The process believes that nothing has changed, and the commit must find out.
func TestPlainClaimKeepsToTheTarget(t *testing.T) {
	for name, change := range map[string]string{
		"the relay is paused":  `UPDATE relay_state SET paused = 1`,
		"the target is paused": `UPDATE targets SET paused = 'operator', paused_at = 1`,
		"it asked for a wait":  `UPDATE targets SET hold_until = now_ms() + 3600000`,
		"it has moved":         `UPDATE targets SET url = 'https://elsewhere.example'`,
	} {
		t.Run(name, func(t *testing.T) {
			s := newPlain(t)
			relaytest.Put(t, s.DB, 40)
			l, sent := s.warmLane()
			s.Ask(change)
			if c := s.recordAndClaim(l, sent, 2); len(c.jobs) > 0 {
				t.Errorf("%d tickets were claimed", len(c.jobs))
			}
			if got := relaytest.Ticket(t, s.DB, sent.Ticket.ID); got.Status != outbox.StatusDone {
				t.Errorf("the ticket before is %s", got.Status)
			}
		})
	}
}

// The server sends a claim's rows while it holds the write lock.
func TestPlainClaimIsBoundedInBytes(t *testing.T) {
	s := newPlain(t)
	relaytest.Put(t, s.DB, 20)
	s.Ask(`UPDATE outbox SET payload = '"' || repeat('x', 16 * 1024 - 2) || '"'`)
	if c := s.claim(s.newLane(), 20); len(c.jobs) != 16 {
		t.Errorf("%d payloads of 16 KiB in one claim, want 256 KiB", len(c.jobs))
	}
}

func TestPlainClaimAsksAStepsRun(t *testing.T) {
	for name, c := range map[string]struct {
		run     string
		isBegun bool
	}{
		"it goes on":            {`state = 'running'`, true},
		"it is rolled back":     {`state = 'rolling_back'`, false},
		"it waits for a person": {`held = 1`, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newPlain(t)
			relaytest.Put(t, s.DB, 1)
			s.Ask(`UPDATE outbox SET idempotency_key = 'comanda.step:run:mail:0';
				INSERT INTO runs (id, workflow, digest, started_at) VALUES (1, 'flow', '', 1);
				INSERT INTO run_steps (run_id, step, undo, item, ticket_id) VALUES (1, 'mail', 0, 0, 1);
				UPDATE runs SET ` + c.run)
			if j := s.claim(s.newLane(), 1).jobs[0]; j.HasAttempt() != c.isBegun {
				t.Errorf("its claim has begun the step: %t", j.HasAttempt())
			}
		})
	}
}

// claimedStep returns the job of a step that its claim has not begun, since its run has a deadline.
func (s plain) claimedStep() *job.Job {
	relaytest.Put(s.T, s.DB, 1)
	s.Ask(`UPDATE outbox SET idempotency_key = 'comanda.step:run:mail:0';
		INSERT INTO runs (id, workflow, digest, started_at) VALUES (1, 'flow', '', 1);
		INSERT INTO run_steps (run_id, step, undo, item, ticket_id) VALUES (1, 'mail', 0, 0, 1);
		INSERT INTO run_timers VALUES (1, '', now_ms() + 3600000, 3600000)`)
	return s.claim(s.newLane(), 1).jobs[0]
}

func (s plain) begin(j *job.Job) (attempt int64, err error) {
	first := outbox.Begin{Ticket: j.Ticket.ID, Token: j.Claim.Token, Target: s.Remote.Name, Address: s.Remote.Address}
	first.Request = outbox.Request{Key: "the key of the send", Body: []byte("{}")}
	err = s.DB.UpdatePlain(first.Target, func(p *outbox.Plain) error {
		return p.BeginAttempts([]outbox.Begin{first}, func(_ int64, begun outbox.Begun, _ outbox.Past) { attempt = begun.ID })
	})
	return attempt, err
}

func TestStepIsNotBegunPlainlyAfterItsDeadline(t *testing.T) {
	s := newPlain(t)
	j := s.claimedStep()
	s.Ask(`UPDATE outbox SET claimed_at = claimed_at - 2000; UPDATE run_timers SET due_at = now_ms() - 1000`)
	if attempt, err := s.begin(j); attempt != 0 || !errors.Is(err, db.ErrNotPlain) {
		t.Errorf("attempt %d: %v", attempt, err)
	}
}

// While the response to its commit is lost, another relay takes the ticket over.
func TestPlainBeginFindsOnlyItsOwnAttempt(t *testing.T) {
	s := newPlain(t)
	j := s.claimedStep()
	var wasCut atomic.Bool
	s.Proxy.CutWhen(func(toServer bool, data []byte) bool {
		if toServer || !bytes.Contains(data, []byte("INSERT 0 1")) || s.Ask(`SELECT count(*) FROM attempts`) != "1" {
			return false
		}
		s.Ask(`INSERT INTO attempts (seq, ticket_id, claim_token, kind, target, address, key_ttl_ms, timeout_ms, begun_at, boot, boot_ms, clock_synchronised, number)
			SELECT next_seq(), ticket_id, 'another', kind, target, address, key_ttl_ms, timeout_ms, begun_at, boot, boot_ms, clock_synchronised, 2 FROM attempts`)
		wasCut.Store(true)
		return true
	})
	attempt, err := s.begin(j)
	if own := s.Ask(`SELECT min(id) FROM attempts`); err != nil || !wasCut.Load() || fmt.Sprint(attempt) != own {
		t.Errorf("cut: %t; it has attempt %d, and its own is %s: %v", wasCut.Load(), attempt, own, err)
	}
}

const insertArrival = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('A', 'test', '{}', 'a');`

// No poll runs here, so the claim meets the ticket before its admission.
func TestPlainClaimOfAnArrival(t *testing.T) {
	const newEpoch = `INSERT INTO epochs (cause, known_at, began_at, boot, boot_ms, synchronised, seq, addresses)
		VALUES ('taken over by an asynchronous standby', 1, 2, '', 0, 0, next_seq(), '{}')`
	for name, c := range map[string]struct {
		change  string
		isBegun bool
	}{
		"nothing is special":                {`SELECT 1`, true},
		"another type is ordered":           {`INSERT INTO ordered_types VALUES ('other')`, true},
		"a restore is caught up":            {newEpoch + `; UPDATE epochs SET caught_up_seq = next_seq() WHERE id > 0`, true},
		"its type has become ordered":       {`INSERT INTO ordered_types VALUES ('test')`, false},
		"its key was pruned meanwhile":      {`INSERT INTO pruned_keys VALUES ('a', 77, 0, '')`, false},
		"its key is in the ledger":          {`INSERT INTO ledger (effect_key, order_id, effect_type, status) VALUES ('a', 'A', 'test', 'done')`, false},
		"it is scheduled":                   {`UPDATE outbox SET not_before = now_ms() + 3600000 WHERE seq = 0`, false},
		"it belongs to an order":            {relaytest.SaleOf("A"), false},
		"it is large":                       {`UPDATE outbox SET payload = '"' || repeat('x', 20000) || '"' WHERE seq = 0`, false},
		"a failover may have lost its twin": {newEpoch, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newPlain(t)
			relaytest.Put(t, s.DB, 1)
			l := s.newLane()
			s.claim(l, 1) // so the process has read the facts before the change
			s.Ask(insertArrival + c.change)
			for range 2 { // the first may only find that the facts have changed
				_, err := l.claimBy(room{workers: 1}, func(want outbox.ClaimRequest) (claimed, error) { return l.claimPlainly(want, nil) })
				if err != nil && !errors.Is(err, db.ErrNotPlain) {
					t.Fatal(err)
				}
			}
			const begun = `SELECT count(*) FROM outbox AS o JOIN attempts AS a ON ticket_id = o.id
				WHERE idempotency_key = 'a' AND 0 < o.seq AND o.seq < claimed_seq AND claimed_seq < a.seq`
			if got := s.Ask(begun) == "1"; got != c.isBegun {
				t.Errorf("its send is begun: %t", got)
			}
		})
	}
}
