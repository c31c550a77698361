package relay

import (
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"comanda/relay/internal/relaytest"
	"comanda/store"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

var abort, ignore = pgtest.Refuse("no such stock"), pgtest.Ignore()

// dangle fails the COMMIT, given tableReport.
const (
	dangle      = `INSERT INTO report VALUES (99)`
	tableReport = `CREATE TABLE report (ticket BIGINT REFERENCES outbox DEFERRABLE INITIALLY DEFERRED)`
)

// refusals are triggers of a shop's own that refuse one write of ticket 1.
var refusals = map[string]struct{ trigger, reason string }{
	"its ledger row": {pgtest.Trigger("own", `BEFORE INSERT ON ledger`, `NEW.order_id = 'O-1'`, abort), "no such stock"},
	"its claim":      {pgtest.Trigger("own", `BEFORE UPDATE ON outbox`, `NEW.id = 1 AND NEW.status = 'processing'`, abort), "no such stock"},
	"all but review": {pgtest.Trigger("own", `BEFORE UPDATE ON outbox`, `NEW.id = 1 AND NEW.status IN ('done', 'pending')`, abort), "no such stock"},
	"its story too": {pgtest.Trigger("own", `BEFORE INSERT ON ledger`, `NEW.order_id = 'O-1'`, abort) +
		pgtest.Trigger("too", `BEFORE INSERT ON attempts`, `NEW.ticket_id = 1`, abort), "no such stock"},
	"a broken query": {pgtest.Trigger("own", `AFTER INSERT ON ledger`, `NEW.order_id = 'O-1'`,
		pgtest.Either[pgtest.Action](`SELECT json('{')`, `PERFORM json('{')`)), pgtest.Either("malformed JSON", "type json")},
	"claim ignored": {pgtest.Trigger("own", `BEFORE UPDATE ON outbox`, `NEW.id = 1 AND NEW.status = 'processing'`, ignore), "ignored"},
	"done ignored":  {pgtest.Trigger("own", `BEFORE UPDATE ON outbox`, `NEW.id = 1 AND NEW.status = 'done'`, ignore), "ignored"},
	"its commit":    {pgtest.Trigger("own", `AFTER INSERT ON ledger`, `NEW.order_id = 'O-1'`, dangle) + tableReport, pgtest.Either("FOREIGN KEY", "foreign key")},
}

// fewClaims ends a test whose relay claims without a pause, since a bubble's clock would never move.
func fewClaims(t *testing.T) func(*Options) {
	claims := make(chan struct{}, 50)
	return func(o *Options) {
		o.Crash = func(point string) {
			if point != "relay.claimed" {
				return
			}
			select {
			case claims <- struct{}{}:
			default:
				t.Error("claims without a pause")
				<-t.Context().Done()
			}
		}
	}
}

func wantParkedAlone(t *testing.T, db *store.DB, reason string) {
	t.Helper()
	time.Sleep(500 * time.Millisecond)
	if c := relaytest.Counts(t, db); c.Done != 4 {
		t.Fatalf("%+v, want the four others done at once", c)
	}
	time.Sleep(40 * time.Second)
	if got := relaytest.Ticket(t, db, 1); got.Status != "review" || got.Attempts > 6 || !strings.Contains(got.Detail, reason) {
		t.Errorf("%s after %d claims: %q, want review for %q", got.Status, got.Attempts, got.Detail, reason)
	}
}

func TestTicketThatNeverSettles(t *testing.T) {
	testrun.Slow(t, "a long simulated time")
	for name, c := range refusals {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db := relaytest.OpenRemote(t)
				relaytest.Put(t, db, 5)
				relaytest.Outside(t, db, c.trigger)
				startLoop(t, newRunner(t, db, nil, fewClaims(t), func(o *Options) { o.Batch = 2 }))
				wantParkedAlone(t, db, c.reason)
			})
		})
	}
}

