package upkeep

import (
	"strings"
	"testing"
	"time"

	"comanda/store"
)

func TestFaultOfAServerAsksForNoRestart(t *testing.T) {
	var w Watchdog
	want := func(doing store.Doing, says string) {
		t.Helper()
		got := w.serverTroubles(store.WriterState{Doing: doing, For: time.Minute, OnServer: true}, writerLimit)
		if len(got) != 1 || got[0].Wedged || !strings.Contains(got[0].Detail, says) {
			t.Errorf("%+v, want %q", got, says)
		}
	}
	want(store.Locked, "write lock")
	want(store.Syncing, "standby")
	w.unreached.Store(new(time.Now().Add(-time.Minute)))
	want(store.Working, "out of reach")
}
