package api

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/labstack/echo/v4"

	"comanda/handlers/acts"
	"comanda/handlers/server/problem"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// listSources is GET /api/sources: every source that the file knows.
func (s *Service) listSources(c echo.Context) error {
	var rows []acts.Source
	err := s.DB.View(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		rows, err = acts.AllSources(tx, s.Inbox.Names(), s.Inbox.TicketSourceNames())
		return err
	})
	return ok(c, map[string]any{"items": rows, "next": nil}, err)
}

// listDeliveries is GET /api/deliveries, newest first, with ?source= and ?state=.
func (s *Service) listDeliveries(c echo.Context) error {
	l, err := readList(c, "source", "state")
	if err != nil {
		return err
	}
	source, state := l.values.Get("source"), l.values.Get("state")
	if state != "" && !slices.Contains(shop.DeliveryStates(), state) {
		return problem.BadRequest(fmt.Sprintf("state must be one of %v", shop.DeliveryStates()))
	}
	before, err := l.before("deliveries")
	if err != nil {
		return err
	}
	p, err := readPage(c.Request().Context(), s.DB, l, "deliveries", func(d shop.Delivery) string { return number(d.ID) },
		func(tx *outbox.Tx, limit int) ([]shop.Delivery, error) {
			return shop.In(tx).Deliveries(source, state, before, limit)
		})
	return ok(c, p, err)
}

// deliveryStory is a delivery with its body, its look-up and its order. Missing parts are null.
type deliveryStory struct {
	shop.Delivery
	Headers shop.JSON  `json:"headers"`
	Body    *shop.Text `json:"body"`
	Asked   *shop.Text `json:"asked"`
	Sale    *shop.Sale `json:"sale"`
}

// getDelivery is GET /api/deliveries/{id}.
func (s *Service) getDelivery(c echo.Context) error {
	id, err := strconv.ParseInt(pathID(c), 10, 64)
	if err != nil {
		return problem.NotFound("a message's id is a whole number")
	}
	var d deliveryStory
	err = s.DB.View(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		d = deliveryStory{}
		if d.Delivery, err = shop.In(tx).Delivery(id); err != nil {
			return err
		}
		sale, found, err := shop.In(tx).Sale(d.OrderID)
		if found {
			d.Sale = &sale
		}
		return err
	})
	if errors.Is(err, outbox.ErrNotFound) {
		return problem.NotFound("there is no message with this id")
	}
	d.Headers = d.Delivery.Headers
	if !d.Dropped {
		d.Body = &d.Delivery.Body
	}
	if d.Delivery.Asked != nil {
		d.Asked = &d.Delivery.Asked
	}
	return ok(c, d, err)
}

// retryDelivery is POST /api/deliveries/{id}/retry: it answers the delivery as it stands then, or 409.
func (s *Service) retryDelivery(c echo.Context) error {
	id, err := strconv.ParseInt(pathID(c), 10, 64)
	if err != nil {
		return problem.NotFound("a message's id is a whole number")
	}
	act, _, err := s.readDeliveryAct(c, "reason")
	if err != nil {
		return err
	}
	act.IDs = []int64{id}
	r, err := act.Carry(c.Request().Context(), s.DB)
	switch {
	case err != nil:
		return actProblem(err)
	case len(r.Refused) > 0:
		return refusalProblem(r.Refused[0].State, r.Refused[0].Why)
	}
	s.Inbox.Wake()
	return s.getDelivery(c)
}

// retryDeliveries is POST /api/deliveries/retry {"ids":[…]}: over exactly these, each of which may be refused for
// itself; with "preview":true or ?preview=1 it only tells what it would do.
func (s *Service) retryDeliveries(c echo.Context) error {
	return s.actOnDeliveries(c, acts.DeliveryAction{})
}

// closeDeliveries is POST /api/deliveries/close, with the same body.
func (s *Service) closeDeliveries(c echo.Context) error {
	return s.actOnDeliveries(c, acts.DeliveryAction{Close: true})
}

func (s *Service) actOnDeliveries(c echo.Context, kind acts.DeliveryAction) error {
	act, preview, err := s.readDeliveryAct(c, "ids", "reason", "preview")
	if err != nil {
		return err
	}
	act.Close = kind.Close
	if preview {
		r, err := act.Preview(c.Request().Context(), s.DB)
		return ok(c, r, actProblem(err))
	}
	r, err := act.Carry(c.Request().Context(), s.DB)
	if err == nil {
		s.Inbox.Wake()
	}
	return ok(c, r, actProblem(err))
}

func (s *Service) readDeliveryAct(c echo.Context, known ...string) (act acts.DeliveryAction, preview bool, err error) {
	act = acts.DeliveryAction{Who: who(c), Sources: s.Inbox.Names()}
	preview, err = s.readFields(c, known, map[string]any{"ids": &act.IDs, "reason": &act.Reason, "preview": new(bool)})
	return act, preview, err
}
