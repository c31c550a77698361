package transition

import (
	"context"
	"errors"
	"slices"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// writePlainly commits those transitions that are plain work, on PostgreSQL, and returns the others. They are all of them if the
// database refuses one. An error leaves the outcome unknown.
func (e *Engine) writePlainly(all []*transition) (others []*transition, err error) {
	if !e.opt.DB.MayBePlain() {
		return all, nil
	}
	var rows []*runs.Transition
	var ended []Job
	var plain []*transition
	for _, t := range all {
		switch {
		case !t.MayBePlain() || slices.ContainsFunc(t.ended, func(j Job) bool { return !j.MayEndPlainly() }):
			others = append(others, t)
		case t.take():
			plain, rows, ended = append(plain, t), append(rows, t.Transition), append(ended, t.ended...)
		}
	}
	if len(plain) == 0 {
		return others, nil
	}
	if e.checkStarts(rows) != nil { // the usual way has the same error
		return all, nil
	}
	err = e.opt.DB.UpdatePlain(rows[0].Workflow(), func(p *outbox.Plain) error {
		return runs.StorePlainly(p, rows, func() error { return e.relay.RecordPlainly(p, ended) })
	})
	if errors.Is(err, db.ErrNotPlain) {
		return all, nil
	}
	for _, t := range plain {
		t.isWritten = err == nil
	}
	return others, err
}

// checkStarts runs their Check before the commit, since plain work reads nothing.
func (e *Engine) checkStarts(all []*runs.Transition) error {
	checked := slices.DeleteFunc(slices.Clone(all), func(t *runs.Transition) bool { return t.Start == nil || t.Start.Check == nil })
	if len(checked) == 0 {
		return nil
	}
	return e.opt.DB.ViewOptimistic(context.Background(), func(tx *outbox.Tx) (err error) {
		for _, t := range checked {
			err = errors.Join(err, t.Start.Check(tx))
		}
		return err
	})
}
