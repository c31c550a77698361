package api

import (
	"encoding/json"

	"github.com/labstack/echo/v4"

	"comanda/handlers/server/httpjson"
	"comanda/handlers/server/problem"
	"comanda/store/runs"
)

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
