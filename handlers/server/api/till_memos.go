package api

import (
	"github.com/labstack/echo/v4"

	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
)

// postVoid is POST /api/till/voids.
func (s *Service) postVoid(c echo.Context) error {
	var v till.VoidNotice
	preview, err := readTillAct(c, &v, &v.Request)
	if err != nil {
		return err
	}
	return s.book(c, preview, func(tx *outbox.Tx) (journal.Outcome, error) { return journal.In(tx).BookVoid(v, preview) })
}

// postCorrection is POST /api/till/corrections.
func (s *Service) postCorrection(c echo.Context) error {
	var asked till.CashCorrection
	preview, err := readTillAct(c, &asked, &asked.Request)
	if err != nil {
		return err
	}
	return s.book(c, preview, func(tx *outbox.Tx) (journal.Outcome, error) { return journal.In(tx).CorrectCash(asked, preview) })
}
