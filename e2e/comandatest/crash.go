package comandatest

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"comanda/store/db"
)

// crashPoints leaves out effect.before_commit, which lies inside a transaction. A crash there leaves the same file as one at
// relay.claimed.
var crashPoints = []string{"relay.claimed", "effect.before_send", "effect.after_send", "effect.after_commit", "plan.before_write", "plan.after_commit",
	"signal.before_write", "signal.after_commit", "timeout.before_write", "timeout.after_commit"}

// CrashAt plans a crash for the nth time from now, counted from 1, that comanda comes to a point:
//
//	relay.claimed        a ticket is claimed
//	effect.before_send   its attempt is on disk, and its function or service has not been called
//	effect.after_send    the call has returned, and its outcome is not on disk
//	effect.after_commit  a simulated effect of the shop is on disk
//	plan.before_write    the next steps of a run are planned, and not on disk
//	plan.after_commit    they are on disk
//	signal.before_write  a signal or a cancellation is due, and its run does not know of it
//	signal.after_commit  its run knows of it, and has not been planned since
//	timeout.before_write a timeout or a deadline is due
//	timeout.after_commit it has fired, and its run has not been planned since
//
// The Drain or Advance that comes to the point abandons the appliance there, starts a new one on the same file, and goes on.
// If the crash has not happened by the end of the test, the test fails.
func (b *Box) CrashAt(point string, nth int) {
	b.t.Helper()
	if !slices.Contains(crashPoints, point) {
		b.t.Fatalf("comandatest: there is no crash point %q: take one of %s", point, strings.Join(crashPoints, ", "))
	}
	if nth < 1 {
		b.t.Fatalf("comandatest: CrashAt counts from 1, and got %d", nth)
	}
	if earlier := b.crashes.planned(); earlier != "" {
		b.t.Fatalf("comandatest: the crash at %s has not happened yet: drain before you plan another", earlier)
	}
	b.crashes.plan(point, nth)
}

// CrashAtEveryPoint plays a scenario without a crash, and then once for each crash point that it has passed, in a subtest
// such as "effect.after_send:2". See [Box.CrashAt] for what a crash does.
//
// The scenario gets its one box from open. It makes its own fakes each time, drains, and checks them. It must take the same
// course each time, up to the crash. If it passes no crash point, the test fails.
func CrashAtEveryPoint(t *testing.T, scenario func(t *testing.T, open func(Options) *Box)) {
	t.Helper()
	passed := play(t, scenario, func(*Box) {})
	if t.Failed() { // every crash would only repeat that failure
		return
	}
	if len(passed) == 0 {
		t.Fatal("comandatest: the scenario passes no crash point: it must add a ticket, and call Drain or Advance")
	}
	times := map[string]int{}
	for _, point := range passed {
		times[point]++
		nth := times[point]
		t.Run(fmt.Sprintf("%s:%d", point, nth), func(t *testing.T) {
			play(t, scenario, func(b *Box) { b.CrashAt(point, nth) })
		})
	}
}

// play runs a scenario once, and returns the crash points that it has passed.
func play(t *testing.T, scenario func(*testing.T, func(Options) *Box), prepare func(*Box)) (passed []string) {
	t.Helper()
	var box *Box
	scenario(t, func(opt Options) *Box {
		t.Helper()
		if box != nil {
			t.Fatal("comandatest: a scenario calls open once: for a restart, use Stop and Start")
		}
		box = Open(t, opt)
		prepare(box)
		return box
	})
	if box == nil {
		t.Fatal("comandatest: the scenario has not called open, so nothing can crash")
	}
	return box.crashes.passedPoints()
}

// passPoint is called by the relay at each crash point. Once the database is closed under it, the relay can write nothing
// more, as if its process had died.
func (b *Box) passPoint(point string) {
	if b.crashes.pass(point) {
		_ = b.driver.DB.Close() // a fault of the file shows at the next start
	}
	// Only a send reaches the outside without a write. Its goroutine is a worker's, which the relay can lose.
	isInSend := point == "effect.before_send" || point == "effect.after_send"
	if isInSend && b.crashes.isDown() {
		runtime.Goexit()
	}
}

// recoverFromCrash finds the file as after a kill: the appliance can't record its stop, and leaves its claims and its lock file.
func (b *Box) recoverFromCrash() (hasCrashed bool) {
	b.t.Helper()
	if !b.crashes.isDown() {
		return false
	}
	err := b.closeProgram()
	if !errors.Is(err, db.ErrClosed) {
		b.check("abandon comanda", err)
	}
	b.crashes.restarted()
	b.startProgram()
	return true
}

// crashes counts the crash points of one box.
type crashes struct {
	mu     sync.Mutex
	passed []string
	point  string // of the planned crash, or ""
	nth    int
	seen   int  // passes of that point since the crash was planned
	down   bool // from the crash until the restart
}

func (c *crashes) plan(point string, nth int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.point = point
	c.nth = nth
	c.seen = 0
}

// planned names the crash that is still to come, or is "".
func (c *crashes) planned() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.point == "" {
		return ""
	}
	return fmt.Sprintf("%s:%d", c.point, c.nth)
}

// pass reports whether the appliance crashes at this pass of a point.
func (c *crashes) pass(point string) (crashesNow bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.down || !slices.Contains(crashPoints, point) {
		return false
	}
	c.passed = append(c.passed, point)
	if point != c.point {
		return false
	}
	c.seen++
	if c.seen < c.nth {
		return false
	}
	c.point = ""
	c.down = true
	return true
}

func (c *crashes) isDown() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.down
}

func (c *crashes) restarted() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.down = false
}

func (c *crashes) passedPoints() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.passed)
}
