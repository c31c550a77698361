package store

import "comanda/store/internal/retain"

// The types of package retain. They are documented there.
type (
	Erasure      = retain.Erasure
	ForgetReport = retain.ForgetReport
	Horizon      = retain.Horizon
	PruneReport  = retain.PruneReport
	Pruning      = retain.Pruning
	Remnant      = retain.Remnant
	Retention    = retain.Retention
	Seal         = retain.Seal
	TaskRun      = retain.TaskRun
)

// The constants of package retain. They are documented there.
const (
	PruneGivesWay = retain.PruneGivesWay
	TaskFailed    = retain.TaskFailed
)

// ErrStillOpen is [retain.ErrStillOpen].
var ErrStillOpen = retain.ErrStillOpen
