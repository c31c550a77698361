package diff

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/outbox"
)

// Failure is an expression that fails on real runs.
type Failure struct {
	Workflow string `json:"workflow"`
	Finding
}

// FailuresAfterUpgrade replays the workflows that an earlier release has stored, whose expressions took more absent members for null. It
// takes the definitions of opt, and for other workflows the stored ones.
func FailuresAfterUpgrade(ctx context.Context, database *outbox.DB, opt Options) ([]Failure, error) {
	before, err := readStored(ctx, database, opt.IsLibrary)
	if err != nil {
		return nil, err
	}
	all := []Failure{}
	for _, name := range slices.Sorted(maps.Keys(before.definitions)) {
		old := before.definitions[name]
		if old.Members == workflow.NeedsReadMembers {
			continue
		}
		after, isDeployed := catalogOf(opt.Workflows)[name]
		if !isDeployed {
			after = old.InZone(cmp.Or(old.Zone, "UTC"))
			after.Members = workflow.NeedsReadMembers
		}
		both, err := compile(old, after)
		if err != nil {
			return nil, err
		}
		var replay Replay
		if err := replay.play(ctx, database, both, opt); err != nil {
			return nil, fmt.Errorf("replay the runs of %s: %w", name, err)
		}
		for _, f := range replay.Errors() {
			all = append(all, Failure{Workflow: name, Finding: f})
		}
	}
	return all, nil
}
