package views

import (
	"strings"
	"time"

	"comanda/schema/health"
	"comanda/store/outbox"
)

// catchUpTroubles asks for the catch-up before the own effects' services forget the keys of the gap, and says so once they may
// have. It is one trouble for all effects, since one command ends it.
func (tx *Tx) catchUpTroubles() (health.List, error) {
	memories, err := outbox.KeyMemories(tx.outboxTx)
	if err != nil {
		return nil, err
	}
	var overdue, due []string
	var left time.Duration
	for _, m := range memories {
		switch {
		case m.Left == 0:
			overdue = append(overdue, m.Target)
		case m.AlertIn() == 0:
			if len(due) == 0 || m.Left < left {
				left = m.Left
			}
			due = append(due, m.Target)
		}
	}
	if len(overdue) > 0 {
		return health.List{health.New(health.CatchUpOverdue, "", "Effects", strings.Join(overdue, ", "))}, nil
	}
	if len(due) == 0 {
		return nil, nil
	}
	until := time.UnixMilli(tx.Now()).Add(left).UTC().Format("2006-01-02 15:04 UTC")
	return health.List{health.New(health.CatchUpDue, "", "Effects", strings.Join(due, ", "), "Until", until)}, nil
}

// catchUpChanges lists the times at which catchUpTroubles changes by the clock alone, in Unix milliseconds.
func (tx *Tx) catchUpChanges() ([]int64, error) {
	memories, err := outbox.KeyMemories(tx.outboxTx)
	var times []int64
	for _, m := range memories {
		if m.AlertIn() > 0 {
			times = append(times, tx.Now()+m.AlertIn().Milliseconds())
		}
		if m.Left > 0 {
			times = append(times, tx.Now()+m.Left.Milliseconds())
		}
	}
	return times, err
}

// catchUpLeft is Metrics.CatchUpLeft.
func (tx *Tx) catchUpLeft() (map[string]time.Duration, error) {
	memories, err := outbox.KeyMemories(tx.outboxTx)
	left := map[string]time.Duration{}
	for _, m := range memories {
		left[m.Target] = m.Left
	}
	return left, err
}
