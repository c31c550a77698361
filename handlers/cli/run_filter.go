package cli

import (
	"comanda/handlers/acts/runview"
	"comanda/schema/workflow"
)

// runFilterFlags choose runs for every command that lists them or acts on them. T is runview.FilterValue for an act, which
// refuses an empty value.
type runFilterFlags[T ~string] struct {
	Workflow  T    `env:"-" placeholder:"NAME" help:"Take only the runs of this workflow."`
	State     T    `env:"-" placeholder:"STATE" help:"Take only the runs in this state: running, rolling_back, completed, failed, rolled_back or cancelled."`
	Aggregate T    `env:"-" placeholder:"ID" help:"Take only the runs with this aggregate_id."`
	Waiting   bool `env:"-" help:"Take only the runs that need attention."`
	Step      T    `env:"-" placeholder:"NAME" help:"Take only the runs that stand at this step or its undo, or have failed there."`
	Cause     T    `env:"-" placeholder:"CAUSE" help:"Take only the runs with this cause, such as rejected, in_doubt, offline or signal. 'comanda runs list' shows each run's."`
	Status    T    `env:"-" placeholder:"CODE" help:"Take only the runs that have failed, or need attention, after this HTTP status, such as 400."`

	Since runview.FilterValue `env:"-" placeholder:"TIME" help:"Take only runs that started since then: an age such as 2h or 7d, or a time such as 2030-01-31T09:00, in UTC unless it has a zone."`
	Until runview.FilterValue `env:"-" placeholder:"TIME" help:"Take only runs that started before then."`
}

func (f runFilterFlags[T]) filter() runview.Filter {
	return runview.Filter{
		Workflow:    string(f.Workflow),
		State:       workflow.State(f.State),
		AggregateID: string(f.Aggregate),
		Waiting:     f.Waiting,
		Step:        string(f.Step),
		Cause:       string(f.Cause),
		Status:      string(f.Status),
		Period:      runview.Period{Since: string(f.Since), Until: string(f.Until)},
	}
}

type actFilterFlags = runFilterFlags[runview.FilterValue]
