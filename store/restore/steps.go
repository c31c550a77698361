package restore

import (
	"slices"
	"strconv"

	"comanda/store/outbox"
)

// What is left to do after a restore, and what was done, are lines of the operator log that name their epoch.
const (
	stepsSubject = "restore"
	argEpoch     = "epoch"

	logAccessOfBackup outbox.ActionCode = "restore.access_of_backup"
	logStepDone       outbox.ActionCode = "restore.step_done" // the detail names the step
	logStepReopened   outbox.ActionCode = "restore.step_reopened"
)

// Progress is how far a person has come after the latest restore.
type Progress struct {
	Done           []string // the steps that are ticked off
	Begun          bool     // one is, or was
	AccessOfBackup bool     // some users or tokens are as the backup had them, and may have been taken away since
	SharesGap      bool     // an earlier epoch was still open when this one began
}

// Adoption follows a restore with an epoch of its own, so one gap may have several.
const sqlFirstEpochOfGap = `SELECT coalesce(min(id), 0) FROM epochs WHERE caught_up_seq IS NOT DISTINCT FROM (SELECT caught_up_seq FROM epochs WHERE id = $1)`

// RestoreProgress reads the progress of an epoch. Steps that were done before it began count for nothing.
func (tx *Tx) RestoreProgress(epoch outbox.Epoch) (p Progress, err error) {
	lines, err := tx.ActsOf(stepsSubject, logAccessOfBackup, logStepDone, logStepReopened)
	if err != nil {
		return p, err
	}
	var first int64
	if _, err := tx.sql.Find(sqlFirstEpochOfGap, []any{epoch.Number}, &first); err != nil {
		return p, err
	}
	p.SharesGap = first < epoch.Number
	for _, line := range lines {
		of, _ := strconv.ParseInt(line.Args.Get(argEpoch), 10, 64) // a damaged line is of no epoch
		if line.Code == logAccessOfBackup && of >= first {
			p.AccessOfBackup = true
		}
		if of != epoch.Number {
			continue
		}
		switch line.Code {
		case logStepDone:
			p.Done, p.Begun = append(p.Done, line.Detail), true
		case logStepReopened:
			p.Done = slices.DeleteFunc(p.Done, func(step string) bool { return step == line.Detail })
		}
	}
	return p, nil
}

// TickRestoreStep marks a step after the latest restore as done, or as open again.
func (tx *Tx) TickRestoreStep(step string, done bool, who string) error {
	if done {
		return tx.noteInEpoch(who, logStepDone, "restore step done", step)
	}
	return tx.noteInEpoch(who, logStepReopened, "restore step reopened", step)
}

func (tx *Tx) noteInEpoch(who string, code outbox.ActionCode, action, detail string) error {
	epoch, err := tx.Epoch()
	if err != nil {
		return err
	}
	args := outbox.NewArgs(argEpoch, strconv.FormatInt(epoch.Number, 10))
	return tx.LogAct(outbox.OperatorAction{Who: who, Code: code, Action: action, Subject: stepsSubject, Detail: detail, Args: args})
}
