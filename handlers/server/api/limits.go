package api

import (
	"errors"
	"fmt"
	"strings"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/acts/runview"
	"comanda/handlers/server/problem"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
	"comanda/store/shop"
)

// limitsOf is nil unless the visitor is limited.
func limitsOf(c echo.Context) *login.Limits { return access.VisitorOf(c).Limits }

// asRefusal turns runview.ErrOverLimits into a 403, and returns any other error as it is.
func asRefusal(c echo.Context, err error) error {
	if errors.Is(err, runview.ErrOverLimits) {
		return access.VisitorOf(c).OverLimits()
	}
	return err
}

// checkTicketLimits refuses a ticket that a limited visitor may not add. It comes before any look at the ticket's key, since a
// repeat is answered with the stored ticket.
func (s *Service) checkTicketLimits(c echo.Context, t outbox.NewTicket) error {
	limits := limitsOf(c)
	if limits != nil && strings.HasPrefix(t.Key, "comanda.") { // such as that of an operator's signal
		return problem.BadRequest(`a limited login can't use a key that begins with "comanda."`)
	}
	if limits.AllowsTicket(t.EffectType) {
		return nil
	}
	if !form.GoesToRun(t.EffectType) {
		return access.VisitorOf(c).OverLimits()
	}
	runKey, signal, err := runs.SignalTarget(t.EffectType, t.Payload)
	if err != nil {
		return problem.BadRequest(err.Error())
	}
	if signal == "" {
		return s.checkCancelLimits(c, limits, runKey)
	}
	if !limits.AllowsSignal(signal) {
		return access.VisitorOf(c).OverLimits()
	}
	return s.checkKeyLimits(c, runKey)
}

// checkKeyLimits refuses the key of a run that a limited visitor may not read. A key without a run passes, since a signal or a
// wait may come before the start.
func (s *Service) checkKeyLimits(c echo.Context, runKey string) error {
	limits := limitsOf(c)
	if limits == nil {
		return nil
	}
	return s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error {
		start, exists, err := shop.Operator(tx).KeyHolder(runKey)
		if err != nil {
			return err
		}
		if !exists || limits.AllowsTicket(start.EffectType) { // which spares most calls the reading of the run
			return nil
		}
		found, err := runview.FindByKey(tx, runKey)
		if err != nil {
			return err
		}
		_, err = found.Within(tx, limits)
		return asRefusal(c, err)
	})
}

// keyTaken refuses a ticket whose key another one has. A limited visitor learns nothing else of a ticket of another type.
func keyTaken(c echo.Context, asked outbox.NewTicket, holder outbox.Ticket, verb string) error {
	if limitsOf(c) != nil && holder.EffectType != asked.EffectType {
		return problem.BadRequest("a ticket of another type " + verb + " this key: a new ticket needs a key of its own")
	}
	why := fmt.Sprintf("ticket %d %s this key and other content: a new ticket needs a key of its own", holder.ID, verb)
	return refusalProblem(holder.Status, why)
}

func (s *Service) checkCancelLimits(c echo.Context, limits *login.Limits, runKey string) error {
	return s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error {
		found, err := runview.FindRecipient(tx, runKey)
		if err != nil {
			return err
		}
		if !found.MayCancel(limits) {
			return access.VisitorOf(c).OverLimits()
		}
		return nil
	})
}
