//go:build integration

package simulation

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
)

// What the manual promises of a target that fails.
const (
	briskFor = 2 * time.Minute
	briskGap = 5 * time.Second
	slowGap  = time.Minute
)

// steadySince reports whether the box and its line have been sound from a time on.
func (b *backend) steadySince(at time.Time) bool {
	return !b.w.offline && b.w.app.steadyFrom.Before(at)
}

// cautious reports whether a send in doubt needs a person at once.
func (b *backend) cautious() bool { return !b.honoursKeys && !b.findsKeys && !b.atLeastOnce }

// judgeVisit is called as a request arrives.
func (b *backend) judgeVisit(v *visit) {
	if len(b.underWay()) >= b.concurrency {
		b.w.breaks(overruns, "%s gets more than %d requests at once", b.name, b.concurrency)
	}
	if v.job == nil {
		return
	}
	lately := those(b.recent(), func(old *visit) bool { return old.job != nil && time.Since(old.from) < 5*time.Second })
	if b.rate > 0 && len(lately) > 5*b.rate+b.concurrency {
		b.w.breaks(overruns, "%s gets %d sends in five seconds", b.name, len(lately)+1)
	}
	askedAt := b.heldTill.Add(-20 * time.Second)
	if v.from.Before(b.heldTill) && time.Since(askedAt) > time.Second && b.steadySince(askedAt) {
		b.w.breaks(overruns, "%s is sent %v before the end of a Retry-After", v.job.id, time.Until(b.heldTill))
	}
	b.judgeTurn(v.job)
	b.judgeSilence()
	b.judgeArrival(v)
	b.judgeRetry(v.job)
}

func (b *backend) judgeEndOf(v *visit) {
	if v.failure == noAnswer && v.to.Sub(v.from) < b.timeout-100*time.Millisecond && b.steadySince(v.from) && !b.w.app.over {
		b.w.breaks(overruns, "a request to %s is cut off after %v", b.name, v.to.Sub(v.from))
	}
}

func (b *backend) judgeTurn(j *job) {
	if time.Now().Before(j.dueAt) {
		b.w.breaks(outOfTurn, "%s leaves %v before its time", j.id, time.Until(j.dueAt))
	}
	for _, earlier := range j.follows {
		if earlier.endedAt.IsZero() && earlier.underAct != "discard" {
			b.w.breaks(outOfTurn, "%s overtakes %s", j.id, earlier.id)
		}
	}
	if j.over {
		b.w.breaks(doubled, "%s is sent after it was done or discarded", j.id)
	}
}

// judgeSilence holds the pace of probes: how long a ticket that was never tried has seen no request, with a worker free.
func (b *backend) judgeSilence() {
	untried := those(b.jobs, func(j *job) bool { return len(j.visits) == 0 && !j.dropped && !j.inGap && !j.readyAt().IsZero() })
	if len(untried) == 0 || len(b.visits) == 0 || b.w.offline {
		return
	}
	first := slices.MinFunc(untried, func(x, y *job) int { return x.readyAt().Compare(y.readyAt()) })
	last := b.visits[len(b.visits)-1]
	since := later(later(first.readyAt(), last.from), b.heldTill)
	longOutage := !b.failsSince.IsZero() && time.Since(b.failsSince) > 30*time.Minute
	oneAtATime := b.concurrency == 1 || b.cautious() || (longOutage && !b.findsKeys && !b.atLeastOnce)
	if oneAtATime {
		since = later(since, last.to)
	}
	if !b.steadySince(since.Add(-briskFor)) { // a claim of a process that has died, or a probe that found no connection
		return
	}
	most := briskGap
	if b.cautious() || (!b.failsSince.IsZero() && since.Add(briskGap).Sub(b.failsSince) > briskFor) {
		most = min(max(slowGap, b.w.idle), jobRetryMax) + time.Second
	}
	if b.cautious() && last.failure != noFailure { // that probe has parked its ticket, so the wait doubles up to an hour or retry-max
		most = min(time.Hour, jobRetryMax) + time.Second
	}
	busy := those(b.recent(), func(v *visit) bool { return v.to.IsZero() || v.to.After(since) })
	if len(busy) >= b.concurrency {
		most += b.timeout
	}
	if time.Since(since) > most {
		b.w.breaks(heldUp, "%s has got no request for %v while %s waits; it fails since %v", b.name, time.Since(since), first.id, b.failsSince)
	}
}

// await is called before a job is added. If its target is failing, it must get one of the next two probes.
func (b *backend) await(j *job) {
	b.awaited, b.overtaken = nil, 0
	newest := !slices.ContainsFunc(b.jobs, func(other *job) bool { return len(other.visits) == 0 && other.dueAt.After(time.Now()) })
	if !newest || len(j.follows) > 0 || j.dueAt.After(time.Now()) || b.cautious() || b.findsKeys || b.w.offline {
		return
	}
	for _, target := range items[struct{ Name, State string }](b.w.box, "/api/targets?") {
		if target.Name == b.name && target.State != "up" {
			b.awaited = j
		}
	}
}

