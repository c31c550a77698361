package runs

import "comanda/schema/workflow"

// A claim does not change a run's version, so a plan or a page may not know that a pivot is in flight. Each transaction that
// begins a rollback therefore reads the pivots itself, under the same lock as a claim.

// pivotState is how far a run's pivots have got. Of several tickets, the highest state counts.
type pivotState int

const (
	beforePivot pivotState = iota // or the workflow has none
	atPivot                       // a ticket is in flight or in doubt
	pastPivot                     // a ticket is done
)

// Both go by run_steps_pivots.
const (
	sqlPivots = `SELECT ` + factColumns + ` FROM ` + withTickets + ` WHERE s.run_id = $1 AND s.pivot = 1 ORDER BY s.ticket_id`
	// isPastPivot is pastPivot for a row of runs.
	isPastPivot = `(SELECT 1 FROM ` + withTickets + ` WHERE s.run_id = runs.id AND s.pivot = 1 AND ` + hasHappened + ` LIMIT 1) IS NOT NULL`
)

func (tx *Tx) pivotState(run int64) (state pivotState, err error) {
	err = tx.sql.Each(sqlPivots, []any{run}, func(scan func(...any) error) error {
		var facts ticketFacts
		if err := scan(facts.fields()...); err != nil {
			return err
		}
		status := facts.forPlanner()
		switch {
		case status == workflow.Done, status == workflow.DoneLate, facts.happened && facts.child == "":
			state = pastPivot
		case status == workflow.InFlight, status == workflow.InDoubt:
			state = max(state, atPivot)
		}
		return nil
	})
	return state, err
}
