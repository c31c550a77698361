package runs

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// Dispatching files a signal or a cancellation under the key of its run, where the next plan finds it. Its ticket stays pending
// meanwhile, and is dispatched again once a day. This file reads what a batch needs and writes its fates; signal_fate.go decides them.

// dispatch is a claimed ticket that goes to a run.
type dispatch struct {
	form.Signal
	malformed error
	hasID     bool // in its data
	ticket    outbox.Ticket
	age       time.Duration

	run    Run          // its ID is 0 before its start
	others []keptSignal // under the same key
	step   signalStep   // of a signal whose run has started

	fate fate
}

func (d *dispatch) isCancel() bool { return d.ticket.EffectType == form.TicketCancel }

// hasEarlier reports whether another ticket with its name is kept already.
func (d *dispatch) hasEarlier() bool { return slices.Contains(openNames(d.others), d.Name) }

// runKey is the key under which it is filed.
func (d *dispatch) runKey() string { return cmp.Or(d.run.Key, d.Run) }

// conflictsWith reports whether the order of two dispatches matters. A cancellation reaches the whole tree of its run.
func (d *dispatch) conflictsWith(other *dispatch) bool {
	isSameTree := d.run.ID != 0 && d.run.root == other.run.root
	mayHaveOneOriginal := d.run.ID != 0 && d.run.first == other.run.first && d.hasID && other.hasID
	cancelsSharedTree := isSameTree && (d.isCancel() || other.isCancel())
	return d.runKey() == other.runKey() || mayHaveOneOriginal || cancelsSharedTree
}

// DispatchSignals ends the claims of signals and cancellations, with the outcome that they would have one by one. It leaves out
// those whose claim was lost.
func (tx *Tx) DispatchSignals(token string, tickets []outbox.Ticket) error {
	if len(tickets) == 0 {
		return nil
	}
	all := make([]*dispatch, len(tickets))
	for i, t := range tickets {
		all[i] = &dispatch{ticket: t}
		all[i].Signal, all[i].malformed = form.ReadSignal(t.EffectType, t.Payload)
		all[i].hasID = hasID(all[i].Data)
	}
	var ages map[int64]time.Duration
	err := tx.sql.Together(
		func() (err error) { ages, err = tx.agesOfClaimed(token, tickets); return err },
		func() error { return tx.findRuns(all) })
	if err != nil {
		return err
	}
	var claimed []*dispatch
	for _, d := range all {
		age, isOurs := ages[d.ticket.ID]
		if isOurs {
			d.age = age
			claimed = append(claimed, d)
		}
	}
	for i, round := range inRounds(claimed, (*dispatch).conflictsWith) {
		if i > 0 { // an earlier round has changed these runs
			if err := tx.findRuns(round); err != nil {
				return err
			}
		}
		if err := tx.dispatchRound(token, round); err != nil {
			return err
		}
	}
	return nil
}

const sqlClaimedSince = `SELECT id, max(created_at, not_before) FROM outbox WHERE id` + inList + ` AND claim_token || '' = $2`

func (tx *Tx) agesOfClaimed(token string, tickets []outbox.Ticket) (map[int64]time.Duration, error) {
	var ids []int64
	for _, t := range tickets {
		ids = append(ids, t.ID)
	}
	ages := map[int64]time.Duration{}
	err := tx.sql.Each(sqlClaimedSince, []any{db.IDList(ids), token}, func(scan func(...any) error) error {
		var id, since int64
		err := scan(&id, &since)
		ages[id] = time.Duration(tx.sql.Now()-since) * time.Millisecond
		return err
	})
	return ages, err
}

// findRuns follows each key to the run that is meant now.
func (tx *Tx) findRuns(all []*dispatch) error {
	var keys []string
	for _, d := range all {
		keys = append(keys, d.Run)
	}
	byKey, err := tx.runsByKeys(keys)
	if err != nil {
		return err
	}
	return tx.sql.ForAll(len(all), func(i int) (err error) {
		d := all[i]
		d.run = byKey[d.Run]
		if d.isCancel() && d.run.NextID != 0 { // as for an operator, since a quick chain would outrun the sender
			d.run, err = tx.runByKey(d.run.chainKey())
			if err != nil {
				return err
			}
		}
		d.run, err = tx.newestRerun(d.run)
		return err
	})
}

