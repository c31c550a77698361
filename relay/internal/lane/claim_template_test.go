package lane

import (
	"testing"
	"testing/synctest"

	"comanda/relay/internal/job"
	"comanda/relay/internal/relaytest"
	"comanda/store/outbox"
)

type templated struct{ *relaytest.Templated }

func newTemplated(t *testing.T) templated { return templated{relaytest.NewTemplated(t)} }

func (s templated) newLane() *Lane { return laneOf(s.T, s.DB, s.Remote) }

// claim makes one claim of a lane, and starts none of its jobs.
func (s templated) claim(l *Lane, workers int) claimed {
	s.Helper()
	c, err := l.claimBy(room{workers: workers}, func(want outbox.ClaimRequest) (claimed, error) { return l.claim(s.Context(), want) })
	if err != nil {
		s.Fatal(err)
	}
	return c
}

// warmLane returns a lane whose statements are prepared, and whose optimistic transactions trust their guesses. It has recorded one success in
// each of its claims, and holds one ticket that was sent.
func (s templated) warmLane() (*Lane, *job.Job) {
	l := s.newLane()
	sent := s.claim(l, 1).jobs[0]
	for range 30 {
		sent = s.recordAndClaim(l, sent, 1).jobs[0]
	}
	return l, sent
}

func (s templated) recordAndClaim(l *Lane, sent *job.Job, workers int) claimed {
	s.Helper()
	sent.Result.Reply = s.Gateway.Perform(sent.Next.Attempt.Request)
	c, err := l.claimBy(room{workers: workers}, func(want outbox.ClaimRequest) (claimed, error) {
		return l.claimAndBegin(s.Context(), want, []*job.Job{sent})
	})
	if err != nil {
		s.Fatal(err)
	}
	return c
}

func TestBatchTakesOneRoundTrip(t *testing.T) {
	s := newTemplated(t)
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
		fewest := 100
		for range 12 {
			var c claimed
			batch := s.Proxy.CountOf(func() { c = s.recordAndClaim(l, sent, relaytest.SetWorkers) })
			fewest = min(fewest, batch.Trips)
			sent = c.jobs[0]
			if len(c.jobs) != relaytest.SetWorkers || !sent.HasAttempt() {
				t.Fatalf("%d tickets were claimed; begun: %t", len(c.jobs), sent.HasAttempt())
			}
		}
		if fewest != 1 {
			t.Errorf("a result and the next claim took %d round trips", fewest)
		}
	})
}

// Its optimistic transaction guesses that nothing has changed, and the commit must find out.
func TestTemplateClaimKeepsToTheTarget(t *testing.T) {
	for name, change := range map[string]string{
		"the relay is paused":  `UPDATE relay_state SET paused = 1`,
		"the target is paused": `UPDATE targets SET paused = 'operator', paused_at = 1`,
		"it asked for a wait":  `UPDATE targets SET hold_until = now_ms() + 3600000`,
		"it has moved":         `UPDATE targets SET url = 'https://elsewhere.example'`,
	} {
		t.Run(name, func(t *testing.T) {
			s := newTemplated(t)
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
func TestTemplateClaimIsBoundedInBytes(t *testing.T) {
	s := newTemplated(t)
	relaytest.Put(t, s.DB, 20)
	s.Ask(`UPDATE outbox SET payload = '"' || repeat('x', 16 * 1024 - 2) || '"'`)
	if c := s.claim(s.newLane(), 20); len(c.jobs) != 16 {
		t.Errorf("%d payloads of 16 KiB in one claim, want 256 KiB", len(c.jobs))
	}
}

func TestTemplateClaimAsksAStepsRun(t *testing.T) {
	for name, c := range map[string]struct {
		run     string
		isBegun bool
	}{
		"it goes on":            {`state = 'running'`, true},
		"it is rolled back":     {`state = 'rolling_back'`, false},
		"it waits for a person": {`held = 1`, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTemplated(t)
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
