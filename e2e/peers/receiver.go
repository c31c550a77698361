package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"time"
)

// receiver is the service on loopback at which the requests arrive. It knows which tickets to expect, and notes when
// each one came.
type receiver struct {
	server *httptest.Server
	errand errand
	delay  time.Duration // of each answer

	mu      sync.Mutex
	arrived map[string]time.Time // by a ticket's name; the zero time while it is expected
	missing int
	fault   error // the first request that was doubled, unexpected or malformed
}

func newReceiver(e errand, delay time.Duration) *receiver {
	r := &receiver{errand: e, delay: delay, arrived: map[string]time.Time{}}
	r.server = httptest.NewServer(r)
	return r
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	now := time.Now()
	name, answer, err := r.errand.receive(req)
	if err != nil {
		r.refuse(err)
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if req.Method == http.MethodPost {
		r.note(name, now)
	}
	time.Sleep(r.delay)
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprint(w, answer)
}

// expect must be called before the tickets are committed.
func (r *receiver) expect(tickets []string) { r.expectRequests(arrivalsOf(r.errand, tickets)) }

func (r *receiver) expectRequests(names []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range names {
		r.arrived[name] = time.Time{}
	}
	r.missing += len(names)
}

func (r *receiver) note(name string, at time.Time) {
	r.mu.Lock()
	before, expected := r.arrived[name]
	if expected && before.IsZero() {
		r.arrived[name] = at
		r.missing--
	}
	r.mu.Unlock()
	if !expected {
		r.refuse(fmt.Errorf("%q arrived, which nobody has committed", name))
	} else if !before.IsZero() {
		r.refuse(fmt.Errorf("%s arrived twice", name))
	}
}

func (r *receiver) refuse(fault error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.fault == nil {
		r.fault = fault
	}
}

// state returns how many requests have come, how many are still expected, and the first that was wrong.
func (r *receiver) state() (arrived, missing int, fault error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.arrived) - r.missing, r.missing, r.fault
}

// errMissing says that the time was up before every request had come.
var errMissing = errors.New("requests are missing")

// await returns once all expected requests have come, or one was wrong. After the deadline it returns errMissing.
func (r *receiver) await(ctx context.Context, deadline time.Time) error {
	for {
		arrived, missing, fault := r.state()
		if fault != nil {
			return fault
		}
		if missing == 0 {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%w: %d of %d", errMissing, missing, arrived+missing)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		time.Sleep(20 * time.Millisecond) // the figures come from the times of arrival, so this may be coarse
	}
}

// since returns how long after start each of the named tickets came. Those that have not come are left out.
func (r *receiver) since(start time.Time, names ...string) (waits []time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range names {
		if at := r.arrived[name]; !at.IsZero() {
			waits = append(waits, at.Sub(start))
		}
	}
	return waits
}