// dispatchRound takes dispatches of which no two conflict.
func (tx *Tx) dispatchRound(token string, all []*dispatch) error {
	err := tx.sql.Together(
		func() error { return outbox.FollowClock(tx.outbox) },
		func() error { return tx.findOthers(all) },
		func() error { return tx.findSteps(all) })
	if err != nil {
		return err
	}
	err = tx.sql.ForAll(len(all), func(i int) (err error) {
		all[i].fate, err = tx.judgeAndCancel(all[i])
		return err
	})
	if err != nil {
		return err
	}
	err = tx.sql.Together(
		func() error { return tx.file(all) },
		func() error { return tx.keepTickets(token, all) },
		func() error { return tx.tellRuns(all) })
	if err != nil {
		return err
	}
	return tx.endTickets(token, all)
}

func (tx *Tx) findOthers(all []*dispatch) error {
	var keys []string
	for _, d := range all {
		keys = append(keys, d.runKey())
	}
	kept, err := tx.keptSignals(keys)
	for _, d := range all {
		d.others = slices.DeleteFunc(kept[d.runKey()], func(k keptSignal) bool { return k.ticket == d.ticket.ID })
	}
	return err
}

func (tx *Tx) findSteps(all []*dispatch) error {
	var signals []signalOfRun
	var asked []*dispatch
	for _, d := range all {
		if d.run.ID != 0 && !d.isCancel() {
			signals = append(signals, signalOfRun{run: d.run, name: d.Name})
			asked = append(asked, d)
		}
	}
	steps, err := tx.stepsFor(signals)
	for i, step := range steps {
		asked[i].step = step
	}
	return err
}

// file also records those that end, so that a run's page can show them.
func (tx *Tx) file(all []*dispatch) error {
	var filed []filedSignal
	var replaced []int64
	for _, d := range all {
		filed = append(filed, filedSignal{ticket: d.ticket.ID, runKey: d.runKey(), name: d.Name, isKept: d.fate.isKept()})
		if d.fate.isKept() {
			replaced = append(replaced, discardedNamed(d.others, d.Name)...)
		}
	}
	return tx.fileSignals(filed, replaced)
}

func (tx *Tx) keepTickets(token string, all []*dispatch) error {
	byWait := map[time.Duration][]int64{}
	for _, d := range all {
		if d.fate.isKept() {
			byWait[d.fate.backIn] = append(byWait[d.fate.backIn], d.ticket.ID)
		}
	}
	waits := slices.Sorted(maps.Keys(byWait))
	return tx.sql.ForAll(len(waits), func(i int) error { return outbox.KeepSignals(tx.outbox, token, byWait[waits[i]], waits[i]) })
}

// tellRuns makes the runs of the kept signals due.
func (tx *Tx) tellRuns(all []*dispatch) error {
	var signalled, inTime []Run
	var toEndedRuns [][]any
	for _, d := range all {
		if !d.fate.isKept() || d.isCancel() || d.run.ID == 0 {
			continue
		}
		signalled = append(signalled, d.run)
		isNew := d.ticket.Cause.Code != outbox.CauseSignalKept
		if isNew && mayTakeSignal(d.step.status) {
			inTime = append(inTime, d.run)
		}
		if d.run.State.Ended() {
			toEndedRuns = append(toEndedRuns, []any{d.run.ID, d.ticket.ID})
		}
	}
	if err := tx.sql.ExecEach(sqlDoubtEndedRun, toEndedRuns); err != nil {
		return err
	}
	return tx.signalsHaveCome(signalled, inTime)
}

// signalsHaveCome lets the signals that are in time beat the overdue deadlines of their runs and of those runs' ancestors.
// It must follow outbox.FollowClock.
func (tx *Tx) signalsHaveCome(signalled, inTime []Run) error {
	ancestors, err := db.Map(tx.sql, inTime, func(r Run) ([]Run, error) { return tx.lineage(r.ParentID) })
	if err != nil {
		return err
	}
	var deadlines []timer
	for _, r := range slices.Concat(append(ancestors, inTime)...) {
		deadlines = append(deadlines, timer{run: r.ID, step: deadline})
	}
	return tx.sql.Together(
		func() error { return tx.restartTimers(deadlines) },
		func() error { return tx.doForAll(sqlMakeDueAll, idsOf(signalled)) })
}

func (tx *Tx) endTickets(token string, all []*dispatch) error {
	err := tx.sql.ForAll(len(all), func(i int) error {
		if all[i].fate.status != outbox.StatusDead {
			return nil
		}
		return outbox.MarkSignalDead(tx.outbox, all[i].ticket.ID, all[i].fate.why)
	})
	if err != nil {
		return err
	}
	var done []outbox.Ticket
	for _, d := range all {
		switch d.fate.status {
		case outbox.StatusDone:
			done = append(done, d.ticket)
		case outbox.StatusReview:
			if _, err := tx.outbox.ParkFor(token, d.ticket.ID, d.fate.why); err != nil {
				return err
			}
		}
	}
	return tx.makeDone(done...)
}
