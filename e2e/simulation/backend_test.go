//go:build integration

package simulation

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"time"
)

// failure is how an application's service fails a request: an HTTP status, or one of these.
type failure int

const (
	noFailure    failure = 0
	noAnswer     failure = -1
	noConnection failure = -2
)

func (f failure) refuses() bool { return f == http.StatusForbidden || f == http.StatusNotFound }

// leavesDoubt reports whether a sender can't tell if its request was carried out.
func (f failure) leavesDoubt() bool { return f < 0 || f >= http.StatusInternalServerError }

// job is an application's ticket, as the application and its service know it.
type job struct {
	id, aggregate string
	backend       *backend
	flaw          failure   // it fails so until the run's end
	follows       []*job    // the earlier ones of an ordered aggregate
	wasBad        bool      // it had a flaw until then
	dueAt         time.Time // when it was added, or its not_before

	visits  []*visit // its sends
	key     string   // under which it was carried out
	takenAt time.Time
	endedAt time.Time // the program was last told that it is done or given up
	doubted bool      // an outage has left a send of it in doubt while it had no flaw
	exposed bool      // the same, with or without a flaw
	stopped bool      // it has needed a person

	firstKey string // of its first send; only kept for an at-least-once effect
	inGap    bool   // a restore has left it in doubt, so it may need a person

	copyOf      *job   // the one that the application has added, if this is a resend
	copies      []*job // its resends, and theirs
	underAct    string // "retry" or "discard", while such an act on all that match is not answered yet
	triesBefore int    // its sends before the last retry of all that match
	dropped     bool   // a discard of all that match has taken it
	over        bool   // the program has shown it as done or discarded
	pruned      bool
}

// source is the job that its payload names.
func (j *job) source() *job { return cmp.Or(j.copyOf, j) }

func (j *job) newest() *job {
	if len(j.copies) == 0 {
		return j
	}
	return j.copies[len(j.copies)-1]
}

// sentUnder tells a job from its copies, which have the same payload: a key that was not carried out yet is the newest one's.
func (j *job) sentUnder(key string) *job {
	for _, one := range append([]*job{j}, j.copies...) {
		if one.key == key {
			return one
		}
	}
	return j.newest()
}

// request adds its ticket by the API.
func (j *job) request() object {
	return object{"aggregate_id": j.aggregate, "effect_type": j.backend.name, "idempotency_key": j.id, "payload": object{"job": j.source().id}}
}

// readyAt is since when nothing but the program has held a job back; the zero time while its aggregate does.
func (j *job) readyAt() time.Time {
	ready := j.dueAt
	for _, earlier := range j.follows {
		if earlier.endedAt.IsZero() {
			return time.Time{}
		}
		ready = later(ready, earlier.endedAt)
	}
	return ready
}

// visit is a request at a backend.
type visit struct {
	job      *job // nil for a lookup
	failure  failure
	from, to time.Time // to is zero while it is under way
}

type period struct{ from, to time.Time }

// backend is the service of one of an application's effects.
type backend struct {
	*service
	w           *walk
	ordered     bool
	atLeastOnce bool
	path        string // of its url
	hasOnlyURL  bool   // its effect has the defaults, with no rate limit
	honoursKeys bool
	findsKeys   bool
	concurrency int
	rate        int // a second
	timeout     time.Duration

	jobs       []*job
	visits     []*visit
	outage     failure
	outageFrom time.Time
	retryAfter bool      // the 429s of this outage ask for 20 seconds
	heldTill   time.Time // by the last Retry-After
	closed     []period  // outages that have ended, and the times when the box was off
	failsSince time.Time // the first failure after the last success
	failedAt   time.Time // the last one
	awaited    *job      // it has arrived while the target was failing, and is still the newest
	overtaken  int       // the sends since then
}

func (b *backend) respond(r *http.Request, body []byte, _ mishap) reply {
	v := &visit{from: time.Now(), failure: b.outage}
	key := r.Header.Get("Idempotency-Key")
	if r.Method == http.MethodPost {
		var payload struct{ Job string }
		check(json.Unmarshal(body, &payload))
		v.job = b.w.app.byID[payload.Job].sentUnder(key)
		if v.failure == noFailure {
			v.failure = v.job.flaw
		}
	}
	b.judgeVisit(v)
	b.note(r.Context(), v)

	if v.job == nil {
		return b.lookUp(r.URL.Query().Get("key"), v.failure)
	}
	if b.atLeastOnce {
		b.judgeAddress(r)
		b.judgeRepeat(v.job, key)
	}
	v.job.visits = append(v.job.visits, v)
	if v.failure == noFailure {
		b.carryOut(v.job, key)
		if b.atLeastOnce {
			return b.anySuccess(v.job)
		}
		return b.confirm(v.job)
	}
	if b.outage.leavesDoubt() {
		v.job.exposed = true
	}
	if v.job.flaw == noFailure && v.failure.leavesDoubt() {
		v.job.doubted = true
		if chance(b.dice, 20) {
			b.carryOut(v.job, key)
		}
	}
	return b.fail(v.failure)
}

// note books a visit, and its end when that comes.
func (b *backend) note(request context.Context, v *visit) {
	b.visits = append(b.visits, v)
	if v.failure != noFailure && b.failsSince.IsZero() {
		b.failsSince = v.from
	}
	context.AfterFunc(request, func() {
		b.w.Lock()
		defer b.w.Unlock()
		v.to = time.Now()
		b.judgeEndOf(v)
		switch {
		case v.failure != noFailure:
			b.failedAt = v.to
		case v.job != nil && v.from.After(b.failedAt) && len(b.underWay()) == 0:
			b.failsSince = time.Time{}
		}
	})
}

func (b *backend) recent() []*visit { return b.visits[max(0, len(b.visits)-300):] }

func (b *backend) underWay() []*visit {
	return those(b.recent(), func(v *visit) bool { return v.to.IsZero() })
}

func (b *backend) carryOut(j *job, key string) {
	switch {
	case j.key == "":
		j.key, j.takenAt = key, time.Now()
	case b.atLeastOnce: // see judgeRepeat
	case j.key != key || !b.honoursKeys:
		b.w.breaks(doubled, "%s is carried out again", j.id)
	}
}

func (b *backend) confirm(j *job) reply {
	a := ok(object{"id": j.id})
	a.given = func() { j.endedAt = time.Now() }
	return a
}

func (b *backend) lookUp(key string, f failure) reply {
	if f != noFailure {
		return b.fail(f)
	}
	for _, j := range b.jobs {
		if j.key == key {
			return b.confirm(j)
		}
	}
	return nowhere
}

func (b *backend) fail(f failure) reply {
	switch f {
	case noAnswer:
		return reply{mishap: hangs}
	case noConnection: // one that was open before the outage
		return reply{mishap: resets}
	}
	a := reply{status: int(f), body: object{"message": "not now"}}
	if b.outage == http.StatusTooManyRequests && b.retryAfter {
		a.header = map[string]string{"Retry-After": "20"}
		a.given = func() { b.heldTill = time.Now().Add(20 * time.Second) }
	}
	return a
}
