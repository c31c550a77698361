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

// StartedWithoutSettings reports whether a process's settings seem to be lost, so that it must not remove the database's rules.
// hasTargets says that they have any real target.
func StartedWithoutSettings(tx *Tx, hasTargets bool) (bool, error) {
	return outbox.StartedWithoutSettings(tx.outboxTx, hasTargets)
}

// RecordLibraryTargets is Tx.MakeReal for the start of a program on package queue. It leaves all other targets as they are.
// names are those of its effects and workflows.
func RecordLibraryTargets(tx *Tx, names []string, addresses []TargetAddress) error {
	if err := deploy.RefuseNamesOfShop(tx.outboxTx, names); err != nil {
		return err
	}
	return outbox.MakeLibraryReal(tx.outboxTx, addresses, "start")
}
