//go:build integration

package simulation

import (
	"fmt"
	"net/http"
	"slices"
	"time"
)

// An effect with delivery = "at-least-once". Its service ignores keys and can't be asked, so any send in doubt would need a
// person in the default mode.

// judgeRepeat holds that all sends of a ticket have one key, and that a success is repeated only if the box may have
// missed or forgotten it.
func (b *backend) judgeRepeat(j *job, key string) {
	if len(j.visits) == 0 {
		j.firstKey = key
		return
	}
	if key != j.firstKey {
		b.w.breaks(doubled, "%s was sent under %s, and now under %s", j.id, j.firstKey, key)
	}
	last := j.visits[len(j.visits)-1]
	if last.failure == noFailure && b.steadySince(last.from) {
		b.w.breaks(doubled, "%s is sent again after a 2xx", j.id)
	}
	if j.key != "" {
		b.w.counts.add("an at-least-once ticket that was carried out is sent again")
	}
}

// anySuccess is a 2xx whose body would stop a ticket of the default mode.
func (b *backend) anySuccess(j *job) reply {
	a := b.confirm(j)
	a.status = pick(b.dice, http.StatusOK, http.StatusCreated, http.StatusAccepted)
	a.body = pick(b.dice, object{"id": j.id}, object{"status": "cancelled"}, object{"errors": 2}, object{"status": "pending"}, object{"state": "TX"})
	return a
}

// seeToAtLeastOnce discards a bad ticket and retries any other. The staff ask the service nothing, and confirm nothing.
func (w *walk) seeToAtLeastOnce(j *job, t ticket) {
	act := "retry"
	words := object{}
	if j.flaw != noFailure {
		act = "discard"
		words["reason"] = "bad"
		j.endedAt = time.Now()
	}
	if !w.onJob(t, act, words) {
		w.breaks(refusesWork, "the at-least-once %s takes no plain %s: %s", j.id, act, t.Detail)
	}
	w.counts.add("an at-least-once ticket gets a person's " + act)
}

// moveService deploys a new url for the at-least-once effect, while sends may be in doubt.
func (w *walk) moveService() bool {
	moved := slices.IndexFunc(w.app.backends, func(b *backend) bool { return b.atLeastOnce })
	b := w.app.backends[moved]
	w.whileBoxIsAway(func() {
		w.box.stop()
		b.path = fmt.Sprint("/", w.newID("v"))
		w.box.save("comanda.toml", w.app.settings())
		w.box.start()
	})
	return true
}

// judgeAddress holds that no request goes to the url of an earlier deploy.
func (b *backend) judgeAddress(r *http.Request) {
	isCurrent := b.path == "" || r.URL.Path == b.path
	if !isCurrent {
		b.w.breaks(outOfTurn, "%s is at %s, and gets a request at %s", b.name, b.path, r.URL.Path)
	}
}
