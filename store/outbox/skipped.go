package outbox

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// Skipped is a ticket whose row takes no write. Its pause can't be kept in the file, so each process keeps its own.
type Skipped struct {
	WriteFailure
	Lasting bool // it has failed often enough to be parked

	failures int64
	until    time.Time
}

// mostSkipped bounds the skipped tickets. With more, the fault is not that of single rows, and the pass fails.
const mostSkipped = 1000

// skipList holds the skipped tickets of this process.
type skipList struct {
	mu      sync.Mutex
	tickets map[int64]Skipped
}

// add begins a ticket's next pause. It returns false if the list is full.
func (l *skipList) add(s WriteFailure, p RetryPolicy) (pause time.Duration, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before, known := l.tickets[s.Ticket]
	if !known && len(l.tickets) >= mostSkipped {
		return 0, false
	}
	if l.tickets == nil {
		l.tickets = map[int64]Skipped{}
	}
	pause = p.pause(before.failures)
	failures := before.failures + 1
	l.tickets[s.Ticket] = Skipped{WriteFailure: s, Lasting: failures >= p.Tries, failures: failures, until: time.Now().Add(pause)}
	return pause, true
}

func (l *skipList) forget(id int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.tickets, id)
}

func (l *skipList) len() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.tickets)
}

// without removes from ids the tickets whose pause lasts beyond a moment.
func (l *skipList) without(ids []int64, at time.Time) []int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(ids, func(id int64) bool { return l.tickets[id].until.After(at) })
}

// at lists the tickets whose pause lasts beyond a moment.
func (l *skipList) at(moment time.Time) (ids []int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, s := range l.tickets {
		if s.until.After(moment) {
			ids = append(ids, id)
		}
	}
	return ids
}

// unskipped removes the skipped tickets from ids.
func (tx *Tx) unskipped(ids []int64) []int64 {
	if tx.claimBegan.IsZero() {
		return tx.db.skipped.without(ids, time.Now())
	}
	return tx.db.skipped.without(ids, tx.claimBegan)
}

// skips reports whether unskipped would remove a ticket.
func (tx *Tx) skips(id int64) bool { return len(tx.unskipped([]int64{id})) == 0 }

// SkippedTickets lists by id the tickets that this process can't write. It does not ask the file.
func (d *DB) SkippedTickets() (all []Skipped) {
	d.skipped.mu.Lock()
	defer d.skipped.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(d.skipped.tickets)) {
		all = append(all, d.skipped.tickets[id])
	}
	return all
}
