package runs

// This file has what a rerun that keeps what is done means for the earlier run and its descendants.

// hasKeptRerun is a key of runObjections.
const hasKeptRerun = "kept_rerun"

// keptRerun is the zero value if there is no such rerun, or if its ticket was discarded.
type keptRerun struct {
	key string
}

const sqlKeptRerun = `SELECT rerun_key FROM runs LEFT JOIN outbox ON idempotency_key = rerun_key
	WHERE runs.id = $1 AND kept_digest <> '' AND coalesce(outbox.status, '') <> 'discarded'`

// keptRerunOf returns the rerun of a run's topmost ancestor.
func (tx *Tx) keptRerunOf(r Run) (rerun keptRerun, err error) {
	_, err = tx.sql.Find(sqlKeptRerun, []any{r.root}, &rerun.key)
	return rerun, err
}

// objectionToGoingForward keeps a run with a late pivot from sending the same steps as its rerun.
func (tx *Tx) objectionToGoingForward(r Run) (string, error) {
	rerun, err := tx.keptRerunOf(r)
	if err != nil {
		return "", err
	}
	if rerun.key != "" {
		return hasKeptRerun, nil
	}
	return "", nil
}
