package store

import (
	"comanda/store/internal/deploy"
	"comanda/store/internal/outbox"
)

// The types of package deploy. They are documented there.
type (
	Deployment     = deploy.Deployment
	SharedSettings = deploy.Settings
)

// RecordDeployment is part of a start's transaction. It makes a process's workflows and schedules the current ones.
func RecordDeployment(db *DB, tx *Tx, h *Holder, s SharedSettings) (*Deployment, error) {
	return deploy.Record(db.outboxDB, tx.outboxTx, h.ID, s)
}

// RecordLibraryTargets is Tx.MakeReal for the start of a program on package queue. It leaves all other targets as they are.
func RecordLibraryTargets(tx *Tx, addresses []TargetAddress) error {
	return outbox.MakeLibraryReal(tx.outboxTx, addresses, "start")
}
