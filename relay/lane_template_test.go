package relay

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/restore"
)

// These tests are of the claim by template, which only PostgreSQL has. Its requests are compared with those of package effects
// by TestBothClaimsWriteTheSameRows in handlers/app.

// verbatimGateway makes the letters that a verbatim template gives in a shop without a name.
type verbatimGateway struct{ *gateway }

func (g verbatimGateway) Letter(ctx context.Context, o outbox.Outgoing) (outbox.Request, error) {
	letter, err := g.gateway.Letter(ctx, o)
	letter.Body = []byte(o.Payload)
	letter.Mapped = true
	return letter, err
}

// templated is a database behind a proxy, and a target that honours no keys. So any ticket in doubt goes to review.
type templated struct {
	*testing.T
	url    string
	proxy  *pglab.Proxy
	db     *store.DB
	g      *gateway
	remote Remote
}

// openWithoutHeartbeat opens a database that sends no heartbeats or polls, which a proxy would count.
func openWithoutHeartbeat(t *testing.T, url string) *store.DB {
	t.Helper()
	db, err := store.Open(t.Context(), url, db.Options{Readers: 2, Synchronous: "OFF", Heartbeat: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	return db
}

func newTemplated(t *testing.T) *templated {
	pgtest.Long(t)
	t.Parallel()
	s := &templated{T: t, url: pgtest.URL(t) + "&sslmode=disable", g: newGateway()}
	s.proxy = pgtest.Proxy(t, s.url)
	s.db = openWithoutHeartbeat(t, s.proxy.URL())
	markReal(t, s.db, "test")
	s.ask(`UPDATE shop SET name = '';
		CREATE TABLE claimed_by (ticket_id bigint, template boolean);
		CREATE FUNCTION note_claim() RETURNS trigger LANGUAGE plpgsql AS
			$$ BEGIN INSERT INTO claimed_by VALUES (NEW.ticket_id, current_query() LIKE '%first_wire_key%'); RETURN NULL; END $$;
		CREATE TRIGGER note_claim AFTER INSERT ON attempts FOR EACH ROW WHEN (NEW.kind = 'send') EXECUTE FUNCTION note_claim()`)
	s.remote = remoteOf(s.g)
	s.remote.Client = verbatimGateway{s.g}
	s.remote.Template = &outbox.Request{Mapped: true}
	s.remote.KeyTTL = 0
	s.remote.Concurrency = setWorkers
	return s
}

func (s *templated) ask(text string) string {
	s.Helper()
	answer, err := pglab.Ask(s.Context(), s.url, text)
	if err != nil {
		s.Fatalf("%s: %v", text, err)
	}
	return answer
}

func (s *templated) runner() *Runner { return remoteRunner(s.T, s.db, s.remote) }

// claim makes one claim of a lane, and starts none of its jobs.
func (s *templated) claim(l *lane, workers int) claimed {
	s.Helper()
	c, err := l.claimBy(room{workers: workers}, func(want outbox.ClaimRequest) (claimed, error) { return l.claim(s.Context(), want) })
	if err != nil {
		s.Fatal(err)
	}
	return c
}

// warmLane returns a lane whose statements are prepared, and whose drafts trust their guesses. It has recorded one success in
// each of its claims, and holds one ticket that was sent.
func (s *templated) warmLane() (*lane, *job) {
	l := s.runner().lanes[0]
	sent := s.claim(l, 1).jobs[0]
	for range 30 {
		sent = s.recordAndClaim(l, sent, 1).jobs[0]
	}
	return l, sent
}

func (s *templated) recordAndClaim(l *lane, sent *job, workers int) claimed {
	s.Helper()
	sent.result.reply = s.g.perform(sent.next.attempt.Letter)
	c, err := l.claimBy(room{workers: workers}, func(want outbox.ClaimRequest) (claimed, error) {
		return l.claimAndBegin(s.Context(), want, []*job{sent})
	})
	if err != nil {
		s.Fatal(err)
	}
	return c
}

func (s *templated) awaitEnds(tickets int64) {
	s.Helper()
	testrun.Await(s.T, "all tickets to end", func() bool {
		c := counts(s.T, s.db)
		return c.Done+c.Review == tickets
	})
}

func TestBatchTakesOneRoundTrip(t *testing.T) {
	s := newTemplated(t)
	put(t, s.db, 140)
	// The bubble's clock stands still while a call waits for the server, so the listener's timer causes no poll.
	synctest.Test(t, func(t *testing.T) {
		s.T = t
		s.db = openWithoutHeartbeat(t, s.proxy.URL())
		if _, err := s.db.Listen(t.Context(), ListenEvery); err != nil { // as a relay does, or each claim would poll first
			t.Fatal(err)
		}
		l, sent := s.warmLane()
		// A notification can still cause a poll, so the best of some batches counts.
		fewest := 100
		for range 12 {
			var c claimed
			batch := s.proxy.CountOf(func() { c = s.recordAndClaim(l, sent, setWorkers) })
			fewest = min(fewest, batch.Trips)
			sent = c.jobs[0]
			if len(c.jobs) != setWorkers || !sent.hasAttempt() {
				t.Fatalf("%d tickets were claimed; begun: %t", len(c.jobs), sent.hasAttempt())
			}
		}
		if fewest != 1 {
			t.Errorf("a result and the next claim took %d round trips", fewest)
		}
	})
}

// The response to its COMMIT holds the claim's rows.
func TestTemplateClaimOutlivesALostResponse(t *testing.T) {
	s := newTemplated(t)
	const tickets = 60
	put(t, s.db, tickets)
	var wasCut atomic.Bool
	s.proxy.CutWhen(func(toServer bool, data []byte) bool {
		isClaim := !toServer && bytes.Contains(data, []byte("test:O-40")) && bytes.Contains(data, []byte("COMMIT"))
		wasCut.CompareAndSwap(false, isClaim)
		return isClaim
	})
	startLoopBy(t, s.runner(), "@every 1s")
	s.awaitEnds(tickets)
	if !wasCut.Load() {
		t.Fatal("no response was cut")
	}
	wantAllDoneOnce(t, s.db, s.g, tickets)
}

// Its draft guesses that nothing has changed, and the commit must find out.
func TestTemplateClaimKeepsToTheTarget(t *testing.T) {
	for name, change := range map[string]string{
		"the relay is paused":  `UPDATE relay_state SET paused = 1`,
		"the target is paused": `UPDATE targets SET paused = 'operator', paused_at = 1`,
		"it asked for a wait":  `UPDATE targets SET hold_until = now_ms() + 3600000`,
		"it has moved":         `UPDATE targets SET url = 'https://elsewhere.example'`,
	} {
		t.Run(name, func(t *testing.T) {
			s := newTemplated(t)
			put(t, s.db, 40)
			l, sent := s.warmLane()
			s.ask(change)
			if c := s.recordAndClaim(l, sent, 2); len(c.jobs) > 0 {
				t.Errorf("%d tickets were claimed", len(c.jobs))
			}
			if got := ticket(t, s.db, sent.ticket.ID); got.Status != outbox.StatusDone {
				t.Errorf("the ticket before is %s", got.Status)
			}
		})
	}
}

// Ticket 12 is in a backlog. It must end as by the general claim, and the template must serve again after it.
func TestTemplateClaimLeavesDecisionsToTheRelay(t *testing.T) {
	ignored := func(event, condition string) string {
		return `CREATE FUNCTION own() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;
			CREATE TRIGGER own BEFORE ` + event + ` FOR EACH ROW WHEN (` + condition + `) EXECUTE FUNCTION own()`
	}
	for name, c := range map[string]struct {
		change, status string
		sends          int
	}{
		"its key is in the ledger": {`INSERT INTO ledger (effect_key, order_id, effect_type, status) VALUES ('test:O-12', 'O-12', 'test', 'done')`, outbox.StatusDone, 0},
		"a send is in doubt": {`INSERT INTO attempts (ticket_id, claim_token, begun_at, kind, target, address) VALUES (12, 'gone', 1, 'send', 'test', '` + gatewayAddress + `');
			DELETE FROM claimed_by`, outbox.StatusReview, 0},
		"it belongs to an order":     {saleOf("O-12"), outbox.StatusDone, 1},
		"its payload is not JSON":    {`UPDATE outbox SET payload = 'poison' WHERE id = 12`, outbox.StatusReview, 0},
		"its payload has 1 MB":       {`UPDATE outbox SET payload = '"' || repeat('x', 1000000) || '"' WHERE id = 12`, outbox.StatusDone, 1},
		"it has crashed the process": {`UPDATE outbox SET crashes = 2 WHERE id = 12`, outbox.StatusDone, 1},
		"its claim is ignored":       {ignored(`UPDATE ON outbox`, `NEW.id = 12 AND NEW.status = 'processing'`), outbox.StatusReview, 0},
		"its attempt is ignored":     {ignored(`INSERT ON attempts`, `NEW.ticket_id = 12`), outbox.StatusReview, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTemplated(t)
			const tickets = 40
			put(t, s.db, tickets)
			s.ask(c.change)
			startLoopBy(t, remoteRunner(t, s.db, s.remote, func(o *Options) { o.RetryBase = time.Millisecond }), "@every 1s")
			s.awaitEnds(tickets)
			sent, _, did := s.g.seen()
			if got := ticket(t, s.db, 12); got.Status != c.status || did["test:O-12"] != c.sends || sent != tickets-1+c.sends {
				t.Errorf("it is %s after %d sends, and there were %d in all: %s", got.Status, did["test:O-12"], sent, got.Detail)
			}
			if s.ask(`SELECT bool_or(template) FROM claimed_by WHERE ticket_id = 12`) == "t" {
				t.Error("a claim by template has begun it")
			}
			added := int64(tickets)
			testrun.Await(t, "a later ticket to go by the template", func() bool {
				added++
				write(t, s.db, func(tx *outbox.Tx) error {
					_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "O", EffectType: "test", Payload: "{}", Key: fmt.Sprint("test:later-", added)})
					return err
				})
				s.awaitEnds(added)
				return s.ask(`SELECT bool_or(template) FROM claimed_by WHERE ticket_id > 30`) == "t"
			})
		})
	}
}