// The same for a real target that honours no keys: whichever write fails, no request goes out twice, nor without its row.
func TestSendThatCantBeWritten(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	all := map[string]struct{ trigger, reason string }{
		"begin ignored":   {pgtest.Trigger("own", `BEFORE INSERT ON attempts`, `NEW.ticket_id = 1`, ignore), "ignored"},
		"request ignored": {pgtest.Trigger("own", `BEFORE UPDATE OF wire_key ON outbox`, `NEW.id = 1`, ignore), "ignored"},
		"its reply":       {pgtest.Trigger("own", `BEFORE UPDATE OF outcome ON attempts`, `NEW.ticket_id = 1`, abort), "no such stock"},
	}
	all["its ledger row"] = refusals["its ledger row"]
	maps.Copy(all, testrun.Size(nil, refusals))
	for name, c := range all {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
				relaytest.Put(t, db, 5)
				relaytest.Outside(t, db, c.trigger)
				remote := relaytest.Remote(g)
				remote.KeyTTL = 0
				startLoop(t, remoteRunner(t, db, remote, fewClaims(t)))
				wantParkedAlone(t, db, c.reason)
				story := strings.Join(attempts(t, db, 1), ", ")
				if sent, _, _ := g.Seen(); sent > 5 || sent-4 != strings.Count(story, "send") || strings.Contains(story, "open") != (name == "its reply") {
					t.Errorf("%d requests for five tickets; the first: %s", sent, story)
				}
			})
		})
	}
}

func TestPendingThatCantBeNotedIsNotSentAgain(t *testing.T) {
	inShop(t, "refused", func(s *testShop) {
		relaytest.Outside(s.T, s.db, pgtest.Trigger("own", `BEFORE UPDATE OF accepted_at ON outbox`, `true`, abort))
		s.answers(outbox.Reply{Evidence: outbox.Accepted, Status: 202})
		s.passes(6, time.Minute)
		s.want("review", "2")
	})
}

func TestPausesAfterAFailedWriteGrow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := relaytest.OpenRemote(t)
		relaytest.Put(t, db, 1)
		relaytest.Outside(t, db, refusals["its ledger row"].trigger)
		startLoop(t, newRunner(t, db, nil, fewClaims(t)))
		time.Sleep(time.Minute)
		a, err := db.Query(t.Context(), `SELECT string_agg(CAST((begun_at - created_at) / 1000 AS TEXT), ' ' ORDER BY attempts.id) FROM attempts, outbox`)
		if diff := cmp.Diff([][]any{{"0 1 3 7 15 31"}}, a.Rows); err != nil || diff != "" {
			t.Errorf("seconds of the tries: %v\n%s", err, diff)
		}
	})
}

// A row that takes no write at all is skipped without commits, and carried out once it takes writes again.
func TestRowThatTakesNoWrite(t *testing.T) {
	for _, state := range []string{"pending", "processing"} {
		synctest.Test(t, func(t *testing.T) {
			db := relaytest.OpenRemote(t)
			relaytest.Put(t, db, 3)
			relaytest.Outside(t, db, pgtest.Trigger("own", `BEFORE UPDATE ON outbox`, `OLD.id = 1 AND OLD.status = '`+state+`'`, abort))
			startLoop(t, newRunner(t, db, nil, fewClaims(t), func(o *Options) { o.Batch = 1 }))
			synctest.Wait()
			if skipped := db.SkippedTickets(); relaytest.Counts(t, db).Done != 2 || len(skipped) != 1 || skipped[0].Lasting {
				t.Fatalf("%s: %+v, skipped %+v", state, relaytest.Counts(t, db), skipped)
			}
			before := db.Commits()
			time.Sleep(time.Minute)
			if n, skipped := db.Commits()-before, db.SkippedTickets(); n > 2 || !skipped[0].Lasting {
				t.Errorf("%s: %d commits in a minute, skipped %+v", state, n, skipped)
			}
			relaytest.Outside(t, db, pgtest.DropTrigger("own"))
			time.Sleep(time.Minute)
			(&outbox.IndexCheck{DB: db.DB}).ForgetEnded(t.Context())
			if c := relaytest.Counts(t, db); c.Done != 3 || len(db.SkippedTickets()) > 0 {
				t.Errorf("%s: %+v, skipped %+v after the trigger was dropped", state, c, db.SkippedTickets())
			}
		})
	}
}
