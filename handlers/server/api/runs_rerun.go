package api

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/handlers/acts/runview"
	"comanda/handlers/server/problem"
)

// rerun is POST /api/runs/rerun.
func (s *Service) rerun(c echo.Context) error {
	a := runview.Rerun{Zone: time.UTC, Who: who(c)}
	into := map[string]any{"id": &a.ID, "ignore_later_runs": &a.IgnoreLaterRuns, "preview": new(bool), "previewed": &a.Previewed}
	keepsDone := true
	into["keep_done"] = &keepsDone
	maps.Copy(into, filterFields(&a.Filter))
	preview, err := s.readFields(c, slices.Sorted(maps.Keys(into)), into)
	if err != nil {
		return err
	}
	if preview != (a.Previewed == "") {
		return problem.BadRequest(`give "preview": true first, and then the token of that preview as "previewed" in its place`)
	}
	a.RepeatDone = !keepsDone
	report, err := a.Do(c.Request().Context(), s.DB)
	if errors.Is(err, runview.ErrNotAsPreviewed) {
		return refusalProblem("changed", err.Error())
	}
	return ok(c, report, actProblem(err))
}
