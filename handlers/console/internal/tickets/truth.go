package tickets

import (
	"context"
	"net/http"
	"sync"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/store/doctor"
)

// Truth holds the last check of the invariants. A check reads the whole file, so only one runs at a time.
type Truth struct {
	mu     sync.Mutex
	asking time.Time // the start of the running check, or zero
	last   *Answers
}

// Answers are the results of one check.
type Answers struct {
	At     time.Time
	Took   time.Duration
	Asked  []doctor.Asked
	Doctor []doctor.Check
	Wrong  string // the check's error, or ""
}

// snapshot returns the start of the running check, or zero, and the last results, or nil.
func (t *Truth) snapshot() (began time.Time, last *Answers) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.asking, t.last
}

// Begin starts a check. It reports false if one is running.
func (t *Truth) Begin() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.asking.IsZero() {
		return false
	}
	t.asking = time.Now()
	return true
}

// End keeps the results of the running check.
func (t *Truth) End(a Answers) {
	t.mu.Lock()
	defer t.mu.Unlock()
	a.At, a.Took = time.Now(), time.Since(t.asking)
	t.asking, t.last = time.Time{}, &a
}

func (c *Pages) truthPage(v *page.Visit) error {
	began, last := c.Truth.snapshot()
	isRunning := !began.IsZero()
	every := 0
	if isRunning {
		every = 1
	}
	return v.Show(http.StatusOK, "truth", page.Sheet{Live: isRunning, Every: every, Body: newTruthView(v.Lang, began, last, c.Hold())})
}

// askTruth is POST /truth: it starts a check in the background and redirects to the page.
func (c *Pages) askTruth(v *page.Visit) error {
	if c.Truth.Begin() {
		c.Go(func(ctx context.Context) { c.Truth.End(c.ask(ctx)) })
	}
	return v.Back("/truth")
}

func (c *Pages) ask(ctx context.Context) (a Answers) {
	var err error
	if a.Asked, err = c.DB.Doctor.AskInvariants(ctx); err == nil {
		a.Doctor, err = c.DB.Doctor.Checks(ctx)
	}
	if err != nil {
		c.Log.Warn("the console's questions were not answered", "error", err)
		a.Wrong = err.Error()
	}
	return a
}
