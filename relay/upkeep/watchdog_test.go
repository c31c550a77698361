package upkeep

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/schema/health"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// causes lists a watchdog's findings: "cause" for a wedged fault, "(cause)" for one that ends by itself, "?cause" for a
// warning.
func causes(w *Watchdog) string {
	var all []string
	for _, t := range w.Problems() {
		switch t.Level {
		case health.Wedged:
			all = append(all, t.Cause())
		case health.Fault:
			all = append(all, "("+t.Cause()+")")
		default:
			all = append(all, "?"+t.Cause())
		}
	}
	return strings.Join(all, ", ")
}

// wedge keeps the writer in a transaction until release is called.
func wedge(t *testing.T, db *store.DB) (release func()) {
	t.Helper()
	stuck, over, ended := make(chan struct{}), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		_ = db.Update(context.Background(), func(*outbox.Tx) error { close(stuck); <-over; return nil })
	}()
	<-stuck
	return sync.OnceFunc(func() { close(over); <-ended })
}

// A wedged writer is seen, logged once, and starves the service manager's watchdog; when it goes on all is well
// again by itself.
func TestWedgedWriterIsSeenAndStarves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := openFile(t)
		var fed atomic.Int64
		var log testrun.Log
		w := &Watchdog{DB: db, Log: slog.New(slog.NewTextHandler(&log, nil)), WriterLimit: 30 * time.Millisecond,
			Every: 5 * time.Millisecond, Feed: func() { fed.Add(1) }}
		ctx, cancel := context.WithCancel(t.Context())
		var run sync.WaitGroup
		run.Go(func() { w.Run(ctx) })
		defer run.Wait()
		defer cancel()
		testrun.Await(t, "food", func() bool { return fed.Load() > 2 })
		release := wedge(t, db)
		defer release()
		testrun.Await(t, "the wedge to be seen", func() bool { return causes(w) == "writer wedged" })
		testrun.Await(t, "the wedge to be told", func() bool { return strings.Contains(log.String(), "writer wedged") })
		before := fed.Load()
		<-time.After(100 * time.Millisecond) // twenty meals
		if after := fed.Load(); after != before {
			t.Errorf("fed %d times though the writer is wedged", after-before)
		}
		release()
		testrun.Await(t, "food again", func() bool { return fed.Load() > before+2 && causes(w) == "" })
		cancel()
		run.Wait()
		if n := strings.Count(log.String(), `msg=watchdog cause="writer wedged"`); n != 1 || !strings.Contains(log.String(), "watchdog: over") {
			t.Errorf("told %d times:\n%s", n, log.String())
		}
	})
}

// The watchdog's findings are sent as alerts though the file is stuck.
func TestAlertThoughTheWriterIsWedged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		database, p := openFile(t), &pager{}
		if err := database.Update(t.Context(), func(*outbox.Tx) error { return db.ErrFull }); !errors.Is(err, db.ErrFull) {
			t.Fatal(err) // so that the look at the file tries a commit
		}
		release := wedge(t, database)
		defer release()
		w := &Watchdog{DB: database, Log: slog.New(slog.DiscardHandler), WriterLimit: time.Millisecond}
		a := &Alerts{DB: database, Tell: p.tell, Watch: w.Conditions, Log: slog.New(slog.DiscardHandler), Every: 50 * time.Millisecond}
		ctx, cancel := context.WithCancel(t.Context())
		var run sync.WaitGroup
		run.Go(func() { a.Run(ctx) })
		var heard strings.Builder
		testrun.Await(t, "the alert", func() bool {
			heard.WriteString(p.take())
			return strings.Contains(heard.String(), "onset writer wedged")
		})
		release()
		testrun.Await(t, "its end", func() bool {
			heard.WriteString(p.take())
			return strings.Contains(heard.String(), "over writer wedged")
		})
		cancel()
		run.Wait()
	})
}

// A filling disk is logged and alerted at each threshold and on recovery, without the file. So is a silent disk.
func TestFullDiskIsTold(t *testing.T) {
	pgtest.FileOnly(t, "its disk")
	synctest.Test(t, func(t *testing.T) {
		var used atomic.Int64
		silent := make(chan struct{})
		db, err := storetest.Open(t, storetest.Path(t), db.Options{Space: func(string) (db.Space, error) {
			if used.Load() < 0 {
				<-silent
			}
			return db.Space{Used: int(used.Load())}, nil
		}})
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		p, log := &pager{}, &testrun.Log{}
		w := &Watchdog{DB: db, Log: slog.New(slog.NewTextHandler(log, nil)), Every: time.Millisecond, WriterLimit: 300 * time.Millisecond}
		a := &Alerts{DB: db, Tell: p.tell, Watch: w.Conditions, Log: slog.New(slog.DiscardHandler), Every: 5 * time.Millisecond}
		ctx, cancel := context.WithCancel(t.Context())
		var run sync.WaitGroup
		run.Go(func() { w.Run(ctx) })
		run.Go(func() { a.Run(ctx) })
		defer run.Wait()
		defer cancel()
		for _, step := range []struct {
			used       int64
			sees, told string
		}{{95, "?disk nearly full", "onset disk nearly full"}, {98, "?disk too full", "onset disk too full"}, {94, "", "over disk too full"}, {-1, "(disk silent)", "onset disk silent"}} {
			used.Store(step.used)
			testrun.Await(t, step.sees, func() bool { return causes(w) == step.sees })
			_, cause, _ := strings.Cut(step.told, " ")
			testrun.Await(t, "a line of the log", func() bool { return strings.Contains(log.String(), cause) })
			heard := ""
			testrun.Await(t, step.told, func() bool { heard += p.take(); return strings.Contains(heard, step.told) })
			if tight := step.used >= 98; step.used >= 0 && db.Tight() != tight {
				t.Errorf("at %d %%: tight %v", step.used, db.Tight())
			}
		}
		used.Store(50)
		close(silent)
		testrun.Await(t, "all to be well", func() bool { return causes(w) == "" })
		testrun.Await(t, "its onset and its end in the log, once each", func() bool { return strings.Count(log.String(), "cause=\"disk nearly full\"") == 2 })
	})
}
