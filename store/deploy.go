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
// names are those of its effects and workflows.
func RecordLibraryTargets(tx *Tx, names []string, addresses []TargetAddress) error {
	if err := deploy.RefuseNamesOfShop(tx.outboxTx, names); err != nil {
		return err
	}
	return outbox.MakeLibraryReal(tx.outboxTx, addresses, "start")
}
