package handlers

import (
	"net/http"
	"slices"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/internal/web/problem"
)

// corsMaxAge is how many seconds a browser remembers a preflight's answer; Chromium keeps none longer.
const corsMaxAge = "7200"

// allowOrigins lets the pages of Options.AllowOrigins send orders and read the answer. It stands before all that may
// refuse an order, so that a page can read the refusal too.
//
// Access-Control-Allow-Credentials is never sent: no cookie opens a webhook address. Access-Control-Allow-Private-Network
// isn't either: no browser waits for it. Private Network Access was given up, and Local Network Access, which took its
// place, asks the person at the browser: https://developer.chrome.com/blog/local-network-access
func (s *Server) allowOrigins(next echo.HandlerFunc) echo.HandlerFunc {
	return func(c echo.Context) error {
		r, h := c.Request(), c.Response().Header()
		if len(s.opt.AllowOrigins) == 0 || !s.takesTills(echo.GetPath(r)) {
			return next(c)
		}
		h.Add(echo.HeaderVary, echo.HeaderOrigin)
		if !s.fromTill(r) {
			return next(c)
		}
		h.Set(echo.HeaderAccessControlAllowOrigin, r.Header.Get(echo.HeaderOrigin))
		if r.Method != http.MethodOptions || r.Header.Get(echo.HeaderAccessControlRequestMethod) == "" {
			h.Set(echo.HeaderAccessControlExposeHeaders, "Retry-After, X-Request-Id")
			return next(c)
		}
		h.Set(echo.HeaderAccessControlAllowMethods, http.MethodPost)
		h.Set(echo.HeaderAccessControlAllowHeaders, "Authorization, Content-Type")
		h.Set(echo.HeaderAccessControlMaxAge, corsMaxAge)
		return c.NoContent(http.StatusNoContent)
	}
}

// forTills reports whether a page may send orders to an address: a source of comanda.toml has a key of its own.
func (g *intake) forTills() bool { return g.sender.Signed == nil }

func (s *Server) takesTills(path string) bool {
	return slices.ContainsFunc(s.intakes, func(g *intake) bool { return g.forTills() && g.path() == path })
}

// fromTill reports whether a request comes from a page of Options.AllowOrigins. No other page can say so of itself.
func (s *Server) fromTill(r *http.Request) bool {
	return slices.Contains(s.opt.AllowOrigins, r.Header.Get(echo.HeaderOrigin))
}

// byToken reports whether a token tells who sends an order, in place of the signature.
//
// A page can't sign, because any visitor could read the secret. It shows a token of the role send instead, which opens
// only the webhook addresses and can be revoked on its own. Tokens count only if Options.AllowOrigins names a page. A
// wrong token is refused even where orders need no signature; a page without one is let in there, as any program is.
//
// The origin is no key, since a program can write any into its header. So a program may show a token too.
func (s *Server) byToken(g *intake, r *http.Request) bool {
	if len(s.opt.AllowOrigins) == 0 || !g.forTills() {
		return false
	}
	return access.ShowsToken(r) || (s.fromTill(r) && (g.sender.Secrets != nil || len(r.Header[echo.HeaderAuthorization]) > 0))
}

// verifyToken refuses all but a token of the role send, always in the same words.
func (s *Server) verifyToken(c echo.Context) error {
	sends, err := s.gate.Sends(c)
	if err != nil || sends {
		return err
	}
	return &Problem{Status: http.StatusUnauthorized, Name: problem.Unsigned,
		Detail: "a page sends orders with a token of `comanda token add NAME --role send`, as Authorization: Bearer"}
}
