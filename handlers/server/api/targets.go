package api

import (
	"errors"

	"github.com/labstack/echo/v4"

	"comanda/handlers/acts"
	"comanda/handlers/server/problem"
	"comanda/store/outbox"
)

// listTargets is GET /api/targets: every target of this program and its file with its state.
func (s *Service) listTargets(c echo.Context) error {
	var rows []acts.Target
	err := s.DB.View(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		rows, err = acts.Targets(tx, s.TargetNames)
		return err
	})
	return ok(c, map[string]any{"items": rows, "next": nil}, err)
}

// pauseTarget is POST /api/targets/{name}/pause: nothing is sent there until it is resumed.
func (s *Service) pauseTarget(c echo.Context) error { return s.setTarget(c, true) }

// resumeTarget is POST /api/targets/{name}/resume.
func (s *Service) resumeTarget(c echo.Context) error { return s.setTarget(c, false) }

func (s *Service) setTarget(c echo.Context, pause bool) error {
	name := pathID(c)
	fields, err := s.readOptional(c, []string{"reason"})
	if err != nil {
		return err
	}
	reason, isText := fields["reason"].(string)
	if _, given := fields["reason"]; given && !isText {
		return problem.BadRequest(`"reason" must be a string`)
	}
	if err := acts.CheckReason(reason); err != nil {
		return actProblem(err)
	}
	var t acts.Target
	err = s.DB.Update(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		if _, err = acts.FindTarget(tx, s.TargetNames, name); err != nil {
			return err
		}
		if pause {
			err = tx.PauseTarget(name, who(c), reason)
		} else {
			err = tx.ResumeTarget(name, who(c))
		}
		if err != nil {
			return err
		}
		t, err = acts.FindTarget(tx, s.TargetNames, name)
		return err
	})
	if errors.Is(err, outbox.ErrNotFound) {
		return problem.NotFound(err.Error())
	}
	return ok(c, t, err)
}
