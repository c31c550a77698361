package relay

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/relay/internal/rules"
	"comanda/schema/health"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/restore"
	"comanda/store/views"
)

// restoredApp is an outbox whose tickets 1 and 2 are done, and whose service remembers keys for a day.
type restoredApp struct{ *testShop }

// inRestoredApp runs a story that begins two idle days after the last send, so only a backup's own date is recent.
func inRestoredApp(t *testing.T, name string, story func(a restoredApp)) {
	inShop(t, name, func(s *testShop) {
		a := restoredApp{s}
		a.configure(outbox.TargetAddress{KeyTTL: 24 * time.Hour})
		a.start()
		a.passes(1, 48*time.Hour)
		a.g.Forget()
		story(a)
	})
}

// configure gives the effect its settings, as a start does.
func (a restoredApp) configure(m outbox.TargetAddress) {
	a.Helper()
	m.Name = "test"
	if m.URL == "" {
		m.URL = relaytest.GatewayAddress
	}
	a.remote.Address = m.URL
	a.remote.KeyTTL = m.KeyTTL
	a.remote.Delivery = m.Delivery
	relaytest.Write(a.T, a.db, func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{m}, "test")
		return err
	})
}

func (a restoredApp) start() {
	a.Helper()
	h, err := a.db.NewHolder(a.Context(), 1)
	if err != nil {
		a.Fatal(err)
	}
	defer h.Close()
	if _, err := a.db.MoveIn(a.Context(), h, "", false); err != nil {
		a.Fatal(err)
	}
}

func (a restoredApp) backUp(from string) string {
	a.Helper()
	backupFile := filepath.Join(a.TempDir(), "backup")
	if _, err := backup.Backup(a.Context(), from, backupFile, a.db.Options()); err != nil {
		a.Fatal(err)
	}
	return backupFile
}

// restoreFrom goes on with a backup, and starts on it.
func (a restoredApp) restoreFrom(backupFile string) {
	a.Helper()
	opt := a.db.Options()
	r := backup.RestoreRequest{From: backupFile, To: filepath.Join(a.TempDir(), "comanda.db")}
	if _, err := store.Restore(a.Context(), r, opt); err != nil {
		a.Fatal(err)
	}
	_ = a.db.Close()
	db, err := store.Open(a.Context(), r.To, opt)
	if err != nil {
		a.Fatal(err)
	}
	a.db = db
	a.start()
}

func (a restoredApp) restoreAfter(gap time.Duration) {
	a.Helper()
	backup := a.backUp(a.db.Path())
	time.Sleep(gap)
	a.restoreFrom(backup)
}

func (a restoredApp) catchUp() {
	relaytest.Write(a.T, a.db, func(tx *outbox.Tx) error { _, err := restore.In(tx).CatchUp("ana"); return err })
}

