package handlers

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"

	"github.com/labstack/echo/v4"

	"comanda/handlers/order"
	"comanda/handlers/triage"
	"comanda/store"
)

// A body is read up to maxBody. A larger one is discarded up to dropBody, so that a sender that writes before it reads
// sees the 413.
const (
	maxBody  = 1 << 20
	dropBody = 4 << 20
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

// takeOrder checks the signature before it parses the body.
func (s *Server) takeOrder(c echo.Context, g *intake) error {
	r := c.Request()
	from := g.arrival(r.Header, s.doubt(r.Context(), g))
	from.Unsigned = g.isOpen() && !s.byToken(g, r)
	c.Set(keyArrival, from)
	body, tooLarge, err := readBody(r)
	if err == nil && !tooLarge {
		err = s.verify(c, g, body, from)
	}
	if err == nil {
		err = fits(r.Header, tooLarge)
	}
	var a triage.Answer
	if err == nil {
		from.Hold, err = s.holdOf(c, g)
	}
	if err == nil {
		a, err = s.triageInTurn(r.Context(), from, body)
	}
	if errors.Is(err, triage.ErrUnsigned) {
		err = refusalOfSetUpShop(r)
	}
	if err != nil {
		s.keepRefused(err, g, r.Header, body)
		return err
	}
	if a.Status == triage.StatusDuplicate {
		s.copies.note(a.EventID)
	}
	c.Set(keyAnswer, a)
	return writeJSON(c, http.StatusOK, a)
}

func (s *Server) triageInTurn(ctx context.Context, from triage.Arrival, body []byte) (triage.Answer, error) {
	leave, err := s.turns.take(ctx, len(body))
	if err != nil {
		return triage.Answer{}, err
	}
	defer leave()
	a, err := s.director.Triage(ctx, from, body)
	return a, triageProblem(err)
}

// triageProblem gives the director's own errors their status. Other errors pass unchanged.
func triageProblem(err error) error {
	if bad, is := errors.AsType[*order.Problem](err); is {
		status := http.StatusBadRequest
		if bad.Type == "invalid-order" {
			status = http.StatusUnprocessableEntity
		}
		return &Problem{Status: status, Name: bad.Type, Detail: bad.Detail, Faults: bad.Faults}
	}
	if _, is := errors.AsType[triage.EventReusedError](err); is {
		return &Problem{Status: http.StatusUnprocessableEntity, Name: "event-id-reused",
			Detail: "this event_id was accepted before with another order; an event_id names one order for ever"}
	}
	switch {
	case errors.Is(err, triage.ErrNoCreditAnswer):
		return notNow("credit", 5, "the credit check gave no answer; nothing was kept", err)
	case errors.Is(err, triage.ErrDecisionGone):
		return notNow("busy", 1, "the standing decision is gone; nothing was kept", nil)
	}
	return err
}

// keepRefused takes down a body that the sender should not have sent, with the names by which its order is recognised when
// it comes again. It waits for nothing.
func (s *Server) keepRefused(err error, g *intake, h http.Header, body []byte) {
	p := problemOf(err)
	if p.Status < 400 || p.Status >= 500 || errors.Is(err, errCutShort) {
		return
	}
	r := store.Refused{Problem: p.Name, Detail: p.Detail, Body: body}
	if len(body) > maxBody { // only its beginning was read
		r.Size, _ = strconv.Atoi(h.Get("Content-Length"))
	}
	if g.source != nil {
		r.Source, r.Digest = g.source.Name, g.source.Digest(h, body)
	} else {
		digest := sha256.Sum256(body)
		r.Digest = digest[:]
		if p.Name == problemUnsigned { // a stranger's body gets little work
			body = body[:min(len(body), store.RefusedBytes)]
		}
		r.EventID, r.OrderID = guessIDs(body, g.ids)
	}
	s.refused.offer(r)
}

// errCutShort says that the body did not arrive whole. Its sender knows, and will send it again.
var errCutShort = errors.New("the body was cut short")

// readJSON reads a request's body, which must be unencoded application/json of at most maxBody. With an error it returns
// the bytes read so far.
func readJSON(r *http.Request) ([]byte, error) {
	body, tooLarge, err := readBody(r)
	if err == nil {
		err = fits(r.Header, tooLarge)
	}
	return body, err
}

// readBody reads up to maxBody of a request's body, and says whether that is not all of it.
func readBody(r *http.Request) (body []byte, tooLarge bool, err error) {
	body, err = io.ReadAll(io.LimitReader(r.Body, maxBody+1))
	tooLarge = len(body) > maxBody
	if err == nil && tooLarge {
		_, err = io.CopyN(io.Discard, r.Body, dropBody-int64(len(body)))
		if errors.Is(err, io.EOF) {
			err = nil
		}
	}
	var refused *Problem
	switch {
	case errors.As(err, &refused): // by boundBodies
		return body, tooLarge, refused
	case err != nil:
		return body, tooLarge, &Problem{Status: http.StatusBadRequest, Name: "bad-json", Detail: "the body did not arrive whole",
			cause: fmt.Errorf("%w: %w", errCutShort, err)}
	}
	return body, tooLarge, nil
}

// fits refuses a body that is not application/json as it is, or too large.
func fits(h http.Header, tooLarge bool) error {
	switch {
	case !isJSON(h):
		return &Problem{Status: http.StatusUnsupportedMediaType, Name: "not-json",
			Detail: "the Content-Type must be application/json"}
	case isEncoded(h):
		return &Problem{Status: http.StatusUnsupportedMediaType, Name: "not-json",
			Detail: "the body must be sent as it is, without a Content-Encoding"}
	case tooLarge:
		return &Problem{Status: http.StatusRequestEntityTooLarge, Name: "too-large",
			Detail: fmt.Sprintf("the body must be at most %d bytes", maxBody)}
	}
	return nil
}

// isJSON wants application/json itself; parameters, well formed or not, say nothing about the bytes.
func isJSON(h http.Header) bool {
	kind, _, err := mime.ParseMediaType(h.Get(echo.HeaderContentType))
	return kind == "application/json" && (err == nil || errors.Is(err, mime.ErrInvalidMediaParameter))
}

func isEncoded(h http.Header) bool {
	for _, v := range h.Values(echo.HeaderContentEncoding) {
		for coding := range strings.SplitSeq(v, ",") {
			if coding = strings.TrimSpace(coding); coding != "" && !strings.EqualFold(coding, "identity") {
				return true
			}
		}
	}
	return false
}
