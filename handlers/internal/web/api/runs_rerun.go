package api

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/handlers/internal/tickets/runview"
	"comanda/handlers/internal/web/problem"
)

// rerun is POST /api/runs/rerun.
func (s *Service) rerun(c echo.Context) error {
	a := runview.Rerun{Zone: time.UTC, Who: who(c)}
	into := map[string]any{
		"id":           &a.ID,
		"state":        (*runview.FilterValue)(&a.State),
		"workflow":     (*runview.FilterValue)(&a.Workflow),
		"aggregate_id": (*runview.FilterValue)(&a.AggregateID),
		"since":        (*runview.FilterValue)(&a.Since),
		"until":        (*runview.FilterValue)(&a.Until),
		"preview":      new(bool),
		"previewed":    &a.Previewed,
	}
	preview, err := s.readFields(c, slices.Sorted(maps.Keys(into)), into)
	if err != nil {
		return err
	}
	if preview != (a.Previewed == "") {
		return problem.BadRequest(`give "preview": true first, and then the token of that preview as "previewed" in its place`)
	}
	if !isText(a.Workflow) || !isText(a.AggregateID) {
		return problem.BadRequest("workflow and aggregate_id must be text in UTF-8")
	}
	report, err := a.Do(c.Request().Context(), s.DB)
	if errors.Is(err, runview.ErrNotAsPreviewed) {
		return refusalProblem("changed", err.Error())
	}
	return ok(c, report, actProblem(err))
}
