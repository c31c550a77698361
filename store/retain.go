package store

import (
	"comanda/store/internal/prune"
	"comanda/store/internal/retain"
)

// The types of the packages prune and retain. They are documented there.
type (
	Erasure      = retain.Erasure
	ForgetReport = retain.ForgetReport
	ForgetMatch  = retain.Match
	Horizon      = prune.Horizon
	PruneReport  = prune.PruneReport
	Pruning      = retain.Pruning
	Remnant      = retain.Remnant
	Retention    = prune.Retention
	Seal         = retain.Seal
	TaskRun      = retain.TaskRun
)

// The constants of the packages prune and retain. They are documented there.
const (
	PruneGivesWay = prune.GivesWay
	TaskFailed    = retain.TaskFailed
)

// ErrStillOpen is [retain.ErrStillOpen].
var ErrStillOpen = retain.ErrStillOpen
