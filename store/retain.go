package store

import "comanda/store/internal/retain"

// The types of package retain. They are documented there.
type (
	ForgetReport = retain.ForgetReport
	Horizon      = retain.Horizon
	PruneReport  = retain.PruneReport
	Pruning      = retain.Pruning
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
