package server

import (
	"errors"
	"net/http"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/access/signature"
	"comanda/handlers/server/problem"
	"comanda/handlers/shop/triage"
	"comanda/schema/book"
)

// The causes of a refusal, for the log.
var (
	errNoToken  = errors.New("it has no token of the role send, and its request would need a login")
	errNoSecret = errors.New("it has no token of the role send, and this shop is set up and has no --webhook-secret-file")
)

// admit decides whether an order is taken, and returns its arrival with Hold and Unsigned set. An order needs a signature or
// a token of the role send, unless its address has no secret and its request needs no login. Options.Insecure waives that
// login at /webhooks/orders, and the real refunds of such an order wait.
func (s *Server) admit(c echo.Context, g *intake, body []byte, from triage.Arrival) (triage.Arrival, error) {
	token, err := s.gate.SendToken(c)
	if err != nil {
		return from, err
	}
	if token.HoldsRefunds {
		from.Hold = book.Token
	}
	r := c.Request()
	from.Unsigned = g.isOpen() && !token.Sends
	atWebhookAddr := c.Echo() == s.webhooks // a tunnel or a proxy ends there
	switch {
	case token.Sends && g.takesTokens():
		return from, nil
	case g.sender.asksForSignature():
		return from, s.verify(r, g, body, from)
	case g.isOpen() && s.opt.NoUnsigned:
		return from, g.refusalOfSetUpShop(r)
	case !atWebhookAddr && s.gate.NeedsNoLogin(r):
		return from, nil
	case g.isOpen() && s.opt.Insecure:
		from.Hold = book.Unsigned
		return from, nil
	}
	return from, g.unsigned(errNoToken)
}

// takesTokens is false for a source of comanda.toml that signs: only its vendor may speak for it.
func (g *intake) takesTokens() bool { return g.sender.Signed == nil || g.sender.Signed.Open() }

// verify refuses a request that the sender has not signed. An untrusted clock calls no signature too old; that is safe,
// because a repeated event is a duplicate for ever.
func (s *Server) verify(r *http.Request, g *intake, body []byte, from triage.Arrival) error {
	window := g.sender.MaxAge.Or(s.opt.SignatureWindow)
	if from.ClockUntrusted != "" {
		window = 0
	}
	if err := g.sender.check(signature.Request{Header: r.Header, Query: r.URL.Query(), Body: body, Now: s.opt.Now(), Window: window}); err != nil {
		return g.unsigned(err)
	}
	return nil
}

const sendTokenAdvice = "a token of `comanda token add NAME --role send` as Authorization: Bearer"

// unsigned is the refusal at this address, in the same words for every cause.
func (g *intake) unsigned(cause error) *problem.Problem {
	detail := "the signature is missing or wrong"
	switch {
	case !g.sender.asksForSignature():
		detail = "an order needs " + sendTokenAdvice
	case g.takesTokens():
		detail += ": sign the order, or send " + sendTokenAdvice
	}
	return problem.WithCause(&problem.Problem{Status: http.StatusUnauthorized, Name: problem.Unsigned, Detail: detail}, cause)
}

// refusalOfSetUpShop answers an order that comes unsigned after the welcome page. At this machine that is most likely the
// README's order, so the answer says where that still works. Other machines learn no more than of any missing token.
func (g *intake) refusalOfSetUpShop(r *http.Request) *problem.Problem {
	p := g.unsigned(errNoSecret)
	if access.FromHere(r) {
		p.Detail = "this shop is set up, so " + p.Detail + ". To try an order without one, stop comanda, begin again in an empty directory, and leave the welcome page alone"
	}
	return p
}
