package testrun

import (
	"bytes"
	"cmp"
	"sync"
	"testing"
	"time"
)

// Await asks ok until it is true, and fails the test after 20 seconds. It is for a state that sends no signal.
func Await(t testing.TB, what string, ok func() bool) {
	t.Helper()
	Wait{}.Await(t, what, ok)
}

// Wait has the settings of an Await that needs its own. In a testing/synctest bubble its times are the bubble's.
type Wait struct {
	Within time.Duration // 20 seconds by default
	Every  time.Duration // the pause between two questions; 2 ms by default
	Seen   func() string // what there was instead, for the failure's message; may be nil
}

// Await asks ok until it is true, and fails the test when the time is up. It asks once more after that time, so that a
// test which was held up itself does not fail.
func (w Wait) Await(t testing.TB, what string, ok func() bool) {
	t.Helper()
	deadline := time.Now().Add(cmp.Or(w.Within, 20*time.Second))
	for {
		isLast := time.Now().After(deadline)
		if ok() {
			return
		}
		if isLast {
			break
		}
		time.Sleep(cmp.Or(w.Every, 2*time.Millisecond))
	}
	if w.Seen == nil {
		t.Fatalf("waited in vain for %s", what)
	}
	t.Fatalf("waited in vain for %s: %s", what, w.Seen())
}

// Log is a text that some goroutines write while another reads it.
type Log struct {
	mu   sync.Mutex
	text bytes.Buffer
}

// Write appends to the text.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// String is the text so far.
func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}
