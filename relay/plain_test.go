package relay

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"comanda/relay/internal/relaytest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/restore"
)

type plain struct{ *relaytest.Plain }

func newPlain(t *testing.T) plain { return plain{relaytest.NewPlain(t)} }

func (s plain) runner() *Runner { return remoteRunner(s.T, s.DB, s.Remote) }

func (s plain) awaitEnds(tickets int64) {
	s.Helper()
	testrun.Await(s.T, "all tickets to end", func() bool {
		c := relaytest.Counts(s.T, s.DB)
		return c.Done+c.Review == tickets
	})
}

// The response to its commit holds the claim's rows.
func TestPlainClaimOutlivesALostResponse(t *testing.T) {
	s := newPlain(t)
	const tickets = 60
	relaytest.Put(t, s.DB, tickets)
	var wasCut atomic.Bool
	s.Proxy.CutWhen(func(toServer bool, data []byte) bool {
		isClaim := !toServer && bytes.Contains(data, []byte("test:O-40")) && bytes.Contains(data, []byte("INSERT 0 1"))
		wasCut.CompareAndSwap(false, isClaim)
		return isClaim
	})
	startLoopBy(t, s.runner(), "@every 1s")
	s.awaitEnds(tickets)
	if !wasCut.Load() {
		t.Fatal("no response was cut")
	}
	relaytest.WantAllDoneOnce(t, s.DB, s.Gateway, tickets)
}

// Ticket 12 is in a backlog. It must end as by the general claim, and the template must serve again after it.
func TestPlainClaimLeavesDecisionsToTheRelay(t *testing.T) {
	ignored := func(event, condition string) string {
		return `CREATE FUNCTION own() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;
			CREATE TRIGGER own BEFORE ` + event + ` FOR EACH ROW WHEN (` + condition + `) EXECUTE FUNCTION own()`
	}
	for name, c := range map[string]struct {
		change, status string
		sends          int
	}{
		"its key is in the ledger": {`INSERT INTO ledger (effect_key, order_id, effect_type, status) VALUES ('test:O-12', 'O-12', 'test', 'done')`, outbox.StatusDone, 0},
		"a send is in doubt": {`INSERT INTO attempts (ticket_id, claim_token, begun_at, kind, target, address) VALUES (12, 'gone', 1, 'send', 'test', '` + relaytest.GatewayAddress + `');
			DELETE FROM claimed_by`, outbox.StatusReview, 0},
		"it belongs to an order":     {relaytest.SaleOf("O-12"), outbox.StatusDone, 1},
		"its payload is not JSON":    {`UPDATE outbox SET payload = 'poison' WHERE id = 12`, outbox.StatusReview, 0},
		"its payload has 1 MB":       {`UPDATE outbox SET payload = '"' || repeat('x', 1000000) || '"' WHERE id = 12`, outbox.StatusDone, 1},
		"it has crashed the process": {`UPDATE outbox SET crashes = 2 WHERE id = 12`, outbox.StatusDone, 1},
		"its claim is ignored":       {ignored(`UPDATE ON outbox`, `NEW.id = 12 AND NEW.status = 'processing'`), outbox.StatusReview, 0},
		"its attempt is ignored":     {ignored(`INSERT ON attempts`, `NEW.ticket_id = 12`), outbox.StatusReview, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newPlain(t)
			const tickets = 40
			relaytest.Put(t, s.DB, tickets)
			s.Ask(c.change)
			startLoopBy(t, remoteRunner(t, s.DB, s.Remote, func(o *Options) { o.RetryBase = time.Millisecond }), "@every 1s")
			s.awaitEnds(tickets)
			sent, _, did := s.Gateway.Seen()
			if got := relaytest.Ticket(t, s.DB, 12); got.Status != c.status || did["test:O-12"] != c.sends || sent != tickets-1+c.sends {
				t.Errorf("it is %s after %d sends, and there were %d in all: %s", got.Status, did["test:O-12"], sent, got.Detail)
			}
			if s.Ask(`SELECT bool_or(is_begun_by_claim) FROM claimed_by WHERE ticket_id = 12`) == "t" {
				t.Error("a plain claim has begun it")
			}
			added := int64(tickets)
			testrun.Await(t, "a later ticket to go by the template", func() bool {
				added++
				relaytest.Write(t, s.DB, func(tx *outbox.Tx) error {
					_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "O", EffectType: "test", Payload: "{}", Key: fmt.Sprint("test:later-", added)})
					return err
				})
				s.awaitEnds(added)
				return s.Ask(`SELECT bool_or(is_begun_by_claim) FROM claimed_by WHERE ticket_id > 30`) == "t"
			})
		})
	}
}

