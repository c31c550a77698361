package console

import (
	"context"
	"net/http"
	"sync"
	"time"

	"comanda/store"
)

// truth holds the last check of the invariants. A check reads the whole file, so only one runs at a time.
type truth struct {
	mu     sync.Mutex
	asking time.Time // the start of the running check, or zero
	last   *answers
}

// answers are the results of one check.
type answers struct {
	At     time.Time
	Took   time.Duration
	Asked  []store.Asked
	Doctor []store.Check
	Wrong  string // the check's error, or ""
}

// truthSheet is the data of the page Truth.
type truthSheet struct {
	Asking bool
	For    int64 // ms
	Last   *answers
	Ago    int64 // ms

	Advice map[string]string // by the code of a check, in place of its detail
}

// snapshot returns the last results and the state of a running check.
func (t *truth) snapshot() (s truthSheet) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s.Asking, s.Last = !t.asking.IsZero(), t.last
	if s.Asking {
		s.For = time.Since(t.asking).Milliseconds()
	}
	if s.Last != nil {
		s.Ago = time.Since(s.Last.At).Milliseconds()
	}
	return s
}

// begin starts a check. It reports false if one is running.
func (t *truth) begin() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.asking.IsZero() {
		return false
	}
	t.asking = time.Now()
	return true
}

func (t *truth) end(a answers) {
	t.mu.Lock()
	defer t.mu.Unlock()
	a.At, a.Took = time.Now(), time.Since(t.asking)
	t.asking, t.last = time.Time{}, &a
}

func (c *Console) truthPage(v *visit) error {
	s := c.truth.snapshot()
	if s.Last != nil && v.lang.noShop {
		s.Last, s.Advice = s.Last.withoutShop(), v.lang.adviceWithoutShop(c.hold())
	}
	every := 0
	if s.Asking {
		every = 1
	}
	return v.show(http.StatusOK, "truth", sheet{Live: s.Asking, Every: every, Body: &s})
}

// askTruth is POST /truth: it starts a check in the background and redirects to the page.
func (c *Console) askTruth(v *visit) error {
	if c.truth.begin() {
		c.under.Go(func() { c.truth.end(c.ask(c.closed)) })
	}
	return v.back("/truth")
}

func (c *Console) ask(ctx context.Context) (a answers) {
	var err error
	if a.Asked, err = c.opt.DB.AskInvariants(ctx); err == nil {
		a.Doctor, err = c.opt.DB.Doctor(ctx)
	}
	if err != nil {
		c.opt.Log.Warn("the console's questions were not answered", "error", err)
		a.Wrong = err.Error()
	}
	return a
}
