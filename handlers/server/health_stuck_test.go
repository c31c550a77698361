package server

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/schema/health"
	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// The writer is stuck in a transaction and the last commit has failed: readiness asks for a commit that can't
// come back, and says so all the same, however often it is asked; it is green again when the writer goes on.
func TestReadinessAnswersThoughTheWriterIsStuck(t *testing.T) {
	r := newRig(t)
	r.srv.fileChecks.wait = 300 * time.Millisecond
	if err := r.db.Update(t.Context(), func(*outbox.Tx) error { return db.ErrFull }); !errors.Is(err, db.ErrFull) {
		t.Fatal(err) // from now on readiness probes
	}
	stuck, release, ended := make(chan struct{}), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		_ = r.db.Update(context.Background(), func(*outbox.Tx) error { close(stuck); <-release; return nil })
	}()
	<-stuck
	for range 3 {
		r.get("/readyz").wants(503, `"ready":false`, "a transaction has not come to its end")
	}
	r.get("/healthz").wants(200)
	close(release)
	<-ended
	// A look from before may still be under way.
	testrun.Await(t, "/readyz to turn green", func() bool { return r.get("/readyz").status == 200 })
}

// A check of the file that hangs holds up no caller, and only one runs.
func TestLookThatNeverEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := fileChecks{wait: 50 * time.Millisecond}
		release, looked := make(chan struct{}), make(chan struct{}, 10)
		defer close(release)
		state := db.WriterState{Doing: db.Syncing, For: 12 * time.Second}
		for range 3 {
			if got := l.ask(func() health.List { looked <- struct{}{}; <-release; return nil }, func() db.WriterState { return state }).String(); got != "the disk has not answered a write for 12s" {
				t.Errorf("said %q", got)
			}
		}
		state = db.WriterState{}
		if got := l.ask(nil, func() db.WriterState { return state }).String(); !strings.HasPrefix(got, "the disk has not answered for ") {
			t.Errorf("said %q", got)
		}
		if len(looked) != 1 {
			t.Errorf("%d looks are under way, want one", len(looked))
		}
	})
}