// add gives the known aggregate O-1 a ticket by a plain INSERT.
func (a restoredApp) add(key string) {
	relaytest.Outside(a.T, a.db, fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('O-1', 'test', '{}', 'test:%s')`, key))
}

// ends runs a pass, and checks the state of ticket 3 and the keys of all sends.
func (a restoredApp) ends(status, sent string) {
	a.Helper()
	a.passes(1, time.Second)
	got := strings.ReplaceAll(strings.Join(a.g.Sent, " "), "test:", "")
	if t := relaytest.Ticket(a.T, a.db, 3); t.Status != status || got != sent {
		a.Fatalf("%s after the sends %q, want %s after %q: %s; %v", t.Status, got, status, sent, t.Detail, attempts(a.T, a.db, 3))
	}
}

func TestTicketAddedBeforeTheCatchUp(t *testing.T) {
	pgtest.FileOnly(t, "its backups")
	testrun.Slow(t, "restores many backups")
	stories := map[string]struct {
		restore func(a restoredApp)
		goes    bool
	}{
		"a recent backup":    {func(a restoredApp) { a.restoreAfter(11 * time.Hour) }, true},
		"an old backup":      {func(a restoredApp) { a.restoreAfter(13 * time.Hour) }, false},
		"a late first start": {func(a restoredApp) { a.restoreAfter(time.Hour); time.Sleep(12 * time.Hour) }, false},
		"a recent backup of an old backup": {func(a restoredApp) {
			old := a.backUp(a.db.Path())
			time.Sleep(13 * time.Hour)
			a.restoreFrom(a.backUp(old))
		}, false},
		"two restores within the time": {func(a restoredApp) { a.restoreAfter(5 * time.Hour); a.restoreAfter(5 * time.Hour) }, true},
		"two restores beyond the time": {func(a restoredApp) { a.restoreAfter(7 * time.Hour); a.restoreAfter(7 * time.Hour) }, false},
		"the first of two is caught up": {func(a restoredApp) {
			a.restoreAfter(7 * time.Hour)
			a.catchUp()
			a.restoreAfter(7 * time.Hour)
		}, true},
		"a service without keys": {func(a restoredApp) { a.configure(outbox.TargetAddress{}); a.restoreAfter(time.Minute) }, false},
		"a key-ttl that was raised since": {func(a restoredApp) {
			a.configure(outbox.TargetAddress{})
			a.restoreAfter(time.Minute)
			a.configure(outbox.TargetAddress{KeyTTL: 24 * time.Hour})
		}, false},
		"a backup of a release that recorded no key-ttl": {func(a restoredApp) {
			relaytest.Outside(a.T, a.db, `UPDATE targets SET key_ttl_ms = NULL, key_ttl_seq = 0`)
			a.restoreAfter(time.Minute)
			a.configure(outbox.TargetAddress{KeyTTL: 24 * time.Hour})
		}, false},
		"an effect that the backup does not know": {func(a restoredApp) {
			relaytest.Outside(a.T, a.db, `DELETE FROM targets WHERE name = 'test'`)
			a.restoreAfter(time.Minute)
			a.configure(outbox.TargetAddress{KeyTTL: 24 * time.Hour})
		}, false},
		"another format of keys": {func(a restoredApp) {
			a.restoreAfter(time.Minute)
			a.configure(outbox.TargetAddress{KeyTTL: 24 * time.Hour, EffectPolicy: outbox.EffectPolicy{KeyFormat: "uuid"}})
		}, false},
		"a snapshot that has sent before a person adopts it": {func(a restoredApp) {
			relaytest.Outside(a.T, a.db, `UPDATE attempts SET begun_at = begun_at + 48 * 3600000, boot_ms = boot_ms + 48 * 3600000`)
			relaytest.Write(a.T, a.db, func(tx *outbox.Tx) error { return tx.Adopt("another machine", "ana") })
		}, false},
		"another url, and back": {func(a restoredApp) {
			a.restoreAfter(time.Minute)
			a.configure(outbox.TargetAddress{KeyTTL: 24 * time.Hour, URL: "https://other.example/hook"})
			a.configure(outbox.TargetAddress{KeyTTL: 24 * time.Hour})
		}, false},
		"a reboot between synchronised clocks": {func(a restoredApp) {
			a.synchronised = true
			a.restoreAfter(time.Hour)
			a.boot = "second"
		}, true},
		"a reboot after a backup with an unsynchronised clock": {func(a restoredApp) {
			a.restoreAfter(time.Minute)
			a.boot = "second"
			a.synchronised = true
		}, false},
		"a reboot without a time service": {func(a restoredApp) {
			a.synchronised = true
			a.restoreAfter(time.Hour)
			a.boot = "second"
			a.synchronised = false
		}, false},
		"a Go function": {func(a restoredApp) {
			a.configure(outbox.TargetAddress{KeyTTL: 24 * time.Hour, URL: outbox.InCode})
			a.restoreAfter(time.Minute)
		}, false},
		"a rule's ticket for a refund": {func(a restoredApp) {
			a.restoreAfter(time.Minute)
			relaytest.Outside(a.T, a.db, `INSERT INTO rules (moment, ticket) VALUES ('refund.done', 'test')`)
			relaytest.Outside(a.T, a.db, `UPDATE outbox SET effect_type = 'issue_refund' WHERE id = 1`)
		}, false},
	}
	for name, story := range stories {
		inRestoredApp(t, name, func(a restoredApp) {
			story.restore(a)
			a.add("new")
			if story.goes {
				a.ends("done", "new")
				return
			}
			a.ends("review", "")
		})
	}
}

func TestGapOfAnApplication(t *testing.T) {
	pgtest.FileOnly(t, "its backups")
	testrun.Slow(t, "restores many backups")
	inRestoredApp(t, "a ticket that was unfinished in the backup waits for a person", func(a restoredApp) {
		a.add("old")
		a.restoreAfter(time.Minute)
		a.ends("review", "")
	})
	inRestoredApp(t, "an outage outlasts the service's memory, and the catch-up", func(a restoredApp) {
		a.restoreAfter(time.Hour)
		a.add("new")
		a.g.Set(always(notSent))
		a.ends("pending", "new")
		a.catchUp()
		time.Sleep(12 * time.Hour)
		a.g.Set(nil)
		a.ends("review", "new")
	})
	inRestoredApp(t, "a scheduled ticket falls due after the service's memory", func(a restoredApp) {
		a.restoreAfter(time.Hour)
		relaytest.Write(a.T, a.db, func(tx *outbox.Tx) error {
			later := outbox.NewTicket{AggregateID: "O-1", EffectType: "test", Payload: "{}", Key: "test:new", NotBefore: time.Now().Add(12 * time.Hour)}
			_, err := tx.InsertTickets(later)
			return err
		})
		a.catchUp()
		time.Sleep(13 * time.Hour)
		a.ends("review", "")
	})
	inRestoredApp(t, "a lookup comes first, and needs neither grace nor control", func(a restoredApp) {
		a.restoreAfter(time.Minute)
		a.remote.CanLookup = true
		a.remote.LookupGrace = time.Hour
		a.g.OnLookup = func(context.Context, string) outbox.Finding { return outbox.Finding{Lookup: outbox.Absent} }
		a.add("new")
		a.ends("done", "new")
		if len(a.g.Asked) != 1+rules.KeyBudget || a.g.Body["test:new"] == "" {
			a.Errorf("asked for %q, and sent the body %q", a.g.Asked, a.g.Body["test:new"])
		}
	})
	inRestoredApp(t, "the original has sent it under a later key", func(a restoredApp) {
		a.restoreAfter(time.Minute)
		a.remote.CanLookup = true
		a.remote.LookupGrace = time.Hour
		a.g.Did["test:new'"] = 1
		a.add("new")
		a.ends("done", "")
	})
	inRestoredApp(t, "the same, and the lookup comes before the clock is synchronised", func(a restoredApp) {
		a.synchronised = true
		a.restoreAfter(time.Minute)
		a.boot = "second"
		a.bootedAt = time.Now()
		a.synchronised = false
		a.remote.CanLookup = true
		a.remote.LookupGrace = time.Hour
		a.g.Did["test:new'"] = 1
		a.add("new")
		a.passes(1, 2*time.Hour)
		a.synchronised = true
		a.ends("done", "")
	})
	inRestoredApp(t, "after the catch-up a known aggregate's ticket begins with its claim", func(a restoredApp) {
		a.configure(outbox.TargetAddress{})
		a.restoreAfter(30 * 24 * time.Hour)
		a.catchUp()
		a.add("new")
		a.g.Check = func(outbox.Outgoing) error { // its claim is not committed while the request is made
			if status := relaytest.Ticket(a.T, a.db, 3).Status; status != "pending" {
				a.Errorf("it was %s before its request was made", status)
			}
			return nil
		}
		a.ends("done", "new")
	})
}

func TestAlertAsksForTheCatchUpInTime(t *testing.T) {
	pgtest.FileOnly(t, "its backups")
	testrun.Slow(t, "restores a backup")
	inRestoredApp(t, "by the clock", func(a restoredApp) {
		expect := func(changesIn time.Duration, want ...health.Code) {
			a.Helper()
			var problems health.List
			var in time.Duration
			relaytest.Write(a.T, a.db, func(tx *outbox.Tx) (err error) {
				problems, err = views.In(tx).Problems()
				if err != nil {
					return err
				}
				in, err = views.In(tx).ConditionsChangeIn()
				return err
			})
			if len(problems) != len(want) || len(problems.Only(want...)) != len(want) || in.Round(time.Minute) != changesIn {
				a.Errorf("the problems are %q, and change in %s; want %v and %s", problems.Sentences(), in, want, changesIn)
			}
		}
		a.restoreAfter(time.Hour)
		expect(5 * time.Hour)
		time.Sleep(6 * time.Hour)
		expect(5*time.Hour, health.CatchUpDue)
		time.Sleep(6 * time.Hour)
		expect(0, health.CatchUpOverdue)
		a.configure(outbox.TargetAddress{KeyTTL: 24 * time.Hour, EffectPolicy: outbox.EffectPolicy{Delivery: outbox.AtLeastOnce}})
		expect(0)
		a.configure(outbox.TargetAddress{KeyTTL: 24 * time.Hour})
		expect(0, health.CatchUpOverdue)
		a.catchUp()
		expect(0)
	})
}
