package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/handlers/acts/runview"
	"comanda/handlers/server/httpjson"
	"comanda/handlers/server/problem"
	"comanda/store/outbox"
	"comanda/store/runs"
)

const longestWait = time.Minute

// awaitRun holds a request with wait=30s until its run has ended or needs an operator, or until its step has ended, if it names
// one. A longer wait than longestWait is cut.
func (s *Service) awaitRun(c echo.Context, key, step string) error {
	wrong := problem.BadRequest("wait must be a time such as 30s")
	wait, err := time.ParseDuration(c.QueryParam("wait"))
	if err != nil {
		return wrong
	}
	if wait < 0 {
		return wrong
	}
	wait = min(wait, longestWait)
	conn := http.NewResponseController(c.Response())
	respondBy := time.Now().Add(wait + time.Minute)
	_ = conn.SetReadDeadline(respondBy) // a server without deadlines has none to move
	_ = conn.SetWriteDeadline(respondBy)

	ctx, cancel := context.WithTimeout(c.Request().Context(), wait)
	defer cancel()
	if err := s.Waiters.AwaitStep(ctx, s.DB, key, step); err != nil {
		return problem.NotNow("busy", 1, err.Error(), nil)
	}
	return nil
}

// checkAwaitedStep refuses a step that the run does not have. It follows the wait, since the start ticket may come during that.
func checkAwaitedStep(tx *outbox.Tx, found runview.Found, step string) error {
	if step == "" {
		return nil
	}
	names, err := found.StepNames(tx)
	if err != nil {
		return err
	}
	if len(names) == 0 || slices.Contains(names, step) {
		return nil
	}
	return problem.BadRequest(fmt.Sprintf("the run has no step %.50q: its steps are %s", step, strings.Join(names, ", ")))
}

// signalRun is POST /api/runs/{id}/signal.
func (s *Service) signalRun(c echo.Context) error {
	body, err := httpjson.Read(c.Request())
	if err != nil {
		return err
	}
	fields, err := readObject(body, "signal", "data")
	if err != nil {
		return err
	}
	var asked struct {
		Signal string
		Data   json.RawMessage
	}
	wrong := problem.BadRequest(`give the name of the "signal", and if you like its "data" as a JSON value; no other field and no query`)
	if err := json.Unmarshal(body, &asked); err != nil {
		return wrong
	}
	delete(fields, "signal")
	delete(fields, "data")
	if asked.Signal == "" || len(fields) > 0 || c.QueryString() != "" {
		return wrong
	}
	return s.carryOnRun(c, runs.RunAction{Do: runs.RunSignal, Signal: asked.Signal, Result: string(asked.Data)})
}