func (b *backend) judgeArrival(v *visit) {
	switch {
	case b.awaited == nil:
	case v.job == b.awaited:
		b.w.counts.add("a ticket that arrives at a failing target gets one of two probes")
		b.awaited = nil
	case v.failure == noFailure, !b.steadySince(b.awaited.dueAt): // probing ends, or a probe was not seen
		b.awaited = nil
	case b.overtaken > 0:
		b.w.breaks(heldUp, "%s gets neither of the next two probes", b.awaited.id)
		b.awaited = nil
	default:
		b.overtaken++
	}
}

// failedAlone counts the failures among a job's sends that came after an earlier one, and after another ticket's success in between.
func (b *backend) failedAlone(sends []*visit) (times int) {
	for i := 1; i < len(sends); i++ {
		before, again := sends[i-1], sends[i]
		othersTaken := slices.ContainsFunc(b.visits, func(v *visit) bool {
			return v.job != nil && v.failure == noFailure && v.from.After(before.to) && !v.to.IsZero() && v.to.Before(again.from)
		})
		if othersTaken && again.failure != noFailure {
			times++
		}
	}
	return times
}

// judgeRetry holds that a bad ticket goes to a person: at once if it is refused again, and otherwise by its budget.
// A person's retry begins that anew.
func (b *backend) judgeRetry(j *job) {
	if j.flaw == noFailure || j.underAct == "retry" || len(j.visits) < 2 || !b.steadySince(j.visits[0].from) {
		return
	}
	onlyRefused := !slices.ContainsFunc(j.visits, func(v *visit) bool { return !v.failure.refuses() })
	times := b.failedAlone(j.visits[j.triesBefore:])
	if (onlyRefused && times > 0) || times > jobBudget {
		b.w.breaks(neverEnds, "%s is sent again, although it has failed %d times after others have succeeded", j.id, times)
	}
}

// judgeStop holds that a healthy ticket needs a person only if it is in doubt without keys, or has looked like a bad one.
func (b *backend) judgeStop(j *job, t ticket) {
	if j.flaw != noFailure || j.wasBad {
		return
	}
	crashes := those(j.visits, func(v *visit) bool { return v.failure == http.StatusInternalServerError })
	switch {
	case j.inGap:
		b.w.countQuestion("a restore has left a ticket of the default mode in doubt", true)
	case b.cautious() && (j.doubted || !b.steadySince(j.dueAt)):
		b.w.countQuestion("a send without keys is in doubt", true)
	case b.failedAlone(j.visits) > 0:
		b.w.countQuestion("a healthy ticket has met two outages, with successes between them", false)
	case len(crashes) > 0 && b.crashedSince(crashes[0].from) < 5:
		b.w.countQuestion("an outage of 500s has met fewer than five tickets", false)
	default:
		b.w.breaks(needlessQuestion, "the healthy %s has stopped: %s", j.id, t.Detail)
	}
}

// crashedSince counts the tickets that have got a 500 in the first minute from a time on.
func (b *backend) crashedSince(at time.Time) int {
	met := map[*job]bool{}
	for _, v := range b.visits {
		if v.failure == http.StatusInternalServerError && !v.from.Before(at) && v.from.Sub(at) < time.Minute {
			met[v.job] = true
		}
	}
	return len(met)
}

// wait is for how long a job has waited while its service would have taken it.
func (j *job) wait() time.Duration {
	var waited time.Duration
	from := j.readyAt()
	for _, closed := range slices.SortedFunc(slices.Values(j.backend.closed), func(a, b period) int { return a.from.Compare(b.from) }) {
		if closed.from.After(j.takenAt) {
			break
		}
		waited += max(0, closed.from.Sub(from))
		from = later(from, closed.to)
	}
	return waited + max(0, j.takenAt.Sub(from))
}

const measurePrefix = "healthy tickets that "

// measureJobs books the two measures. The wait of a ticket that has needed a person is the staff's, and is left out.
func (w *walk) measureJobs() {
	for _, id := range slices.Sorted(maps.Keys(w.app.byID)) {
		j := w.app.byID[id]
		// During an outage a bad ticket looks like any other. So the caution of probes shows only in a count of both kinds.
		if j.exposed {
			w.counts.add("tickets, healthy or bad, that an outage put in doubt")
		}
		if j.exposed && j.backend.cautious() {
			w.counts.add("tickets, healthy or bad, that an outage put in doubt without keys and lookup")
		}
		if j.wasBad {
			continue
		}
		w.counts.add(measurePrefix + "were added")
		if j.doubted {
			w.counts.add(measurePrefix + "an outage put in doubt")
		}
		if j.doubted && j.backend.cautious() {
			w.counts.add(measurePrefix + "an outage put in doubt without keys and lookup")
		}
		if j.stopped {
			w.counts.add(measurePrefix + "needed a person")
		} else if j.key != "" && !j.dropped {
			w.counts.Waits = append(w.counts.Waits, j.wait())
		}
	}
}

// measures prints the waits; it is empty for a shop.
func (c *counts) measures() string {
	if len(c.Waits) == 0 {
		return ""
	}
	waits := slices.Sorted(slices.Values(c.Waits))
	var parts []string
	for _, percent := range []int{50, 90, 99, 100} {
		parts = append(parts, fmt.Sprintf("%d %% at most %v", percent, waits[(len(waits)-1)*percent/100].Round(100*time.Millisecond)))
	}
	return "healthy tickets waited while their service would have taken them: " + strings.Join(parts, ", ") + "\n"
}
