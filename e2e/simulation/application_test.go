//go:build integration

package simulation

import (
	"fmt"
	"net/http"
	"slices"
	"time"
)

// application uses the box as its outbox, without a shop. Its walk has a table of steps of its own.
type application struct {
	backends   []*backend
	byID       map[string]*job
	resends    []resend
	pruned     []ticket  // as they were last listed
	steadyFrom time.Time // the box and its line have been sound since
	over       bool      // the box is about to be taken down
}

var applicationSteps = []step{
	{"add a ticket", 40, ordinary, func(w *walk) bool { return w.addJobs(1, noFailure) }},
	{"add many tickets", 8, ordinary, func(w *walk) bool { return w.addJobs(10, noFailure) }},
	{"add a bad ticket", 10, ordinary, func(w *walk) bool { return w.addJobs(1, w.drawFlaw()) }},
	{"add a heap of bad tickets", 5, ordinary, func(w *walk) bool { return w.addJobs(oneOf(w, 6, 30), w.drawFlaw()) }},
	{"schedule a ticket", 10, ordinary, (*walk).scheduleJob},
	{"the application's service is down", 6, ordinary, (*walk).closeBackend},
	{"the application's service is back", 15, ordinary, (*walk).openBackends},
	{"see to the application's tickets", 8, ordinary, (*walk).seeToJobs},
	{"give up a ticket that is retried", 4, ordinary, (*walk).giveUpJob},
	{"resend a done ticket", 6, ordinary, (*walk).resendJob},
	{"repeat a resend", 3, ordinary, (*walk).repeatSomeResend},
	{"retry all that match", 4, ordinary, (*walk).retryMatching},
	{"discard all that match", 3, ordinary, (*walk).discardMatching},
	{"prune, and repeat pruned keys", 3, ordinary, (*walk).pruneJobs},
	{"the application's box goes down", 2, ordinary, (*walk).strikeBox},
	{"the at-least-once service moves", 2, ordinary, (*walk).moveService},
	{"restore the application's backup", 2, ordinary, (*walk).restoreApplication},
}

func (w *walk) openApplication() {
	defer w.turn("application")()
	w.app = &application{byID: map[string]*job{}}
	for _, name := range []string{"mail", "profile", "webhook", "billing"} {
		b := &backend{w: w, ordered: name == "profile", honoursKeys: w.chance(75), findsKeys: w.chance(30),
			concurrency: oneOf(w, 1, 4, 4), rate: oneOf(w, 2, 20), timeout: oneOf(w, 2*time.Second, 10*time.Second)}
		if name == "webhook" {
			b.atLeastOnce = true
			b.ordered = w.chance(50)
			b.honoursKeys = false
			b.findsKeys = false
		}
		if name == "billing" { // an ordinary handler, of which the settings say nothing
			b = &backend{w: w, hasOnlyURL: true, concurrency: 4, timeout: 20 * time.Second}
		}
		b.service = w.add(&service{name: name, inHouse: true, answer: b.respond})
		w.app.backends = append(w.app.backends, b)
	}
}

const (
	jobBudget   = 5
	jobRetryMax = 15 * time.Minute
)

func (a *application) settings() string {
	text := fmt.Sprintf("retry-budget = %d\nretry-max = %q\n", jobBudget, jobRetryMax)
	for _, b := range a.backends {
		text += fmt.Sprintf("[effect.%s]\nurl = %q\n", b.name, b.url()+b.path)
		if b.hasOnlyURL {
			continue
		}
		text += fmt.Sprintf("ordered = %v\nconcurrency = %d\nrate = \"%d/s\"\ntimeout = %q\n", b.ordered, b.concurrency, b.rate, b.timeout)
		if b.atLeastOnce {
			text += "delivery = \"at-least-once\"\n"
		} else if b.honoursKeys {
			text += "key-ttl = \"24h\"\n"
		}
		if b.findsKeys {
			text += fmt.Sprintf("lookup-url = \"%s/?key={key}\"\n", b.url())
		}
	}
	return text
}

// runApplication takes its steps by the calendar alone, so that two versions of the program meet the same tickets and outages.
func (w *walk) runApplication() {
	w.box.save("comanda.toml", w.app.settings())
	w.box.start()
	defer func() { w.app.over = true }()
	calendar := w.stream("calendar")
	for round, due := 0, time.Duration(0); due < time.Duration(w.days*float64(day)); round++ {
		end := w.turn("round ", round)
		due += upTo(calendar, pick(calendar, 10*time.Second, time.Minute, 5*time.Minute))
		w.pass(max(0, time.Until(w.began.Add(due))))
		w.take(w.draw(applicationSteps, func(i int) int { return applicationSteps[i].weight }), 0)
		end()
		if len(w.broken) > 0 && !w.goOn {
			return
		}
	}
	defer w.turn("calm")()
	w.finishJobs()
	w.measureJobs()
}

func (w *walk) drawFlaw() failure { return oneOf(w, 403, 404, 429, 500, noAnswer) }

func (w *walk) addJobs(n int, flaw failure) bool {
	b := oneOf(w, w.app.backends...)
	for range n {
		w.addJob(b, flaw, 0)
	}
	return true
}

func (w *walk) scheduleJob() bool {
	w.addJob(oneOf(w, w.app.backends...), noFailure, oneOf(w, 3*time.Second, time.Minute, 20*time.Minute))
	return true
}

