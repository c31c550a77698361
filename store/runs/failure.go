package runs

import (
	"strconv"
	"strings"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// lastSendStatus is for a row of outbox. It is 0 without a response.
const lastSendStatus = `coalesce((SELECT http_status FROM attempts WHERE ticket_id = outbox.id AND kind = 'send'
	ORDER BY ` + db.Sorted + `id DESC LIMIT 1), 0)`

// wasRejectedBeforeRestore is for a row of outbox whose last send is one that only the replaced file had.
const wasRejectedBeforeRestore = `coalesce((SELECT cause = '` + string(outbox.CauseDiffers) + `' FROM attempts WHERE ticket_id = outbox.id AND kind = 'send'
	ORDER BY ` + db.Sorted + `id DESC LIMIT 1), FALSE)`

const sqlFailedTickets = `SELECT outbox.status, outbox.cause, outbox.cause_args, ` + lastSendStatus + `, ` + wasRejectedBeforeRestore + `
	FROM ` + withTickets + ` WHERE s.run_id = $1 AND s.step = $2 AND s.undo = 0 AND outbox.status || '' IN ('dead', 'discarded') ORDER BY s.item`

// StepFailure tells why the first ticket of a step has failed. It passes over those that a rollback has withdrawn.
func (tx *Tx) StepFailure(run int64, step string) (workflow.Failure, error) {
	child, hasChild, err := db.First(tx.sql, sqlFailedChild, []any{run, step}, scanRun)
	if err != nil {
		return workflow.Failure{}, err
	}
	if hasChild {
		return tx.childFailure(child)
	}
	failure := workflow.Failure{Cause: "discarded"}
	err = tx.sql.Each(sqlFailedTickets, []any{run, step}, func(scan func(...any) error) error {
		var status string
		var cause outbox.Cause
		var httpStatus int
		var wasRejected bool
		if err := scan(&status, (*string)(&cause.Code), (*string)(&cause.Args), &httpStatus, &wasRejected); err != nil {
			return err
		}
		isWithdrawn := cause.Code == outbox.CauseRunRolledBack
		quotesRejection := cause.Code == outbox.CauseOptionalStep || (isWithdrawn && cause.Last().Code != "")
		switch {
		case outbox.IsRefusal(status, cause.Code), quotesRejection:
			failure = workflow.Failure{Cause: "rejected", Status: httpStatus, Message: serviceMessage(cause, httpStatus)}
		case cause.Code == outbox.CauseRunInDoubt && cause.Args.Get("kind") == "gave_up":
			failure = workflow.Failure{Cause: "gave_up", Status: httpStatus, Message: serviceMessage(cause, httpStatus)}
		case isWithdrawn:
			return nil
		case wasRejected:
			failure = workflow.Failure{Cause: "rejected", Status: httpStatus}
		default:
			failure.Message = cause.Args.Get("reason")
		}
		return db.ErrEnough
	})
	return failure, err
}

const sqlFailedChild = selectRuns + ` WHERE r.id = (SELECT child_id FROM run_steps WHERE run_id = $1 AND step = $2 AND undo = 0
	AND (SELECT state <> 'completed' AND ended_at IS NOT NULL AND cancelled_by <> '` + byParent + `' FROM runs WHERE id = child_id) ORDER BY item LIMIT 1)`

// childFailure is a rejection, with the response that has failed the child.
func (tx *Tx) childFailure(child Run) (workflow.Failure, error) {
	failure, err := tx.StepFailure(child.ID, child.FailedStep)
	failure.Cause = "rejected"
	return failure, err
}

// serviceMessage leaves out the status line that is stored before it.
func serviceMessage(cause outbox.Cause, httpStatus int) string {
	answers := cause.Answers()
	if len(answers) == 0 {
		return ""
	}
	message := answers[len(answers)-1]
	if httpStatus != 0 && strings.HasPrefix(message, strconv.Itoa(httpStatus)) {
		_, message, _ = strings.Cut(message, ": ")
	}
	return message
}

const sqlStoreVerdict = `UPDATE run_steps SET verdict = $4 WHERE ` + isTheStep

func (tx *Tx) storeVerdicts(r PlannedRun) error {
	run, judged := r.ID, r.Plan.Judged
	return tx.sql.ForAll(len(judged), func(i int) error {
		return tx.sql.Do(sqlStoreVerdict, run, judged[i].Step, judged[i].Item, string(judged[i].Verdict))
	})
}
