package compensation

import (
	"fmt"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// A transaction reads no further run once it has reached either bound.
const (
	mostRuns    = 200
	mostTickets = 10_000
)

// reached is a run that an act reaches, directly or through its tree.
type reached struct {
	run         int64
	isStopped   bool  // by its parent
	isEnding    bool  // with isStopped: without a rollback
	isConfirmed bool  // with isStopped: the operator confirms its done steps
	failedChild int64 // whose rollback rejects its step
}

// relatives are the unfinished children of a run that stops, and the parent of one that rolls back.
func relatives(story runs.RunStory, isConfirmed bool) (all []reached) {
	compensates := rollsBack(story)
	if story.ParentID != 0 && compensates {
		all = append(all, reached{run: story.ParentID, failedChild: story.ID})
	}
	for _, t := range story.Steps {
		if t.Child == workflow.ChildRuns || t.Child == workflow.ChildWaits {
			all = append(all, reached{run: t.ChildID, isStopped: true, isEnding: !compensates, isConfirmed: isConfirmed})
		}
	}
	return all
}

// queue has the runs that are yet to be read. No run joins it twice.
type queue struct {
	waiting  []reached
	isListed map[int64]bool
}

func newQueue(runIDs []int64) *queue {
	q := &queue{isListed: map[int64]bool{}}
	for _, id := range runIDs {
		q.advance(0, []reached{{run: id}})
	}
	return q
}

// advance takes off the runs that were read, and adds their relatives.
func (q *queue) advance(read int, found []reached) {
	q.waiting = q.waiting[read:]
	for _, r := range found {
		if !q.isListed[r.run] {
			q.isListed[r.run] = true
			q.waiting = append(q.waiting, r)
		}
	}
}

// adder adds a run that an act reaches directly, and returns the relatives that it reaches through that run.
type adder func(*Summary, runs.RunStory) []reached

// examine adds some runs and their relatives within one transaction, and counts those beyond its bounds.
func (s *Summary) examine(tx *outbox.Tx, runIDs []int64, add adder) error {
	q := newQueue(runIDs)
	for left := mostRuns; left > 0 && len(q.waiting) > 0; {
		some := q.waiting[:min(left, len(q.waiting))]
		read, found, err := s.addSome(tx, some, add)
		if err != nil {
			return err
		}
		q.advance(read, found)
		left -= read
		if read < len(some) {
			break
		}
	}
	s.Unexamined += len(q.waiting)
	return nil
}

// addSome adds the first of some runs, within the bounds. It returns their number and their relatives.
func (s *Summary) addSome(tx *outbox.Tx, all []reached, add adder) (read int, found []reached, err error) {
	ticketsRead := 0
	for ; read < min(len(all), mostRuns) && ticketsRead < mostTickets; read++ {
		r := all[read]
		story, err := runs.In(tx).RunOutline(r.run)
		if err != nil {
			return 0, nil, fmt.Errorf("read run %d: %w", r.run, err)
		}
		ticketsRead += len(story.Steps)
		switch {
		case r.isStopped:
			story.Cancelled = story.Cancelled || r.isEnding
			found = append(found, s.addChild(story, r.isConfirmed)...)
		case r.failedChild != 0:
			found = append(found, s.addRejection(story, r.failedChild)...)
		default:
			found = append(found, add(s, story)...)
		}
	}
	return read, found, nil
}
