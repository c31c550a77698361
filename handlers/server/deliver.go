package server

import (
	"net/http"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access/signature"
	"comanda/handlers/server/httpjson"
	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/triage"
	"comanda/schema/book"
)

// Received is the answer to a delivery of a shop's system: it is on disk, and decided after this.
type Received struct {
	Status string `json:"status"` // received, or duplicate when the same came before
}

const statusReceived = "received"

// postDelivery is POST /webhooks/NAME/orders of a source with a mapping, and POST /webhooks/NAME of one with tickets. A wrong
// signature and a body over 1 MiB are refused, and nothing else: several vendors switch a subscription off after a few refusals.
func (s *Server) postDelivery(g *intake) echo.HandlerFunc {
	return func(c echo.Context) error {
		leave, err := g.enter(s.opt.Now())
		if err != nil {
			return err
		}
		defer leave()
		return s.takeDelivery(c, g)
	}
}

func (s *Server) takeDelivery(c echo.Context, g *intake) error {
	r := c.Request()
	from := g.arrival(r.Header, s.doubt(r.Context(), g))
	c.Set(keyArrival, from)
	body, tooLarge, err := httpjson.ReadBody(r)
	switch {
	case err != nil:
		return err
	case tooLarge:
		err := httpjson.Check(http.Header{echo.HeaderContentType: {"application/json"}}, true)
		s.keepRefused(err, g, r.Header, body)
		return err
	}
	if g.source.Signed.Ping(signature.Request{Header: r.Header, Query: r.URL.Query(), Body: body}) {
		return s.received(c, true)
	}
	from, err = s.admit(c, g, body, from)
	if err != nil {
		s.keepRefused(err, g, r.Header, body)
		return err
	}
	if from.Hold == book.Token {
		r.Header.Set(inbox.HoldHeader, string(book.Token))
	}
	fresh, err := s.inbox.Keep(r.Context(), g.source, r.Header, body)
	if err != nil {
		return err
	}
	return s.received(c, fresh)
}

func (s *Server) received(c echo.Context, fresh bool) error {
	a := Received{Status: statusReceived}
	if !fresh {
		a.Status = triage.StatusDuplicate
	}
	c.Set(keyAnswer, triage.Answer{Status: a.Status})
	return httpjson.Write(c, http.StatusOK, a)
}
