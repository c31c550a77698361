package store

import (
	"comanda/store/deploy"
	"comanda/store/outbox"
)

// RecordDeployment is part of a start's transaction. It makes a process's workflows and schedules the current ones.
func RecordDeployment(db *DB, tx *outbox.Tx, h *outbox.Holder, s deploy.Settings) (*deploy.Deployment, error) {
	return deploy.Record(db.DB, tx, h.ID, s)
}
