package server

import (
	"context"
	"crypto/sha256"
	"errors"
	"net/http"
	"strconv"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/server/httpjson"
	"comanda/handlers/server/problem"
	"comanda/handlers/shop/triage"
	"comanda/handlers/text/textfile"
	"comanda/store/shop"
)

// postOrder is POST /webhooks/orders, and the same for a sender with a path of its own.
func (s *Server) postOrder(g *intake) echo.HandlerFunc {
	return func(c echo.Context) error {
		leave, err := g.enter(s.opt.Now())
		if err != nil {
			return err
		}
		defer leave()
		return s.takeOrder(c, g)
	}
}

// refuseOrder is POST /webhooks/orders under Options.NoOrders. It keeps no refused body, which would ask for an operator.
func refuseOrder(echo.Context) error {
	return &problem.Problem{Status: http.StatusForbidden, Name: access.Forbidden, Detail: "this address is closed: the server runs with --no-orders"}
}

// takeOrder checks the signature before it parses the body.
func (s *Server) takeOrder(c echo.Context, g *intake) error {
	r := c.Request()
	from := g.arrival(r.Header, s.doubt(r.Context(), g))
	c.Set(keyArrival, from)
	body, tooLarge, err := httpjson.ReadBody(r)
	if err == nil && !tooLarge {
		from, err = s.admit(c, g, body, from)
	}
	if err == nil {
		err = httpjson.Check(r.Header, tooLarge)
	}
	var a triage.Answer
	if err == nil {
		// Only a byte order mark counts. A declared charset would give other ids than the stored events of that sender have.
		a, err = s.triageInTurn(r.Context(), from, textfile.Decode(body))
	}
	if errors.Is(err, triage.ErrUnsigned) {
		err = g.refusalOfSetUpShop(r)
	}
	if err != nil {
		s.keepRefused(err, g, r.Header, body)
		return err
	}
	if a.Status == triage.StatusDuplicate {
		s.copies.note(a.EventID)
	}
	c.Set(keyAnswer, a)
	return httpjson.Write(c, http.StatusOK, a)
}

func (s *Server) triageInTurn(ctx context.Context, from triage.Arrival, body []byte) (triage.Answer, error) {
	leave, err := s.turns.take(ctx, len(body))
	if err != nil {
		return triage.Answer{}, err
	}
	defer leave()
	a, err := s.director.Triage(ctx, from, body)
	return a, problem.OfTriage(err)
}

// keepRefused takes down a body that the sender should not have sent, with the names by which its order is recognised when
// it comes again. It waits for nothing.
func (s *Server) keepRefused(err error, g *intake, h http.Header, body []byte) {
	p := problem.Of(err)
	if p.Status < 400 || p.Status >= 500 || errors.Is(err, httpjson.ErrCutShort) {
		return
	}
	r := shop.Refused{Problem: p.Name, Detail: p.Detail, Body: body}
	if len(body) > httpjson.MaxBody { // only its beginning was read
		r.Size, _ = strconv.Atoi(h.Get("Content-Length"))
	}
	if g.source != nil {
		r.Source, r.Digest = g.source.Name, g.source.Digest(h, body)
		r.OrderID = g.ids.Kept(idAt(body, g.source.OrderIDPath()))
	} else {
		digest := sha256.Sum256(body)
		r.Digest = digest[:]
		if p.Name == problem.Unsigned { // a stranger's body gets little work
			body = body[:min(len(body), shop.RefusedBytes)]
		}
		r.EventID, r.OrderID = guessIDs(body, g.ids)
	}
	s.refused.offer(r)
}
