//go:build integration

package simulation

import (
	"strings"
	"time"
)

// restoreApplication goes back to a backup from which the box has sent on. The application adds tickets before and after
// --caught-up. Only a ticket of the default mode may need a person for that: one that was unfinished in the backup, or
// one that was added before --caught-up for a service that remembers no keys.
func (w *walk) restoreApplication() bool {
	w.addJobs(3, noFailure)
	var backup string
	var unfinished []*job
	w.whileBoxIsAway(func() { // so that the judge knows just what the backup has
		w.box.stop()
		backup = w.box.backUp()
		unfinished = w.unfinishedJobs()
		w.box.start()
	})
	w.pass(w.upTo(time.Minute))

	w.whileBoxIsAway(func() {
		w.box.restore(backup, w.chance(50))
		w.box.remove(backup + "*")
		w.pass(10 * time.Second) // the restored file has forgotten the last requests, and with them the rate's window
		for _, j := range unfinished {
			j.inGap = !j.backend.atLeastOnce
			j.endedAt = time.Time{}
		}
		w.box.start()
	})

	for _, b := range w.app.backends {
		j := w.addJob(b, noFailure, 0)
		j.inGap = !b.atLeastOnce && !b.honoursKeys
	}
	w.pass(w.upTo(time.Minute))
	w.box.mustRun("restore", "--caught-up", "--yes")
	return true
}

// unfinishedJobs returns the jobs whose tickets are neither done nor discarded. It needs no server.
func (w *walk) unfinishedJobs() (unfinished []*job) {
	const query = `SELECT idempotency_key FROM outbox WHERE status NOT IN ('done', 'discarded') ORDER BY id`
	for _, word := range strings.Fields(w.box.mustRun("sql", query)) {
		j := w.app.byID[word]
		if j != nil { // or it is the heading
			unfinished = append(unfinished, j)
		}
	}
	return unfinished
}

// whileBoxIsAway runs a step in which the box stops. No pace or order of probes is expected across it.
func (w *walk) whileBoxIsAway(step func()) {
	from := time.Now()
	w.app.steadyFrom = from.Add(day)
	step()
	w.app.steadyFrom = time.Now()
	for _, b := range w.app.backends {
		b.closed = append(b.closed, period{from, time.Now()})
		b.awaited = nil
	}
}
