package diff

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// Refresh counts the unfinished runs by what `comanda runs refresh --workflow` would do with them after the deploy.
type Refresh struct {
	Unfinished int       `json:"unfinished"`
	Fit        int       `json:"fit"`
	Current    int       `json:"current"`   // they have the new definition already
	Overtaken  int       `json:"overtaken"` // they fit, and are left out since their aggregates have later runs
	Misfits    []Misfits `json:"misfits"`
}

// Misfits are the runs that stay as they are for one reason.
type Misfits struct {
	workflow.Misfit
	Reason  string `json:"reason"` // the same in English
	Runs    int    `json:"runs"`
	Example int64  `json:"example_run"`
}

const (
	runsInPage = 1000 // of one read
	readers    = 2    // as many as a command has connections
)

func unfinishedRuns(ctx context.Context, database *outbox.DB, name string) (all []int64, err error) {
	for _, state := range []workflow.State{workflow.Running, workflow.RollingBack} {
		for after, isFull := int64(math.MinInt64), true; isFull; {
			var page []int64
			err := database.View(ctx, func(tx *outbox.Tx) (err error) {
				page, err = runs.In(tx).RunIDs(name, state, after, runsInPage)
				return err
			})
			if err != nil {
				return nil, err
			}
			all, isFull = append(all, page...), len(page) == runsInPage
			if isFull {
				after = page[len(page)-1]
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all), nil // a run may have begun its rollback in between
}

func (r *Refresh) count(ctx context.Context, database *outbox.DB, after *workflow.Workflow, deployed []workflow.Definition) error {
	ids, err := unfinishedRuns(ctx, database, after.Definition().Name)
	if err != nil {
		return err
	}
	pages := slices.Collect(slices.Chunk(ids, runsInPage))
	fits := make([][]runs.RunFit, len(pages))
	var failures [readers]error
	var reading sync.WaitGroup
	for reader := range readers {
		reading.Go(func() {
			check := runs.NewRefreshCheck(after, catalogOf(deployed))
			for i := reader; i < len(pages) && failures[reader] == nil; i += readers {
				failures[reader] = database.View(ctx, func(tx *outbox.Tx) (err error) {
					fits[i], err = check.Runs(runs.In(tx), pages[i])
					return err
				})
			}
		})
	}
	reading.Wait()
	for _, page := range fits {
		for _, fit := range page {
			r.add(fit)
		}
	}
	slices.SortStableFunc(r.Misfits, func(a, b Misfits) int { return b.Runs - a.Runs })
	return errors.Join(failures[:]...)
}

func (r *Refresh) add(fit runs.RunFit) {
	r.Unfinished++
	switch {
	case fit.IsCurrent:
		r.Current++
	case fit.IsOvertaken: // a refresh by filter does not ask whether it fits
		r.Overtaken++
	case fit.Misfit != nil:
		i := slices.IndexFunc(r.Misfits, func(m Misfits) bool { return m.Misfit == *fit.Misfit })
		if i < 0 {
			i = len(r.Misfits)
			r.Misfits = append(r.Misfits, Misfits{Misfit: *fit.Misfit, Reason: fit.Misfit.String(), Example: fit.ID})
		}
		r.Misfits[i].Runs++
	default:
		r.Fit++
	}
}
