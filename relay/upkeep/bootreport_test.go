package upkeep

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay"
	"comanda/relay/config"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// killed leaves the file as after a kill with n claimed tickets, and arrives as the next process.
func killed(t *testing.T, db *store.DB, n int, more ...string) (*outbox.Holder, outbox.UncleanStop) {
	t.Helper()
	put(t, db, n)
	outside(t, db, `INSERT INTO processes (holder, pid, started_at) VALUES ('00000000deadbeef', 1, 1)`)
	outside(t, db, `UPDATE outbox SET status = 'processing', attempts = 1, claim_token = 't', lease_holder = '00000000deadbeef', lease_ms = 60000, claimed_at = 1`)
	for _, text := range more {
		outside(t, db, text)
	}
	h, err := db.NewHolder(t.Context(), 4)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = h.Close() })
	stop, err := db.Arrive(t.Context(), h)
	if err != nil || stop.ID == 0 {
		t.Fatalf("%+v %v", stop, err)
	}
	return h, stop
}

// The report confirms that the interrupted tickets were resumed and no acknowledged order is missing.
func TestBootReport(t *testing.T) {
	db := openFile(t)
	h, stop := killed(t, db, 2)
	r := relay.NewRunner(relay.Options{Settings: config.Settings{DB: db, Holder: h, Effects: config.Effects{"test": simulated{}}}})
	var log testrun.Log
	b := &BootReport{DB: db, Stop: stop, Log: slog.New(slog.NewTextHandler(&log, nil))}
	ended := make(chan struct{})
	go func() { defer close(ended); b.Run(t.Context()) }()
	if _, err := r.RunOnce(t.Context()); err != nil {
		t.Fatal(err)
	}
	<-ended
	if !strings.Contains(log.String(), "after an unclean stop · in flight 2, both resumed · acknowledged lost 0 (checked)") {
		t.Error(log.String())
	}
	if problems := b.Problems(); len(problems) != 0 {
		t.Error(problems)
	}
	a, err := db.Query(t.Context(), `SELECT report FROM unclean_stops WHERE checked_at IS NOT NULL`)
	if err != nil || len(a.Rows) != 1 || !strings.Contains(a.Rows[0][0].(string), "both resumed") {
		t.Errorf("%v %v", a.Rows, err)
	}
}

// The report counts tickets that were not resumed, and missing orders.
func TestBootReportOfAWorseKind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := openFile(t)
		_, stop := killed(t, db, 3, `INSERT INTO events (event_id, order_id, body, received_at) VALUES ('E', 'O-9', `+storetest.Blob("")+`, 1)`,
			`INSERT INTO external_effects_log (effect_key, effect_type, order_id) VALUES ('k', 'refund', 'O'), ('k', 'refund', 'O')`)
		outside(t, db, `UPDATE outbox SET status = 'review', claim_token = NULL, lease_holder = NULL, lease_ms = NULL WHERE id = 3`)
		var log testrun.Log
		b := &BootReport{DB: db, Stop: stop, Log: slog.New(slog.NewTextHandler(&log, nil)), Within: time.Millisecond}
		b.Run(t.Context())
		want := "in flight 3, 0 resumed, 1 for a person, 2 waiting for a relay · acknowledged lost AT LEAST 1 (checked) · 1 rows contradict others"
		if !strings.Contains(log.String(), want) || !strings.Contains(log.String(), "level=ERROR") {
			t.Error(log.String())
		}
		w := &Watchdog{DB: db, Log: b.Log, Others: b.Problems}
		if got := causes(w); got != "?acknowledged orders lost, ?rows contradict each other" {
			t.Errorf("saw %s", got)
		}
		w.measure()
		if got := causes(w); !strings.HasPrefix(got, "(file damaged)") {
			t.Errorf("saw %s", got)
		}
	})
}

// Missing sequence numbers are reported even if the remaining rows are consistent.
func TestBootReportOfMissingPlaces(t *testing.T) {
	b := &BootReport{DB: openFile(t), Stop: outbox.UncleanStop{ID: 1, Missing: 7}}
	want := "acknowledged lost AT LEAST 7 (checked) · at least 7 acknowledged changes are not in the file"
	if got := b.sentence(time.Now(), backup.Verified{}, 0, 0); !strings.Contains(got, want) {
		t.Error(got)
	}
}

// A stop before the end leaves the check to the next start; after a clean stop there is nothing to say.
func TestBootReportThatIsInterrupted(t *testing.T) {
	db := openFile(t)
	_, stop := killed(t, db, 1)
	var log testrun.Log
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	(&BootReport{DB: db, Stop: stop, Log: slog.New(slog.NewTextHandler(&log, nil))}).Run(ctx)
	(&BootReport{DB: db, Log: slog.New(slog.NewTextHandler(&log, nil))}).Run(t.Context())
	if log.String() != "" {
		t.Error(log.String())
	}
	a, err := db.Query(t.Context(), `SELECT count(*) FROM unclean_stops WHERE checked_at IS NULL`)
	if err != nil || a.Rows[0][0] != int64(1) {
		t.Errorf("%v %v", a.Rows, err)
	}
}

func TestInFlightInWords(t *testing.T) {
	for _, c := range []struct {
		n, resumed, parked int
		want               string
	}{
		{0, 0, 0, "in flight 0"}, {1, 1, 0, "in flight 1, resumed"}, {2, 2, 0, "in flight 2, both resumed"}, {5, 5, 0, "in flight 5, all resumed"},
		{5, 3, 0, "in flight 5, 3 resumed, 2 waiting for a relay"}, {1, 0, 1, "in flight 1, 0 resumed, 1 for a person"},
	} {
		if got := inFlight(c.n, c.resumed, c.parked); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