func (w *walk) addJob(b *backend, flaw failure, delay time.Duration) *job {
	j := &job{id: w.newID(b.name + ":"), backend: b, flaw: flaw, dueAt: time.Now().Add(delay).Truncate(time.Millisecond)}
	j.aggregate = j.id
	if b.ordered && len(b.jobs) > 0 && w.chance(50) {
		j.aggregate = oneOf(w, b.jobs[max(0, len(b.jobs)-5):]...).aggregate
	}
	body := j.request()
	if delay > 0 {
		body["not_before"] = j.dueAt.Format(time.RFC3339Nano)
	}
	w.expect(j)
	w.must(w.box.post("/api/tickets", body))
	w.pass(5 * time.Millisecond)
	return j
}

// expect books a job that is about to be added, at the end of its aggregate's line.
func (w *walk) expect(j *job) {
	b := j.backend
	if b.ordered {
		j.follows = those(b.jobs, func(other *job) bool { return other.aggregate == j.aggregate })
	}
	b.await(j)
	b.jobs, w.app.byID[j.id] = append(b.jobs, j), j
}

// closeBackend begins a real outage. If no connection can be made, that holds for all services.
func (w *walk) closeBackend() bool {
	struck := []*backend{oneOf(w, w.app.backends...)}
	how, retryAfter := oneOf(w, 403, 404, 429, 500, 503, noAnswer, noConnection), w.chance(50)
	if how == noConnection {
		struck, w.offline = w.app.backends, true
	}
	for _, b := range struck {
		if b.outage == noFailure {
			b.outage, b.outageFrom, b.retryAfter = how, time.Now(), retryAfter
		}
	}
	return true
}

func (w *walk) openBackends() bool {
	if w.offline {
		w.offline, w.app.steadyFrom = false, time.Now()
	}
	down := those(w.app.backends, func(b *backend) bool { return b.outage != noFailure })
	for _, b := range down {
		b.outage, b.closed = noFailure, append(b.closed, period{b.outageFrom, time.Now()})
		if b.failsSince.IsZero() || b.failsSince.After(b.outageFrom) { // the service sees no connection that fails
			b.failsSince = b.outageFrom
		}
	}
	return len(down) > 0
}

// strikeBox kills the server or cuts the power while sends are under way.
func (w *walk) strikeBox() bool {
	w.addJobs(3, noFailure)
	w.pass(w.upTo(300 * time.Millisecond))
	w.whileBoxIsAway(func() {
		w.strikeWith(oneOf(w, func() { w.box.kill(true, false, 0) }, w.box.machine.CutPower))
	})
	return true
}

func (w *walk) strikeWith(blow func()) {
	blow()
	w.box.wait(0)
	w.box.darkTill = time.Now().Add(time.Second) // a long blackout would put the calendar off
	w.pass(2 * time.Second)
	w.box.start()
}

func (w *walk) ticketsIn(statuses ...string) (all []ticket) {
	for _, status := range statuses {
		all = append(all, items[ticket](w.box, "/api/tickets?status="+status+"&")...)
	}
	return all
}

func (w *walk) onJob(t ticket, act string, body object) bool {
	return w.box.post(fmt.Sprintf("/api/tickets/%d/%s", t.ID, act), body).taken()
}

// seeToJobs has the staff ask the service about each ticket that has stopped. They discard the bad ones, and retry the others.
func (w *walk) seeToJobs() bool {
	stopped := w.ticketsIn("review", "dead")
	for _, t := range stopped {
		w.seeToJob(t)
	}
	return len(stopped) > 0
}

func (w *walk) seeToJob(t ticket) {
	j := w.app.byID[t.Key]
	j.backend.judgeStop(j, t)
	j.stopped, j.backend.awaited = true, nil
	if j.backend.atLeastOnce {
		w.seeToAtLeastOnce(j, t)
		return
	}
	happened := j.key != ""
	if happened || j.flaw != noFailure {
		j.endedAt = time.Now()
	}
	w.onJob(t, "resolve", object{"happened": happened, "reason": "asked"})
	switch {
	case happened:
	case j.flaw != noFailure:
		w.onJob(t, "discard", object{"reason": "bad"})
	default:
		w.onJob(t, "retry", object{})
	}
}

// giveUpJob discards the oldest bad ticket that is being retried. That is refused only while it is being sent.
func (w *walk) giveUpJob() bool {
	retried := those(w.ticketsIn("pending"), func(t ticket) bool {
		j := w.app.byID[t.Key]
		return j.flaw != noFailure && len(j.visits) > 0
	})
	if len(retried) == 0 {
		return false
	}
	t := slices.MinFunc(retried, byID)
	j := w.app.byID[t.Key]
	j.endedAt, j.backend.awaited = time.Now(), nil
	a := w.box.post(fmt.Sprintf("/api/tickets/%d/discard", t.ID), object{"reason": "bad"})
	if !a.taken() {
		j.endedAt = time.Time{}
		if a.status != http.StatusConflict {
			w.breaks(refusesWork, "%s can't be given up: %v", j.id, a)
		}
	}
	return a.taken()
}

// finishJobs ends the outages, and a while later has the service take even the bad tickets. Everything must then end.
func (w *walk) finishJobs() {
	w.openBackends()
	w.pass(2 * jobRetryMax)
	w.seeToJobs()
	mendedAt := time.Now()
	for _, j := range w.app.byID {
		j.wasBad = j.flaw != noFailure
		j.flaw = noFailure
	}
	for len(w.ticketsIn("pending", "processing", "review", "dead")) > 0 {
		if time.Since(mendedAt) > 6*time.Hour {
			w.breaks(neverEnds, "these are left: %+v", w.ticketsIn("pending", "processing", "review", "dead"))
			return
		}
		w.pass(5 * time.Minute)
		w.seeToJobs()
	}
	for _, b := range w.app.backends {
		for _, j := range those(b.jobs, func(j *job) bool { return !j.wasBad && !j.dropped && j.key == "" }) {
			w.breaks(lostAcknowledged, "no ticket is open, and %s was never carried out", j.id)
		}
	}
}
