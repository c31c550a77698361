package runs

import (
	"comanda/schema/workflow"
	"comanda/store/db"
)

// stepPlace is where a ticket stands in its run.
type stepPlace struct {
	run         int64
	item        int
	mayHaveRows bool   // the run is unfinished, and has a done step that may rest on rows of comanda_tx_results
	parentStep  string // the key of the step that has started the run, or ""
}

const (
	restsOnRows = `(s.tx_row = '` + rowStored + `' OR s.tx_row = '' AND s.child || '' = 'completed')`

	sqlStepPlace = `SELECT r.id, own.item,
	r.ended_at IS NULL AND (SELECT 1 FROM run_steps AS s WHERE s.run_id = r.id AND ` + restsOnRows + ` LIMIT 1) IS NOT NULL,
	CASE WHEN r.parent_id IS NULL THEN '' ELSE coalesce((SELECT idempotency_key FROM outbox WHERE id = coalesce(r.first_id, r.id)), '') END
	FROM run_steps AS own JOIN runs AS r ON r.id = own.run_id WHERE own.ticket_id = (SELECT id FROM outbox WHERE idempotency_key = $1)`
	sqlNewestTxStep = selectTxSteps + ` WHERE s.run_id = $1 AND ` + restsOnRows + ` ORDER BY outbox.ended_seq DESC, outbox.id DESC LIMIT 1`
)

func scanStepPlace(scan func(...any) error, p *stepPlace) error {
	return scan(&p.run, &p.item, &p.mayHaveRows, &p.parentStep)
}

// HasNoTxStepsBefore reports whether TxStepsBefore would find nothing, as for the first step of a run without a parent.
func (tx *Tx) HasNoTxStepsBefore(key string) (bool, error) {
	place, _, err := db.First(tx.sql, sqlStepPlace, []any{key}, scanStepPlace)
	return !place.mayHaveRows && place.parentStep == "", err
}

// TxStepsBefore lists the done steps, of its run and of that run's ancestors, whose rows the step with a key must find.
//
// A step's first element gets all of them, since parallel steps need not commit in the order in which they become done. Each further
// element gets only a run's newest, which a restore takes back first. So the number of rows that are read stays linear.
// It also gets none of undos, which are the UnplannedUndos of the step's own run.
func (tx *Tx) TxStepsBefore(key string, effects []string) (all []TxStep, undos []string, err error) {
	isFirst := true
	for depth := 0; key != "" && depth <= workflow.MaxDepth; depth++ {
		place, _, err := db.First(tx.sql, sqlStepPlace, []any{key}, scanStepPlace)
		if err != nil {
			return nil, nil, err
		}
		key = place.parentStep
		isFirst = isFirst && place.item == 0
		if !place.mayHaveRows {
			continue
		}
		var steps []TxStep
		if isFirst {
			steps, err = db.Collect(tx.sql, sqlTxSteps, []any{db.IDList([]int64{place.run})}, scanTxStep)
		} else {
			steps, err = db.Collect(tx.sql, sqlNewestTxStep, []any{place.run}, scanTxStep)
		}
		if err != nil {
			return nil, nil, err
		}
		all = append(all, steps...)
		if isFirst && depth == 0 {
			undos, err = tx.UnplannedUndos([]int64{place.run})
			if err != nil {
				return nil, nil, err
			}
		}
	}
	all, err = tx.withKeys(all, effects)
	return all, undos, err
}
