package power

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestSuspendWaitsOnlyAsLongAsWindowsAllows(t *testing.T) {
	for takes, want := range map[time.Duration]time.Duration{time.Second: time.Second, time.Minute: suspendWait} {
		synctest.Test(t, func(t *testing.T) {
			m := New(nil)
			var isSaved atomic.Bool
			go m.Serve(t.Context(), func(ctx context.Context) {
				time.Sleep(takes)
				isSaved.Store(ctx.Err() == nil)
			})
			began := time.Now()
			m.MaySwitchOff()
			waited := time.Since(began)
			time.Sleep(time.Hour)
			if waited != want || !isSaved.Load() {
				t.Errorf("a save of %v holds the suspend up for %v; saved: %v", takes, waited, isSaved.Load())
			}
		})
	}
}

func TestSlowSaveDelaysNoOther(t *testing.T) {
	m := New(nil)
	calls := make(chan struct{})
	hangs := func(ctx context.Context) { <-ctx.Done() }
	go m.Serve(t.Context(), hangs, func(context.Context) { calls <- struct{}{} })
	for _, event := range []string{"logoff", "suspend"} {
		go m.MaySwitchOff()
		select {
		case <-calls:
		case <-time.After(time.Minute):
			t.Fatal("the quick save is not called at the", event)
		}
	}
}