// A caller that repeats single passes takes an empty one for the end.
func TestSinglePassTakesALargeTicket(t *testing.T) {
	s := newPlain(t)
	relaytest.Put(t, s.DB, 1)
	s.Ask(`UPDATE outbox SET payload = '"' || repeat('x', 20000) || '"'`)
	if got := runOnce(t, s.runner()); got.Done != 1 {
		t.Errorf("%+v", got)
	}
}

// The original database may have sent the tickets that are added before the catch-up.
func TestPlainClaimMindsAnEpoch(t *testing.T) {
	s := newPlain(t)
	s.Ask(`INSERT INTO epochs (cause, known_at, began_at, boot, boot_ms, synchronised, seq, addresses)
		VALUES ('taken over by an asynchronous standby', 1, 2, '', 0, 0, next_seq(), '{}')`)
	relaytest.Put(t, s.DB, 2)
	relaytest.Write(t, s.DB, func(tx *outbox.Tx) error {
		_, err := restore.In(tx).CatchUp("test")
		return err
	})
	s.Ask(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('O-3', 'test', '{}', 'test:O-3')`)
	runOnce(t, s.runner())
	wantSent(t, s.Gateway, "test:O-3")
	if s.Ask(`SELECT is_begun_by_claim FROM claimed_by WHERE ticket_id = 3`) != "t" {
		t.Error("the ticket from after the catch-up did not go by the template")
	}
}

func TestPlainClaimPassesAHeldRow(t *testing.T) {
	s := newPlain(t)
	relaytest.Put(t, s.DB, 40)
	holder, err := pgx.Connect(t.Context(), s.URL)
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
	wantEachSentOnce(t, s.DB, s.Gateway, 40)
	if body := s.Ask(`SELECT as_text(wire_body) FROM outbox WHERE id = 12`); body != `"new"` {
		t.Errorf("its body is %s", body)
	}
}

// A plain claim skips the rows of other claims, so no relay overtakes another, and none has more in doubt than workers.
func TestTwoRelaysClaimPlainly(t *testing.T) {
	s := newPlain(t)
	const tickets = 300
	s.Gateway.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
		const most = `SELECT max(n) FROM (SELECT count(*) AS n FROM outbox WHERE status = 'processing' GROUP BY lease_holder) AS each_relay`
		if !strings.HasSuffix(l.Key, "0") {
			return s.Gateway.Perform(l)
		}
		if claimed := numberOf(t, s.DB, most); claimed > relaytest.SetWorkers {
			t.Errorf("a relay with %d workers has claimed %d tickets", relaytest.SetWorkers, claimed)
		}
		return s.Gateway.Perform(l)
	})
	relaytest.Put(t, s.DB, tickets)
	startLoop(t, s.runner())
	startLoop(t, remoteRunner(t, relaytest.OpenOnServer(t, s.URL), s.Remote))
	wantEachSentOnce(t, s.DB, s.Gateway, tickets)
}

// One statement numbers the ticket, claims it and writes its attempt.
func TestNotificationTriggersTheClaim(t *testing.T) {
	s := newPlain(t)
	s.Ask(`CREATE TABLE writes (ticket_id bigint);
		CREATE FUNCTION note_write() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO writes VALUES (NEW.id); RETURN NULL; END $$;
		CREATE TRIGGER note_write AFTER UPDATE ON outbox FOR EACH ROW WHEN (OLD.status = 'pending') EXECUTE FUNCTION note_write()`)
	startLoop(t, remoteRunner(t, s.DB, s.Remote, func(o *Options) { o.Listen = ListenEvery }))
	added := int64(0)
	// A poll may come first by chance, so one ticket is enough that went the direct way.
	testrun.Await(t, "a ticket to be admitted by its claim", func() bool {
		testrun.Await(t, "the bell to be armed", func() bool { return s.Ask(`SELECT last_value FROM arrivals_bell`) == "0" })
		added++
		s.Ask(fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('O', 'test', '{}', 'test:%d')`, added))
		s.awaitEnds(added)
		return s.Ask(fmt.Sprint(`SELECT count(*) FROM writes WHERE ticket_id = `, added)) == "1"
	})
}