// A caller that repeats single passes takes an empty one for the end.
func TestSinglePassTakesALargeTicket(t *testing.T) {
	s := newTemplated(t)
	put(t, s.db, 1)
	s.ask(`UPDATE outbox SET payload = '"' || repeat('x', 20000) || '"'`)
	if got := runOnce(t, s.runner()); got.Done != 1 {
		t.Errorf("%+v", got)
	}
}

// The server sends a claim's rows while it holds the write lock.
func TestTemplateClaimIsBoundedInBytes(t *testing.T) {
	s := newTemplated(t)
	put(t, s.db, 20)
	s.ask(`UPDATE outbox SET payload = '"' || repeat('x', 16 * 1024 - 2) || '"'`)
	if c := s.claim(s.runner().lanes[0], 20); len(c.jobs) != 16 {
		t.Errorf("%d payloads of 16 KiB in one claim, want 256 KiB", len(c.jobs))
	}
}

// The original database may have sent the tickets that are added before the catch-up.
func TestTemplateClaimMindsAnEpoch(t *testing.T) {
	s := newTemplated(t)
	s.ask(`INSERT INTO epochs (cause, known_at, began_at, boot, boot_ms, synchronised, seq, addresses)
		VALUES ('taken over by an asynchronous standby', 1, 2, '', 0, 0, next_seq(), '{}')`)
	put(t, s.db, 2)
	write(t, s.db, func(tx *outbox.Tx) error {
		_, err := restore.In(tx).CatchUp("test")
		return err
	})
	s.ask(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('O-3', 'test', '{}', 'test:O-3')`)
	runOnce(t, s.runner())
	wantSent(t, s.g, "test:O-3")
	if s.ask(`SELECT template FROM claimed_by WHERE ticket_id = 3`) != "t" {
		t.Error("the ticket from after the catch-up did not go by the template")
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
			put(t, s.db, 1)
			s.ask(`UPDATE outbox SET idempotency_key = 'comanda.step:run:mail:0';
				INSERT INTO runs (id, workflow, digest, started_at) VALUES (1, 'flow', '', 1);
				INSERT INTO run_steps (run_id, step, undo, item, ticket_id) VALUES (1, 'mail', 0, 0, 1);
				UPDATE runs SET ` + c.run)
			if j := s.claim(s.runner().lanes[0], 1).jobs[0]; j.hasAttempt() != c.isBegun {
				t.Errorf("its claim has begun the step: %t", j.hasAttempt())
			}
		})
	}
}

func TestTemplateClaimPassesAHeldRow(t *testing.T) {
	s := newTemplated(t)
	put(t, s.db, 40)
	holder, err := pgx.Connect(t.Context(), s.url)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = holder.Close(context.Background()) }()
	if _, err := holder.Exec(t.Context(), `BEGIN; UPDATE outbox SET payload = '"new"' WHERE id = 12`); err != nil {
		t.Fatal(err)
	}
	startLoopBy(t, s.runner(), "@every 1s")
	s.awaitEnds(39)
	if _, err := holder.Exec(t.Context(), `COMMIT`); err != nil {
		t.Fatal(err)
	}
	wantEachSentOnce(t, s.db, s.g, 40)
	if body := s.ask(`SELECT as_text(wire_body) FROM outbox WHERE id = 12`); body != `"new"` {
		t.Errorf("its body is %s", body)
	}
}

// A claim by template chooses under the write lock, so no relay overtakes another, and none has more in doubt than workers.
func TestTwoRelaysClaimByTemplate(t *testing.T) {
	s := newTemplated(t)
	const tickets = 300
	s.g.set(func(_ context.Context, l outbox.Request) outbox.Reply {
		const most = `SELECT max(n) FROM (SELECT count(*) AS n FROM outbox WHERE status = 'processing' GROUP BY lease_holder) AS each_relay`
		if !strings.HasSuffix(l.Key, "0") {
			return s.g.perform(l)
		}
		if claimed := numberOf(t, s.db, most); claimed > setWorkers {
			t.Errorf("a relay with %d workers has claimed %d tickets", setWorkers, claimed)
		}
		return s.g.perform(l)
	})
	put(t, s.db, tickets)
	startLoop(t, s.runner())
	startLoop(t, remoteRunner(t, openOnServer(t, s.url), s.remote))
	wantEachSentOnce(t, s.db, s.g, tickets)
}

// One statement numbers the ticket, claims it and writes its attempt.
func TestNotificationTriggersTheClaim(t *testing.T) {
	s := newTemplated(t)
	s.ask(`CREATE TABLE writes (ticket_id bigint);
		CREATE FUNCTION note_write() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO writes VALUES (NEW.id); RETURN NULL; END $$;
		CREATE TRIGGER note_write AFTER UPDATE ON outbox FOR EACH ROW WHEN (OLD.status = 'pending') EXECUTE FUNCTION note_write()`)
	startLoop(t, remoteRunner(t, s.db, s.remote, func(o *Options) { o.Listen = ListenEvery }))
	added := int64(0)
	// A poll may come first by chance, so one ticket is enough that went the direct way.
	testrun.Await(t, "a ticket to be admitted by its claim", func() bool {
		testrun.Await(t, "the bell to be armed", func() bool { return s.ask(`SELECT last_value FROM arrivals_bell`) == "0" })
		added++
		s.ask(fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('O', 'test', '{}', 'test:%d')`, added))
		s.awaitEnds(added)
		return s.ask(fmt.Sprint(`SELECT count(*) FROM writes WHERE ticket_id = `, added)) == "1"
	})
}
