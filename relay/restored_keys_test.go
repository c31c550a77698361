package relay

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
)

// restore goes on with a restored backup of the file as it is now. On a server the epoch begins with a failover.
func (s *testShop) restore() {
	s.Helper()
	defer s.g.Forget()
	if s.db.OnServer() {
		relaytest.Outside(s.T, s.db, `INSERT INTO lost_commits (token, commits, orders) VALUES (1, 1, 0)`)
		relaytest.Write(s.T, s.db, (*outbox.Tx).Touch) // reads that row
		if err := s.db.Backups.AcceptLoss(s.Context(), "test"); err != nil {
			s.Fatal(err)
		}
		return
	}
	dir, opt := s.TempDir(), s.db.Options()
	r := backup.RestoreRequest{From: filepath.Join(dir, "backup"), To: filepath.Join(dir, "comanda.db")}
	_, err := backup.Backup(s.Context(), s.db.Path(), r.From, opt)
	if err == nil {
		_, err = store.Restore(s.Context(), r, opt)
	}
	_ = s.db.Close()
	if err == nil {
		s.db, err = store.Open(s.Context(), r.To, opt)
	}
	if err != nil {
		s.Fatal(err)
	}
}

func TestRestoredTicketIsFoundUnderALaterKey(t *testing.T) {
	testrun.Slow(t, "restores a backup")
	inShop(t, "two refused keys left no trace", func(s *testShop) {
		s.restore()
		s.remote.CanLookup, s.g.Did["test:O-2''"] = true, 1
		s.passes(1, time.Minute)
		s.want("done", "")
		relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
			_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "O-3", EffectType: "test", Payload: "{}", Key: "test:O-3"},
				outbox.NewTicket{AggregateID: "O-4", EffectType: "test", Payload: "{}", Key: "test:O-4"})
			return err
		})
		s.g.Did["test:O-4"] = 1
		s.passes(2, time.Minute)
		s.want("done", "3") // ticket 2, by its later key, has proven the lookup
	})
}

func TestRestoredTicketIsNeverSentBlindly(t *testing.T) {
	if !pgtest.On() {
		testrun.Long(t, "copies and checks many files")
	}
	sendAgain := operator.TicketAction{Do: outbox.ActRetry, SendAgain: true}
	inShop(t, "no lookup, though its own send is young", func(s *testShop) {
		s.answers(vague)
		s.passes(1, 2*time.Minute)
		s.restore()
		s.g.Set(nil)
		s.passes(2, time.Minute)
		s.want("review", "")
		s.act(sendAgain)
		s.passes(1, time.Minute)
		s.want("done", "2")
	})
	inShop(t, "absent, after the grace", func(s *testShop) {
		s.restore()
		s.remote.CanLookup, s.remote.LookupGrace = true, time.Minute
		s.passes(1, 2*time.Minute)
		s.want("pending", "")
		s.passes(1, time.Minute)
		s.want("done", "2")
		if s.g.Body["test:O-2"] == "" {
			s.Error("the key went out without a request")
		}
	})
	for since, sent := range []string{"2'", ""} {
		inShop(t, "dead in the backup, and retried", func(s *testShop) {
			s.answers(rejected)
			s.passes(1, time.Minute)
			s.restore()
			if got := relaytest.Ticket(s.T, s.db, 2).Detail; !strings.HasPrefix(got, outbox.PerhapsSent) {
				s.Error(got)
			}
			s.remote.CanLookup, s.g.Did["test:O-2'"] = true, since
			s.act(sendAgain)
			s.passes(1, time.Minute)
			s.want("done", sent)
		})
	}
	for later, want := range map[outbox.LookupResult]string{outbox.Found: "done", outbox.FoundPending: "pending", outbox.FoundFailed: "review", outbox.Unclear: "review"} {
		inShop(t, "failed, and later keys are "+string(later), func(s *testShop) {
			s.restore()
			s.remote.CanLookup = true
			s.g.OnLookup = func(_ context.Context, key string) outbox.Finding {
				if key == "test:O-2" {
					return outbox.Finding{Lookup: outbox.FoundFailed}
				}
				return outbox.Finding{Lookup: later}
			}
			s.passes(3, time.Hour)
			s.want(want, "")
		})
	}
}

// During a send a standby takes over. It has the claim, or has given the ticket's id to another order.
func TestReplyFromBeforeAFailover(t *testing.T) {
	pgtest.Long(t)
	for _, meanwhile := range []string{`SELECT 1`, `DELETE FROM attempts; DELETE FROM outbox;
		INSERT INTO outbox (id, aggregate_id, effect_type, payload, idempotency_key) VALUES (1, 'other', 'test', '{}', 'test:other')`} {
		url, g := pgtest.URL(t), relaytest.NewGateway()
		db, err := store.Open(t.Context(), url, db.Options{Readers: 1, Synchronous: "OFF"})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = db.Close() })
		relaytest.MarkReal(t, db, "test")
		relaytest.Put(t, db, 1)
		g.Set(func(ctx context.Context, l outbox.Request) outbox.Reply {
			if _, err := pglab.Ask(ctx, url, `CREATE OR REPLACE FUNCTION timeline() RETURNS text RETURN 'next alone'; `+meanwhile); err != nil {
				t.Error(err)
			}
			return g.Perform(l)
		})
		r := remoteRunner(t, db, relaytest.Remote(g))
		runOnce(t, r)
		runOnce(t, r)
		if got := relaytest.Ticket(t, db, 1); got.Status != "review" || len(g.Sent) != 1 {
			t.Errorf("%s is %s after the sends %q: %s", got.Key, got.Status, g.Sent, got.Detail)
		}
	}
}
